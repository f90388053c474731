# Whole-system runs in the simulator.
include(tiers.cmake)
steward_test(scenarios
  SOURCES accountability_test.cc amnesia_test.cc bad_client_test.cc bulk_test.cc byzantine_test.cc
    determinism_test.cc edge_test.cc evidence_test.cc failover_test.cc fairness_test.cc
    faults_test.cc latency_test.cc links_test.cc load_test.cc merges_test.cc partitions_test.cc
    redteam/campaigns_test.cc refresh_test.cc stalls_test.cc steward_liveness_test.cc steward_test.cc
    stored_format_test.cc swarm_test.cc too_many_liars_test.cc transfer_test.cc
    effects_test.cc sessions_test.cc site_amnesia_test.cc start_wait_test.cc wide_views_test.cc
    packs_test.cc records_test.cc repair_sources_test.cc repair_test.cc admission_test.cc
    overload_test.cc share_recovery_test.cc cross_site_test.cc terms_test.cc
    agreed_time_test.cc trusted_recovery_test.cc trusted_test.cc reconfiguration_test.cc
    reconfiguration_faults_test.cc reconfiguration_forgery_test.cc trusted_reconfiguration_test.cc
    lagging_voter_test.cc initial_state_test.cc stable_checkpoint_test.cc epoch_memory_test.cc
    uniform_sessions_test.cc renewal_and_change_test.cc change_route_test.cc quarantine_end_test.cc
    convicts_test.cc pace_entry_test.cc
    pace_steward_test.cc
    shared_pull_test.cc
    upgraded_change_test.cc
    pace_calm_test.cc pace_leader_test.cc pace_link_test.cc pace_window_test.cc
    lost_chain_test.cc link_version_test.cc
    catch_up_test.cc interrupted_recovery_test.cc quarantine_test.cc sites_of_ten_test.cc
  DEPS steward_sim HEADERS wire JOINED CI ${ci_scenarios} SOAK ${soak_scenarios})
target_compile_definitions(scenarios_test PRIVATE STORES="${CMAKE_CURRENT_SOURCE_DIR}/stores")
# The simulator, in which the time goes, gets its copies of templates from here.
steward_cold(scenarios_test)

# seed_test(NAME EXAMPLE SEED ARGUMENTS...): one run of `steward sim` with a file of examples/.
function(seed_test name example seed)
  add_test(NAME scenarios.Seed.${name} COMMAND steward sim --duration 10 --seed ${seed}
    --cluster ${PROJECT_SOURCE_DIR}/examples/${example}.toml ${ARGN})
  set_tests_properties(scenarios.Seed.${name} PROPERTIES TIMEOUT 300 LABELS ci)
endfunction()

seed_test(AnOverloadedSiteCatchesUpAfterTheLoad pbft-mixed-4 1708476702 --byzantine)
seed_test(AWithheldVoteLeavesBeforeALaterPromise steward-3x4 2365923633 --byzantine)
seed_test(ALeaderProposesARenewalMessageOnce paxos-pbft-3x4 1167568718 --byzantine)
seed_test(AnExecutorOfASingleNodeForgesCertificates pbft-trusted-mixed-4 1708476710 --byzantine)
seed_test(ARestartedSiteOfVersion0SuppliesItsCheckpoint flat-paxos-3 2178866486)
seed_test(AClientOfAByzantineSiteRepeatsLateAfterOutages flat-pbft-4 3204072412 --byzantine)
seed_test(ASiteCatchesUpThoughCheckpointsOutrunItsWishes paxos-trusted-3x3 1050)
seed_test(AShortStormOfSlowLinksEnds paxos-pbft-3x4 583452013)
seed_test(AReplacedByzantineExecutorSendsToOtherSites paxos-trusted-3x3 4093815987 --byzantine
  --reconfigure)
