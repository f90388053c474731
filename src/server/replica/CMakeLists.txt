# A host environment needs this part for a trusted node too, which must not link the state.
steward_library(admission
  SOURCES admission.cc epoch/epoch_exchange.cc epoch/epoch_store.cc epoch/outsider.cc
    epoch/question_routes.cc epoch/renumbering.cc epoch/store_admission.cc heavy_keys.cc
    epoch/founder.cc epoch/quarantine.cc upgrade.cc
  DEPS steward_ordering steward_epochs HEADERS wire JOINED)
steward_library(replica
  SOURCES clock_reporter.cc epoch/handover.cc epoch/joining_server.cc epoch/state_offers.cc epoch/state_pull.cc
    coming_updates.cc server.cc update_intake.cc
  DEPS steward_admission steward_delivery steward_state HEADERS wire JOINED)
steward_test(replica
  SOURCES admission_test.cc epoch/epoch_store_test.cc epoch/question_routes_test.cc
    coming_updates_test.cc heavy_keys_test.cc server_test.cc
    epoch/quarantine_test.cc upgrade_test.cc epoch/epoch_exchange_test.cc epoch/founder_test.cc
    epoch/store_admission_test.cc
  DEPS steward_replica HEADERS wire JOINED)
