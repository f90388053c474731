steward_library(ordering
  SOURCES awaited.cc empty_batches.cc evidence_keeper.cc flow_control.cc leader_term.cc
    operator_commands.cc ordering.cc
    peer_records.cc promises.cc readmission.cc site_signer.cc start_wait.cc transit.cc updates.cc
    voting_gate.cc composed/checkpoint_votes.cc
    composed/composed_ordering.cc composed/early_votes.cc composed/event_executor.cc
    composed/renewal_driver.cc
    composed/leader_monitor.cc composed/proposal_watch.cc
    composed/proposer.cc composed/site_agreement.cc composed/site_catch_up.cc
    composed/site_recovery.cc composed/site_sender.cc composed/timeout_extension.cc
    composed/timeout_votes.cc composed/update_forwarder.cc composed/update_router.cc
    integrated/batch_executor.cc integrated/integrated_ordering.cc integrated/late_notices.cc
    integrated/promise_guard.cc integrated/site_messages.cc integrated/update_pool.cc
    last_leaders.cc
    shared_parts.cc
  DEPS steward_verify HEADERS wire JOINED)
steward_test(ordering
  SOURCES awaited_test.cc births_test.cc empty_batches_test.cc evidence_keeper_test.cc
    flow_control_test.cc leader_term_test.cc ordering_test.cc peer_records_test.cc
    readmission_backup_test.cc readmission_reach_test.cc readmission_swarm_test.cc
    readmission_test.cc site_signer_test.cc start_wait_test.cc transit_test.cc updates_test.cc
    voting_gate_test.cc composed/checkpoint_votes_test.cc
    composed/early_votes_test.cc composed/event_executor_test.cc
    composed/renewal_driver_test.cc
    composed/leader_monitor_test.cc composed/proposal_watch_test.cc composed/proposer_test.cc
    composed/site_agreement_test.cc
    composed/site_catch_up_test.cc composed/site_recovery_test.cc composed/site_sender_test.cc
    composed/timeout_extension_test.cc composed/timeout_votes_test.cc
    composed/update_forwarder_test.cc composed/update_router_test.cc
    integrated/batch_executor_test.cc integrated/late_notices_test.cc
    integrated/promise_guard_test.cc integrated/site_messages_test.cc integrated/update_pool_test.cc
    shared_parts_test.cc
  DEPS steward_ordering HEADERS wire JOINED)
