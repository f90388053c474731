# The replay needs no test library, so any build can check itself, even without STEWARD_TESTS.
add_executable(build_replay awkward_commands.cc build_replay.cc)
target_include_directories(build_replay PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_link_libraries(build_replay PRIVATE steward_service)
target_compile_definitions(build_replay PRIVATE
  STEWARD_REPLAY_DIGESTS="${CMAKE_CURRENT_SOURCE_DIR}/replay_digests.txt")
steward_cold(build_replay)
# The counted work decides where a batch ends, but the service shows it to no caller.
set_source_files_properties(build_replay.cc PROPERTIES COMPILE_OPTIONS -fno-access-control)
if(STEWARD_TESTS)
  add_test(NAME systems.build_replay COMMAND build_replay)
  set_tests_properties(systems.build_replay PROPERTIES TIMEOUT 600 LABELS quick)
else()
  set_target_properties(build_replay PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
