steward_library(agreement
  SOURCES slot.cc ordered_log.cc status_exchange.cc view_change.cc progress_watch.cc leader_core.cc
    ballot.cc batch_fetcher.cc checkpointing.cc current_view.cc normal_case.cc peer_incarnations.cc
    reservation.cc retransmission.cc status_sender.cc suspicion.cc view_change_store.cc view_changer.cc
    pbft.cc paxos.cc open_core.cc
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
  DEPS steward_agreement_testing HEADERS wire
  SOAK *.CrashesAndRestarts/*5 *.CrashesAndRestarts/*10 *.HostedWithoutTimers/*5
    *.HostedWithoutTimers/*10 *.LossDuplicationAndReordering/*5 *.LossDuplicationAndReordering/*10
  CI *.CrashesAndRestarts/Pbft4 *.HostedWithoutTimers/Pbft4 *.LossDuplicationAndReordering/Pbft4)
steward_test(agreement_views
  SOURCES patience_test.cc silence_test.cc views_liars_test.cc views_test.cc
  DEPS steward_agreement_testing HEADERS wire
  SOAK *.ConcurrentChangesOnABadNetwork/Pbft5 *.CrashesAndRestartsOfLeaders/Pbft5)
steward_test(agreement_parts
  SOURCES batch_fetcher_test.cc checkpointing_test.cc current_view_test.cc normal_case_test.cc
    peer_incarnations_test.cc retransmission_test.cc status_sender_test.cc suspicion_test.cc
    view_change_store_test.cc view_changer_test.cc joint_change_test.cc reservation_test.cc
  DEPS steward_agreement HEADERS wire JOINED)
