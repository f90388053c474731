steward_library(process
  SOURCES cluster_keys.cc command_line.cc daemon.cc exit_code.cc options.cc output.cc
    server_setup.cc unlock.cc
  DEPS steward_runtime steward_service steward_storage steward_config CLI11::CLI11 PkgConfig::libsystemd
  HEADERS wire JOINED COLD)
target_compile_definitions(steward_process PUBLIC STEWARD_VERSION="${PROJECT_VERSION}")
steward_test(process SOURCES cluster_keys_test.cc options_test.cc DEPS steward_process HEADERS wire JOINED)
