steward_library(replica
  SOURCES awaited.cc client_answers.cc client_table.cc common_server.cc evidence_keeper.cc
    execution.cc lives.cc order_trace.cc
    page_set.cc page_staging.cc promises.cc proposal_watch.cc readmission.cc server.cc server_clients.cc
    server_keys.cc server_lives.cc server_ordering.cc server_start.cc server_state.cc server_transfer.cc
    server_views.cc server_wide.cc snapshots.cc state_donor.cc state_fetch.cc steward_lives.cc
    steward_server.cc steward_signing.cc steward_updates.cc store_layout.cc transfer.cc verifier.cc
    verifier_agreement.cc verifier_hierarchy.cc verifier_keys.cc verifier_rules.cc verifier_views.cc
    verifier_wide.cc wishes.cc stored_checkpoint.cc server_bulk.cc transit.cc
    idle_compaction.cc leader_term.cc record_repair.cc scrubber.cc stored_records.cc fork_watch.cc start_wait.cc
    admission.cc heavy_keys.cc late_notices.cc
  DEPS steward_records steward_site steward_hierarchy steward_agreement steward_wire steward_crypto steward_common HEADERS wire JOINED)
steward_test(replica
  SOURCES awaited_test.cc births_test.cc client_table_test.cc execution_test.cc idle_compaction_test.cc
    leader_term_test.cc
    page_set_test.cc page_staging_test.cc readmission_backup_test.cc
    readmission_reach_test.cc readmission_swarm_test.cc readmission_test.cc server_test.cc
    state_donor_test.cc state_fetch_test.cc store_layout_test.cc verifier_limits_test.cc
    verifier_rules_test.cc verifier_test.cc verifier_views_test.cc verifier_wide_test.cc
    wide_certificates_test.cc wishes_test.cc order_trace_test.cc fork_watch_test.cc start_wait_test.cc
    admission_test.cc heavy_keys_test.cc late_notices_test.cc state_fetch_trickle_test.cc
  DEPS steward_replica HEADERS wire JOINED)
# The edge may lock, and tools/check looks at it by itself.
set_source_files_properties(verifier.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
