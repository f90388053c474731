steward_library(sim
  SOURCES adversary.cc ambush.cc attacks_agreement.cc attacks_effects.cc attacks_executor.cc
    attacks_forgery.cc
    attacks_leading.cc attacks_misfiled.cc attacks_mutation.cc attacks_site.cc attacks_steward.cc
    attacks_wide.cc bad_client.cc bit_rot.cc changes.cc checker.cc checker_steward.cc costs.cc
    cpu.cc disk.cc     durability.cc effects.cc event_queue.cc fault_plan.cc flat.cc keys.cc lease_users.cc liveness.cc machine.cc
    measurement.cc naive_account.cc network.cc reception.cc reconfigurer.cc
    reference.cc restored_start.cc run.cc
    seeds.cc shorten.cc site_checker.cc site_clients.cc steady_attack.cc steward_words.cc story.cc
    swarm.cc testbed.cc world.cc lost_voter.cc grown_cluster.cc
    feature_pairs.cc initial_damage.cc
    client_pool.cc cluster.cc corruption.cc disk_faults.cc epoch_driver.cc fault_injector.cc
    supervisor.cc
  DEPS fmt::fmt steward_client steward_replica steward_trusted steward_service steward_net steward_storage
    steward_config steward_crypto steward_common HEADERS wire JOINED)
steward_test(sim
  SOURCES ambush_test.cc checker_test.cc costs_test.cc cpu_test.cc disk_test.cc durability_test.cc
    event_queue_test.cc fault_plan_test.cc flat_test.cc measurement_test.cc network_test.cc
    run_test.cc shorten_test.cc site_checker_test.cc testbed_test.cc world_test.cc
    feature_pairs_test.cc swarm_test.cc
    client_pool_test.cc cluster_test.cc corruption_test.cc disk_faults_test.cc epoch_driver_test.cc
    fault_injector_test.cc supervisor_test.cc
  DEPS steward_sim HEADERS wire JOINED
  CI AmbushedRuns.AreTheSameAgain World.ASiteOfOneServerRenewsItsKeyAcrossCrashes)
