# A trusted node uses this part, and must not link the records.
steward_library(state_without_records
  SOURCES change_state.cc client_table.cc fork_watch.cc
    execution_progress.cc sessions.cc
  DEPS steward_step HEADERS wire JOINED)
steward_library(state
  SOURCES agreed_clock.cc checkpoint_store.cc client_answers.cc execution.cc routes.cc
    idle_compaction.cc order_trace.cc page_set.cc page_staging.cc record_maintenance.cc
    record_repair.cc reported_state.cc restore.cc restore_steps.cc scrubber.cc snapshot_holder.cc
    snapshot_walk.cc snapshots.cc state_donor.cc state_fetch.cc state_transfer.cc
    stored_checkpoint.cc stored_records.cc stored_states.cc transfer.cc wishes.cc
    service_runner.cc state_pages.cc
  DEPS steward_state_without_records steward_records HEADERS wire JOINED)
steward_test(state
  SOURCES agreed_clock_test.cc change_state_test.cc checkpoint_store_test.cc client_table_test.cc execution_test.cc
    fork_watch_test.cc
    idle_compaction_test.cc order_trace_test.cc page_set_test.cc page_staging_test.cc
    record_maintenance_test.cc record_repair_test.cc reported_state_test.cc restore_test.cc
    routes_test.cc scrubber_test.cc snapshot_holder_test.cc snapshot_walk_test.cc
    snapshots_test.cc state_donor_test.cc state_fetch_test.cc state_fetch_trickle_test.cc
    state_transfer_test.cc wishes_test.cc
    execution_progress_test.cc service_runner_test.cc sessions_test.cc state_pages_test.cc
  DEPS steward_state steward_service HEADERS wire JOINED)
