# Whole-system runs in the simulator.
include(tiers.cmake)
steward_test(scenarios
  SOURCES accountability_test.cc bad_client_test.cc bulk_test.cc byzantine_test.cc
    determinism_test.cc edge_test.cc evidence_test.cc failover_test.cc fairness_test.cc
    faults_test.cc latency_test.cc links_test.cc load_test.cc merges_test.cc partitions_test.cc
    redteam/campaigns_test.cc refresh_test.cc stalls_test.cc steward_liveness_test.cc
    steward_test.cc stored_format_test.cc swarm_test.cc too_many_liars_test.cc transfer_test.cc
    effects_test.cc sessions_test.cc wide_views_test.cc packs_test.cc records_test.cc
    repair_sources_test.cc repair_test.cc admission_test.cc overload_test.cc share_recovery_test.cc
    cross_site_test.cc agreed_time_test.cc trusted_recovery_test.cc trusted_test.cc
    reconfiguration_test.cc reconfiguration_faults_test.cc reconfiguration_forgery_test.cc
    trusted_reconfiguration_test.cc lagging_voter_test.cc initial_state_test.cc
    stable_checkpoint_test.cc epoch_memory_test.cc uniform_sessions_test.cc
    renewal_and_change_test.cc change_route_test.cc convicts_test.cc pace_entry_test.cc
    pace_steward_test.cc shared_pull_test.cc late_return_test.cc upgrade_test.cc pace_calm_test.cc
    pace_leader_test.cc pace_link_test.cc neglect_test.cc pace_window_test.cc
    postponed_batches_test.cc link_version_test.cc catch_up_test.cc sites_of_ten_test.cc
    repeats_test.cc bad_days_test.cc
    amnesia_test.cc confirmation_test.cc fork_test.cc founding_test.cc interrupted_recovery_test.cc
    lost_chain_test.cc quarantine_test.cc site_restart_test.cc
    lost_leaders_test.cc write_windows_test.cc
  DEPS steward_sim HEADERS wire JOINED CI ${ci_scenarios} SOAK ${soak_scenarios})
target_compile_definitions(scenarios_test PRIVATE STORES="${CMAKE_CURRENT_SOURCE_DIR}/stores")
# The simulator, in which the time goes, gets its copies of templates from here.
steward_cold(scenarios_test)
