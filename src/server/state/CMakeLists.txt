# A trusted node uses this part, and must not link the records.
steward_library(state_without_records
  SOURCES change_state.cc client_table.cc fork_watch.cc execution_progress.cc sessions.cc
    proposals.cc
  DEPS steward_step HEADERS wire JOINED)
steward_library(state
  SOURCES agreed_clock.cc checkpoint_store.cc client_answers.cc execution.cc transfer/routes.cc
    idle_compaction.cc order_trace.cc page_set.cc transfer/page_staging.cc record_maintenance.cc
    record_repair.cc reported_state.cc backup/restore.cc backup/restore_steps.cc scrubber.cc
    backup/snapshot_holder.cc backup/snapshot_walk.cc snapshots.cc transfer/state_donor.cc
    transfer/state_fetch.cc transfer/state_transfer.cc stored_checkpoint.cc backup/stored_records.cc
    stored_states.cc transfer/transfer.cc transfer/wishes.cc service_runner.cc signal_waiters.cc state_pages.cc
    backlog_records.cc transfer/recent_states.cc prefetcher.cc state_conversion.cc
    transfer/link_window.cc transfer/partial_snapshot.cc transfer/sharing.cc
    actions/action_log.cc actions/open_actions.cc
  DEPS steward_state_without_records steward_records HEADERS wire JOINED)
steward_test(state
  SOURCES agreed_clock_test.cc change_state_test.cc checkpoint_store_test.cc client_table_test.cc
    execution_test.cc fork_watch_test.cc idle_compaction_test.cc order_trace_test.cc
    page_set_test.cc transfer/page_staging_test.cc record_maintenance_test.cc record_repair_test.cc
    reported_state_test.cc backup/restore_test.cc transfer/routes_test.cc scrubber_test.cc
    backup/snapshot_holder_test.cc backup/snapshot_walk_test.cc snapshots_test.cc
    transfer/state_donor_test.cc transfer/state_fetch_test.cc transfer/state_fetch_trickle_test.cc
    transfer/state_transfer_test.cc transfer/wishes_test.cc execution_progress_test.cc
    service_runner_test.cc signal_waiters_test.cc sessions_test.cc state_pages_test.cc state_conversion_test.cc
    backlog_records_test.cc transfer/recent_states_test.cc prefetcher_test.cc
    transfer/link_window_test.cc transfer/partial_snapshot_test.cc transfer/sharing_test.cc
    client_answers_test.cc actions/actions_test.cc actions/one_key_test.cc
  DEPS steward_state steward_service HEADERS wire JOINED
  CI Staging.AFetchedSnapshotIsInstalled* SOAK FetchingTogether.OnFastLinks*)
