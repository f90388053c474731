# The Redis face of the service: compared with redis-server, used by redis-cli, redis-benchmark and
# hiredis, which is linked without its definitions: they do not go with the precompiled headers.
steward_test(redis_differential SOURCES differential_test.cc later_commands_test.cc redis_server.cc
    messages_test.cc permissions_test.cc
  DEPS steward_gateway Boost::headers ${hiredis_LINK_LIBRARIES} HEADERS wire JOINED)
# What g++ 12 believes of <regex> when it optimises little.
target_compile_options(redis_differential_test PRIVATE -Wno-maybe-uninitialized)
steward_test(redis_gateway SOURCES gateway_test.cc locked_gateway_test.cc
  DEPS steward_gateway Boost::headers ${hiredis_LINK_LIBRARIES} HEADERS wire JOINED)
add_executable(local_gateway local_gateway_main.cc)
target_link_libraries(local_gateway PRIVATE steward_gateway Boost::headers)
steward_headers(local_gateway net)
steward_cold(local_gateway)
