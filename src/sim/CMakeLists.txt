steward_library(sim
  SOURCES attacks/adversary.cc faults/ambush.cc attacks/attacks_agreement.cc
    attacks/attacks_effects.cc attacks/attacks_executor.cc attacks/attacks_forgery.cc
    attacks/attacks_leading.cc attacks/attacks_misfiled.cc attacks/attacks_mutation.cc
    attacks/attacks_site.cc attacks/attacks_steward.cc attacks/attacks_wide.cc attacks/bad_client.cc attacks/stolen_operator.cc
    faults/bit_rot.cc workloads/changes.cc checks/checker.cc checks/checker_steward.cc
    cluster/costs.cc cluster/cpu.cc cluster/disk.cc checks/durability.cc checks/effects.cc
    event_queue.cc faults/fault_plan.cc cluster/flat.cc cluster/keys.cc workloads/lease_users.cc
    checks/liveness.cc cluster/machine.cc measurement.cc checks/naive_account.cc cluster/network.cc
    cluster/reception.cc workloads/reconfigurer.cc checks/reference.cc workloads/restored_start.cc
    workloads/approvers.cc workloads/prover.cc workloads/roving_operator.cc
    workloads/user_requests.cc
    run.cc seeds.cc shorten.cc checks/site_checker.cc workloads/site_clients.cc
    workloads/client_setup.cc
    attacks/steady_attack.cc checks/steward_words.cc story.cc swarm.cc cluster/testbed.cc world.cc
    faults/lost_voter.cc workloads/grown_cluster.cc feature_pairs.cc faults/initial_damage.cc
    cluster/client_pool.cc cluster/cluster.cc attacks/corruption.cc
    cluster/epoch_driver.cc faults/fault_injector.cc cluster/supervisor.cc
    attacks/attacks_pace.cc checks/pace_bound.cc checks/convict_check.cc checks/upgrade_check.cc
    attacks/attacks_quarantine.cc faults/restored_cluster.cc
    cluster/transport.cc attacks/body_attacks.cc workloads/bulk_writers.cc
    attacks/attacks_messages.cc checks/naive_rules.cc checks/naive_store.cc
    checks/subscriber_check.cc workloads/confined_writer.cc workloads/follower_host.cc
    workloads/message_users.cc
    checks/collection_check.cc checks/naive_collection.cc checks/naive_members.cc
    checks/naive_stream.cc gateways/stream_consumer.cc
    checks/history_check.cc checks/naive_history.cc gateways/history_watcher.cc
    workloads/history_users.cc
    workloads/collection_commands.cc workloads/collection_site.cc workloads/collection_users.cc
    faults/missed_installation.cc drawn_limits.cc
    budget.cc profile.cc checks/answer_bound.cc faults/fault_family.cc
    checks/failover_bound.cc checks/wait_log.cc faults/bad_days.cc
    checks/overload_bound.cc faults/deployment.cc workloads/overload.cc
    checks/job_ledger.cc gateways/gateway_process.cc gateways/queue_worker.cc
    gateways/redis_subscriber.cc gateways/redis_user.cc gateways/redis_writer.cc
    gateways/resp_reader.cc gateways/site_backend.cc gateways/socket.cc gateways/virtual_host.cc
    gateways/scripted_connection.cc gateways/worker_crew.cc gateways/hasty_publisher.cc
    gateways/gateway_mover.cc gateways/roving_user.cc
    chosen_mechanism.cc supported_range.cc checks/vote_check.cc cluster/stores.cc
    faults/disk_faults.cc faults/lost_site.cc faults/disaster.cc workloads/founding.cc
  DEPS fmt::fmt steward_client steward_replica steward_trusted steward_service steward_net steward_storage
    steward_gateway steward_bodies steward_config steward_crypto steward_common HEADERS wire JOINED)
steward_fail_on_violations(steward_sim)
steward_test(sim
  SOURCES faults/ambush_test.cc checks/checker_test.cc cluster/costs_test.cc cluster/cpu_test.cc
    cluster/disk_test.cc checks/durability_test.cc event_queue_test.cc faults/fault_plan_test.cc
    cluster/flat_test.cc measurement_test.cc cluster/network_test.cc run_test.cc shorten_test.cc
    checks/site_checker_test.cc cluster/testbed_test.cc world_test.cc feature_pairs_test.cc
    swarm_test.cc cluster/client_pool_test.cc cluster/cluster_test.cc attacks/corruption_test.cc
    faults/disk_faults_test.cc cluster/epoch_driver_test.cc faults/fault_injector_test.cc
    cluster/supervisor_test.cc
    attacks/attacks_pace_test.cc workloads/message_users_test.cc workloads/collection_users_test.cc
    checks/reference_test.cc testing/violations_test.cc budget_test.cc profile_test.cc checks/answer_bound_test.cc
    faults/lost_voter_test.cc checks/failover_bound_test.cc gateways/gateway_pool_test.cc
    gateways/job_records_test.cc gateways/quorum_read_test.cc supported_range_test.cc
    faults/disaster_test.cc workloads/founding_test.cc gateways/abandoned_writes_test.cc
  DEPS steward_sim HEADERS wire JOINED
  CI AmbushedRuns.AreTheSameAgain World.ASiteOfOneServerRenewsItsKeyAcrossCrashes
    MissedBound.LateWritesAndVotesMustStillCome)
