add_library(steward_verbs OBJECT
  client/operator_client.cc client/presentable.cc client/renumbered_status.cc client/site_client.cc
  client/store_order.cc client/witnesses.cc cluster/backup.cc cluster/cut.cc cluster/gateway.cc
  cluster/gateway_monitor.cc cluster/gone.cc cluster/init.cc cluster/maxmemory.cc
  cluster/budget.cc founding/found.cc founding/founding_record.cc founding/founding_round.cc
  cluster/new_cluster.cc cluster/ready.cc cluster/rules.cc cluster/scripts.cc cluster/server.cc
  snapshot/site_choice.cc cluster/stopped_server.cc cluster/verify.cc graph/advisory.cc
  graph/advisory_columns.cc graph/advisory_prose.cc
  graph/archived_graph.cc graph/curve.cc graph/exported_updates.cc
  graph/graph.cc graph/graph_archive.cc graph/graph_ask.cc graph/graph_bad.cc graph/graph_doubts.cc
  graph/graph_export.cc graph/graph_impact.cc graph/graph_import.cc graph/graph_input.cc
  graph/graph_live.cc graph/graph_names.cc graph/graph_picture.cc graph/graph_progress.cc
  graph/graph_risk.cc graph/graph_why.cc graph/graph_wrote.cc graph/live_graph.cc
  graph/memory_limit.cc graph/time_of_day.cc install/directory.cc install/host_archive.cc
  install/install.cc install/machine.cc install/metrics_plan.cc install/party.cc install/tar.cc
  install/targets.cc install/uninstall.cc keys/keygen.cc keys/keys.cc keys/keys_new.cc
  keys/keys_redeal.cc keys/keys_refresh.cc keys/keys_test_signature.cc keys/keys_verify.cc main.cc
  out_file.cc reconfigure/change.cc reconfigure/change_archives.cc reconfigure/change_run.cc
  reconfigure/commands.cc reconfigure/difference.cc reconfigure/edits.cc
  reconfigure/new_keys.cc reconfigure/open_changes.cc reconfigure/show.cc
  reconfigure/site_return.cc reconfigure/graph_changes.cc
  snapshot/certificate.cc snapshot/fetched_store.cc snapshot/held_state.cc
  snapshot/restored_rules.cc snapshot/scratch_tape.cc
  snapshot/earlier_pieces.cc snapshot/manifest.cc snapshot/progress.cc snapshot/restore.cc
  snapshot/size_counter.cc snapshot/snapshot.cc snapshot/snapshot_files.cc
  snapshot/snapshot_info.cc snapshot/snapshot_servers.cc status/catch_up_status.cc
  status/clock_status.cc status/epoch_status.cc status/health.cc status/key_shares.cc
  status/reach.cc status/readmission_status.cc status/record_status.cc status/recovery_status.cc
  status/server_lists.cc status/slowness.cc status/status.cc status/status_table.cc
  status/refused_clients.cc
  status/stored.cc status/stuck_status.cc status/store_loss.cc
  acl/acl_file.cc acl/file_passwords.cc acl/load_order.cc acl/redis_commands.cc
  acl/password_receipts.cc
  acl/acl.cc acl/rule_report.cc acl/typed_rule.cc client/own_rule.cc graph/user_marks.cc
  cluster/command_file.cc cluster/key_copier.cc cluster/value_reader.cc cluster/notifications.cc
  cluster/lead.cc cluster/lead_target.cc
  status/build_status.cc status/verdict.cc status/wide_links.cc
  history/corrections.cc history/history.cc history/history_client.cc history/history_text.cc
  actions/action_steps.cc actions/action_text.cc actions/approve.cc actions/log.cc
  client/value_text.cc cluster/single_points.cc proofs/proofs.cc)
target_link_libraries(steward_verbs PUBLIC steward_options steward_process steward_gateway
  steward_service steward_config steward_accountability_files steward_archive
  nlohmann_json::nlohmann_json PkgConfig::liblz4 ZLIB::ZLIB)
steward_headers(steward_verbs net)
steward_join(steward_verbs)
steward_cold(steward_verbs)

add_subdirectory(dashboard)
add_subdirectory(import)
target_link_libraries(steward_verbs PUBLIC steward_dashboard steward_import_command)

add_executable(steward simulator/measure.cc simulator/sim.cc)
target_link_libraries(steward PRIVATE steward_verbs steward_sim)
steward_headers(steward net)
steward_cold(steward)

add_executable(steward-trusted trusted_main.cc)
target_link_libraries(steward-trusted PRIVATE steward_options steward_trusted
  steward_process_without_service)
steward_headers(steward-trusted wire)
steward_cold(steward-trusted)
add_dependencies(steward steward-trusted)

# What ./demo waits for: the same without the simulator, a sixth of the work.
add_executable(steward_without_sim simulator/without_sim.cc)
target_link_libraries(steward_without_sim PRIVATE steward_verbs)
add_dependencies(steward_without_sim steward-trusted)

steward_test(cli
  SOURCES client/presentable.cc client/presentable_test.cc client/witnesses.cc graph/advisory.cc
    graph/advisory_columns.cc graph/advisory_prose.cc
    graph/advisory_test.cc graph/archived_graph.cc graph/archived_graph_test.cc graph/curve.cc
    graph/curve_test.cc graph/exported_updates.cc graph/graph_names.cc graph/graph_names_test.cc
    graph/time_of_day.cc graph/time_of_day_test.cc snapshot/certificate.cc
    snapshot/certificate_test.cc status/health.cc status/health_test.cc
    status/trusted_health_test.cc
    status/key_shares.cc status/key_shares_test.cc status/reach.cc status/reach_test.cc
    status/record_status.cc status/recovery_status.cc status/recovery_status_test.cc
    status/slowness.cc status/slowness_test.cc
    status/refused_clients.cc status/refused_clients_test.cc
    status/clock_status.cc status/clock_status_test.cc
    status/stuck_status.cc status/stuck_status_test.cc
    status/store_loss.cc status/store_loss_test.cc
    client/renumbered_status.cc client/renumbered_status_test.cc
    status/epoch_status.cc status/epoch_status_test.cc status/server_lists.cc
    status/server_lists_test.cc status/status_table.cc status/status_table_test.cc
    status/catch_up_status.cc status/catch_up_status_test.cc
    status/readmission_status.cc status/readmission_status_test.cc
    snapshot/signing_epoch_test.cc
    founding/founding_record.cc founding/founding_record_test.cc
    founding/founding_round.cc founding/founding_round_test.cc
    status/build_status.cc status/build_status_test.cc status/wide_links.cc status/wide_links_test.cc
    cluster/lead_target.cc cluster/lead_target_test.cc
    actions/action_text.cc actions/action_text_test.cc client/value_text.cc
    cluster/single_points.cc cluster/single_points_test.cc
  DEPS steward_process steward_wire steward_config steward_accountability_files steward_archive
  steward_service fmt::fmt HEADERS wire JOINED)
if(STEWARD_TESTS)
  target_sources(cli_test PRIVATE dashboard/cluster_view_test.cc dashboard/event_log_test.cc
    dashboard/page_test.cc dashboard/rates_test.cc status/problem_test.cc status/stored.cc
    status/verdict.cc)
  target_link_libraries(cli_test PRIVATE steward_dashboard_model)
endif()
