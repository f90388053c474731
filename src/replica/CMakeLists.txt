steward_library(replica
  SOURCES admission.cc common_server.cc heavy_keys.cc server.cc server_bulk.cc server_clients.cc
    server_keys.cc server_lives.cc server_ordering.cc server_start.cc server_state.cc
    server_transfer.cc server_views.cc server_wide.cc steward_lives.cc steward_server.cc
    steward_signing.cc steward_updates.cc
  DEPS steward_ordering steward_state HEADERS wire JOINED)
steward_test(replica
  SOURCES admission_test.cc heavy_keys_test.cc server_test.cc
  DEPS steward_replica HEADERS wire JOINED)
# Their names are also those of others.
set_source_files_properties(server_wide.cc steward_lives.cc steward_server.cc steward_updates.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
