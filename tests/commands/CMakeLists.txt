steward_test(commands SOURCES gateway_test.cc store_test.cc DEPS steward_gateway HEADERS wire JOINED)
target_compile_definitions(commands_test PRIVATE STEWARD_TRANSCRIPTS="${CMAKE_CURRENT_SOURCE_DIR}")
