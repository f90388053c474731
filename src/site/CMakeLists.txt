steward_library(site
  SOURCES application.cc event_queue.cc jobs.cc leaf_header.cc
    logical_machine.cc site_memory.cc blink/acknowledgement.cc
    machine_timers.cc site_incarnation.cc site_links.cc wanted_state.cc wide_agreement.cc
    pending_updates.cc share_keeper.cc
    sign_together.cc threshold_sign.cc blink/forwarder.cc blink/link.cc blink/virtual_links.cc
    deals.cc epoch_notes.cc key_renewal.cc share_epochs.cc
    lagging_servers.cc recovery_tasks.cc renewal_slot.cc share_recovery.cc
    update_window.cc
  DEPS steward_agreement steward_crypto steward_wire steward_common HEADERS wire JOINED)
steward_test(site
  SOURCES event_queue_limits_test.cc event_queue_test.cc
    logical_machine_limits_test.cc logical_machine_state_test.cc logical_machine_test.cc
    machine_timers_test.cc site_incarnation_test.cc site_links_test.cc site_vote_test.cc
    wanted_state_test.cc wide_agreement_test.cc
    pending_updates_test.cc share_keeper_test.cc share_recovery_test.cc sign_together_test.cc
    lagging_servers_test.cc
    deals_test.cc epoch_notes_test.cc key_renewal_test.cc share_epochs_test.cc
    threshold_sign_test.cc blink/forwarder_test.cc blink/link_test.cc
    blink/virtual_links_test.cc site_memory_test.cc update_window_test.cc
  DEPS steward_site steward_config HEADERS wire JOINED)
# Its names are also those of others.
set_source_files_properties(event_queue_test.cc threshold_sign_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
