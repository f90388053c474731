steward_library(runtime
  SOURCES agreed_settings.cc chronicle.cc intake.cc latency.cc open_updates.cc protocol_loop.cc server_host.cc
    lanes.cc passages.cc standstill.cc store_claim.cc time_shares.cc worker_pool.cc
  DEPS steward_replica steward_storage steward_net steward_crypto steward_common Threads::Threads HEADERS net JOINED)
steward_test(runtime SOURCES chronicle_test.cc intake_test.cc lanes_test.cc standstill_test.cc
  open_updates_test.cc passages_test.cc store_claim_test.cc time_shares_test.cc
  DEPS steward_runtime HEADERS wire JOINED)
