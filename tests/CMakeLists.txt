# Tests of whole parts together; unit tests stand beside the code.
add_subdirectory(commands)
add_subdirectory(redis)
add_subdirectory(scenarios)
add_subdirectory(cluster)
add_subdirectory(graph)
add_subdirectory(releases)
add_subdirectory(schedules)
add_subdirectory(tools)
