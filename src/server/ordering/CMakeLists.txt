steward_library(ordering
  SOURCES awaited.cc empty_batches.cc evidence_keeper.cc flow_control.cc
    operator_commands.cc ordering.cc recovery/peer_records.cc promises.cc recovery/readmission.cc
    site_signer.cc recovery/start_wait.cc transit.cc updates.cc recovery/voting_gate.cc
    composed/checkpoint_votes.cc composed/composed_ordering.cc composed/early_votes.cc
    composed/event_executor.cc composed/renewal_driver.cc composed/leader_monitor.cc
    composed/proposal_watch.cc composed/proposer.cc composed/site_agreement.cc
    composed/site_catch_up.cc composed/site_recovery.cc composed/site_sender.cc
    composed/timeout_extension.cc composed/timeout_votes.cc composed/update_forwarder.cc
    composed/update_router.cc steward/batch_executor.cc steward/integrated_ordering.cc
    steward/late_notices.cc steward/promise_guard.cc steward/site_messages.cc steward/update_pool.cc
    steward/representative_pace.cc steward/update_waits.cc
    steward/kept_batches.cc steward/server_catch_up.cc steward/proposal_brake.cc
    lead/conditions.cc lead/detours.cc lead/fitness.cc lead/lead.cc lead/leader_silence.cc
    convicts.cc last_leaders.cc shared_parts.cc
    share_driver.cc steward/global_renewals.cc steward/global_renewal_driver.cc
    pace/beats.cc pace/debt.cc pace/impatience.cc pace/overtaking.cc pace/site_echoes.cc
    pace/slow_holders.cc pace/timeline.cc
    composed/leader_pace.cc composed/leader_site_pace.cc composed/link_arrivals.cc
    composed/link_pace.cc composed/link_schedule.cc composed/brake.cc
    proposal_spacing.cc composed/spare_events.cc pace/offer_credit.cc
    composed/forward_inquiries.cc composed/shown_events.cc reservation_need.cc
  DEPS steward_verify steward_config HEADERS wire JOINED)
steward_test(ordering
  SOURCES awaited_test.cc recovery/births_test.cc empty_batches_test.cc evidence_keeper_test.cc
    convicts_test.cc lead/lead_test.cc lead/leader_silence_test.cc
    flow_control_test.cc ordering_test.cc recovery/peer_records_test.cc
    recovery/readmission_backup_test.cc recovery/readmission_reach_test.cc
    recovery/readmission_swarm_test.cc recovery/readmission_test.cc site_signer_test.cc
    recovery/start_wait_test.cc transit_test.cc updates_test.cc recovery/voting_gate_test.cc
    composed/checkpoint_votes_test.cc composed/early_votes_test.cc composed/event_executor_test.cc
    composed/renewal_driver_test.cc composed/leader_monitor_test.cc composed/proposal_watch_test.cc
    composed/proposer_test.cc composed/site_agreement_test.cc composed/site_catch_up_test.cc
    composed/site_recovery_test.cc composed/site_sender_test.cc composed/timeout_extension_test.cc
    composed/timeout_votes_test.cc composed/update_forwarder_test.cc composed/update_router_test.cc
    steward/batch_executor_test.cc steward/late_notices_test.cc steward/promise_guard_test.cc
    steward/representative_pace_test.cc steward/update_waits_test.cc
    steward/kept_batches_test.cc steward/server_catch_up_test.cc steward/proposal_brake_test.cc
    steward/site_messages_test.cc steward/update_pool_test.cc shared_parts_test.cc
    pace/beats_test.cc pace/debt_test.cc pace/impatience_test.cc pace/overtaking_test.cc
    pace/site_echoes_test.cc pace/slow_holders_test.cc pace/timeline_test.cc
    composed/leader_pace_test.cc composed/leader_site_pace_test.cc composed/link_arrivals_test.cc
    composed/link_pace_test.cc composed/link_schedule_test.cc
    composed/brake_test.cc proposal_spacing_test.cc composed/spare_events_test.cc
    steward/global_renewals_test.cc lead/fitness_test.cc pace/offer_credit_test.cc
    recovery/confirmation_test.cc steward/opening_batch_test.cc composed/shown_events_test.cc
  DEPS steward_ordering HEADERS wire JOINED)
