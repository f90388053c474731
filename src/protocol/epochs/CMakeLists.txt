steward_library(epochs
  SOURCES chain.cc draft.cc epoch.cc progress.cc safety.cc kept_key.cc chain_size.cc link_version.cc
    later_settings.cc disabled_clients.cc tickets.cc proof.cc
  DEPS steward_wire steward_config HEADERS wire JOINED COLD)
steward_test(epochs
  SOURCES chain_test.cc draft_test.cc progress_test.cc safety_test.cc kept_key_test.cc
    chain_size_test.cc link_version_test.cc
    disabled_clients_test.cc
    later_settings_test.cc tickets_test.cc proof_test.cc
  DEPS steward_epochs HEADERS wire JOINED)
