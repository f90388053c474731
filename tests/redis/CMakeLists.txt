# The Redis face of the service: compared with redis-server, used by redis-cli, redis-benchmark and
# hiredis, which is linked without its definitions: they do not go with the precompiled headers.
steward_test(redis_differential SOURCES differential_test.cc later_commands_test.cc redis_server.cc
    messages_test.cc permissions_test.cc collections_test.cc command_forms.cc comparison.cc
    blocking_test.cc streams_test.cc write_order_test.cc
  DEPS steward_gateway Boost::headers ${hiredis_LINK_LIBRARIES} HEADERS wire JOINED
  CI AclAtStart.ASetting* CollectionUsers.* StreamUsers.Every* *.RandomOn* *.RepliesInScripts/*
    *.EdgesOfSortedSets/*
  SOAK *.LongRandomOn* *.RandomOnSmallOnes/3 *.RandomOnLargeOnes/2 *.RepliesInTransactions/*
    *.RepliesInScripts/3)
target_compile_definitions(redis_differential_test PRIVATE
  STEWARD_FORMS="${CMAKE_CURRENT_SOURCE_DIR}/forms")
# g++ has raised this falsely in <regex> when it optimises little.
target_compile_options(redis_differential_test PRIVATE -Wno-maybe-uninitialized)
steward_test(redis_gateway SOURCES gateway_test.cc locked_gateway_test.cc followers_test.cc
    ${PROJECT_SOURCE_DIR}/src/library/watches.cc
  DEPS steward_gateway Boost::headers ${hiredis_LINK_LIBRARIES} HEADERS wire JOINED
  CI TlsGatewayTest.TheSameClientsOverTls)
add_executable(local_gateway local_gateway_main.cc)
target_link_libraries(local_gateway PRIVATE steward_gateway Boost::headers)
steward_headers(local_gateway net)
steward_cold(local_gateway)
