steward_library(runtime
  SOURCES agreed_settings.cc chronicle.cc inbox.cc latency.cc protocol_loop.cc server_host.cc
    passages.cc standstill.cc store_claim.cc thread_team.cc operator_requests.cc telemetry.cc
    change_readiness.cc counter_totals.cc window_watch.cc
    recovery_clock.cc
    server_host_options.cc step_writer.cc stuck_watch.cc vote_watch.cc build_description.cc
  DEPS steward_admission steward_storage steward_net steward_crypto steward_common Threads::Threads HEADERS net JOINED)
target_compile_definitions(steward_runtime PRIVATE STEWARD_VERSION="${PROJECT_VERSION}"
  STEWARD_PROCESSOR="${CMAKE_SYSTEM_PROCESSOR}")
steward_test(runtime SOURCES chronicle_test.cc inbox_test.cc standstill_test.cc
  passages_test.cc store_claim_test.cc operator_requests_test.cc telemetry_test.cc
  recovery_clock_test.cc window_watch_test.cc client_connections_test.cc
  step_writer_test.cc stuck_watch_test.cc thread_team_test.cc vote_watch_test.cc
  DEPS steward_runtime HEADERS wire JOINED)
