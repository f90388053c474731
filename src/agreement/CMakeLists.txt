steward_library(agreement
  SOURCES slot.cc ordered_log.cc status_exchange.cc view_change.cc progress_watch.cc leader_core.cc
    leader_memory.cc leader_patience.cc leader_views.cc pbft.cc paxos.cc open_core.cc
  DEPS steward_common steward_crypto steward_wire HEADERS wire JOINED)
if(NOT STEWARD_TESTS)
  return()
endif()
add_library(steward_agreement_testing STATIC testing/cluster.cc)
target_link_libraries(steward_agreement_testing PUBLIC steward_agreement GTest::gtest)
steward_headers(steward_agreement_testing wire_test)
steward_cold(steward_agreement_testing)
steward_test(agreement SOURCES core_test.cc ordered_log_test.cc paxos_test.cc pbft_test.cc
    saved_core_test.cc
  DEPS steward_agreement_testing HEADERS wire)
steward_test(agreement_views
  SOURCES patience_test.cc silence_test.cc views_liars_test.cc views_test.cc
  DEPS steward_agreement_testing HEADERS wire)
