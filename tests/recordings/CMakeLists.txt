steward_library(recordings SOURCES player.cc recording.cc DEPS steward_process PkgConfig::libzstd
  HEADERS wire JOINED COLD)
target_include_directories(steward_recordings PUBLIC ${PROJECT_SOURCE_DIR}/tests)

steward_test(recordings SOURCES recordings_test.cc DEPS steward_recordings HEADERS wire)
target_compile_definitions(recordings_test PRIVATE
  STEWARD_RECORDINGS="${CMAKE_CURRENT_SOURCE_DIR}/logs")

# The script `record` builds this program against a release. It is built here too, so that it still
# compiles when today's code has become that release.
add_executable(recorder recorder/access_cases.cc recorder/command_cases.cc
  recorder/execution_cases.cc recorder/graph_cases.cc recorder/log.cc recorder/main.cc
  ../systems/awkward_commands.cc)
steward_test_code(recorder wire)
steward_join(recorder)
target_link_libraries(recorder PRIVATE steward_recordings)

add_subdirectory(ordering)
