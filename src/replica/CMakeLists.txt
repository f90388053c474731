steward_library(replica
  SOURCES admission.cc heavy_keys.cc server.cc
  DEPS steward_ordering steward_state HEADERS wire JOINED)
steward_test(replica
  SOURCES admission_test.cc heavy_keys_test.cc server_test.cc
  DEPS steward_replica HEADERS wire JOINED)
