# A trusted node uses this part, and must not link a service.
steward_library(process_without_service
  SOURCES chain_file.cc cluster_keys.cc command_line.cc daemon.cc exit_code.cc installed.cc
    monitoring.cc options.cc output.cc own_client.cc own_server.cc server_setup.cc stop_deadline.cc
    server_names.cc supervised_server.cc supervisor.cc unlock.cc server_number.cc handover.cc
    server_pools.cc own_store.cc
  DEPS steward_runtime steward_storage steward_config CLI11::CLI11
    steward_monitor steward_connect
  HEADERS wire JOINED COLD)
target_compile_definitions(steward_process_without_service PUBLIC
  STEWARD_VERSION="${PROJECT_VERSION}")
steward_library(process
  SOURCES backend.cc service_setup.cc
  DEPS steward_process_without_service steward_replica steward_service HEADERS wire JOINED COLD)
steward_test(process SOURCES cluster_keys_test.cc options_test.cc chain_saving_test.cc
    server_pools_test.cc stop_deadline_test.cc
  DEPS steward_process HEADERS wire JOINED)
