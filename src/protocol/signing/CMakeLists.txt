steward_library(signing
  SOURCES jobs.cc share_keeper.cc sign_together.cc threshold_sign.cc deals.cc epoch_notes.cc
    key_renewal.cc share_epochs.cc lagging_servers.cc recovery_tasks.cc renewal_slot.cc
    share_recovery.cc interim_keys.cc
  DEPS steward_crypto steward_wire steward_common HEADERS wire JOINED)
steward_test(signing
  SOURCES share_keeper_test.cc share_recovery_test.cc sign_together_test.cc lagging_servers_test.cc
    deals_test.cc epoch_notes_test.cc key_renewal_test.cc share_epochs_test.cc
    threshold_sign_test.cc
  DEPS steward_signing steward_config HEADERS wire JOINED
  CI KeyRefresh.RestartsAtAnyMoment* ShareRecovery.ARecoveredServerHelpsWithAnEarlier*
    ShareRecovery.SurvivesRestartsAtAnyStep
  SOAK KeyRefresh.SixteenServers* ShareRecovery.AServerThatCannotSubtract*)
# Its names are also those of others.
set_source_files_properties(threshold_sign_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
