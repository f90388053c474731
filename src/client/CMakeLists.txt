steward_library(client
  SOURCES answers.cc client.cc client_probes.cc client_reads.cc cluster_options.cc epoch_watch.cc
    receipts.cc servers.cc sign_update.cc trust.cc
    entry_pace.cc quorum_reads.cc refusals.cc signal_watch.cc site_choice.cc site_return.cc
    client_copies.cc holders.cc window_choice.cc
  DEPS steward_epochs steward_wire steward_crypto steward_common HEADERS wire JOINED)
steward_test(client
  SOURCES answers_test.cc client_test.cc epoch_watch_test.cc few_readers_test.cc read_floor_test.cc
    lost_sessions_test.cc receipts_test.cc trust_test.cc trusted_site_test.cc
    entry_pace_test.cc quorum_reads_test.cc client_copies_test.cc holders_test.cc signal_watch_test.cc
    read_barriers_test.cc site_choice_test.cc window_choice_test.cc
  DEPS steward_client HEADERS wire JOINED)
