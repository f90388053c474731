# What the library, and the tests' servers that lie, share with `steward server`.
steward_library(cli_server
  SOURCES cluster_keys.cc command_line.cc exit_code.cc options.cc output.cc process.cc server_setup.cc unlock.cc
  DEPS steward_runtime steward_service steward_storage steward_config CLI11::CLI11 PkgConfig::libsystemd
  HEADERS wire JOINED COLD)
target_compile_definitions(steward_cli_server PUBLIC STEWARD_VERSION="${PROJECT_VERSION}")

add_library(steward_verbs OBJECT
  archived_graph.cc backup.cc curve.cc cut.cc exported_updates.cc gateway.cc graph.cc
  graph_archive.cc graph_ask.cc graph_export.cc graph_import.cc memory_limit.cc out_file.cc
  graph_live.cc live_graph.cc graph_names.cc graph_progress.cc graph_risk.cc graph_wrote.cc
  advisory.cc graph_bad.cc graph_impact.cc graph_input.cc graph_picture.cc graph_why.cc time_of_day.cc
  health.cc key_shares.cc keygen.cc keys.cc keys_redeal.cc keys_refresh.cc
  keys_test_signature.cc keys_verify.cc main.cc operator_client.cc reach.cc rules.cc server.cc
  maxmemory.cc presentable.cc site_client.cc status.cc stored.cc witnesses.cc
  host_archive.cc init.cc new_cluster.cc record_status.cc stopped_server.cc verify.cc
  gone.cc recovery_status.cc)
target_link_libraries(steward_verbs PUBLIC steward_options steward_cli_server steward_gateway
  steward_service steward_config steward_accountability_files steward_archive
  nlohmann_json::nlohmann_json PkgConfig::liblz4 ZLIB::ZLIB)
steward_headers(steward_verbs net)
steward_join(steward_verbs)
steward_cold(steward_verbs)

add_executable(steward measure.cc sim.cc)
target_link_libraries(steward PRIVATE steward_verbs steward_sim)
steward_headers(steward net)
steward_cold(steward)

# What ./demo waits for: the same without the simulator, a sixth of the work.
add_executable(steward_without_sim without_sim.cc)
target_link_libraries(steward_without_sim PRIVATE steward_verbs)

steward_test(cli SOURCES archived_graph.cc archived_graph_test.cc cluster_keys_test.cc curve.cc curve_test.cc
  exported_updates.cc graph_names.cc graph_names_test.cc health.cc
  health_test.cc key_shares.cc key_shares_test.cc options_test.cc reach.cc reach_test.cc witnesses.cc
  presentable.cc presentable_test.cc time_of_day.cc time_of_day_test.cc
  advisory.cc advisory_test.cc record_status.cc recovery_status.cc recovery_status_test.cc
  DEPS steward_cli_server steward_wire steward_config steward_accountability_files steward_archive
  steward_service fmt::fmt HEADERS wire JOINED)
