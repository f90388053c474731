steward_library(site
  SOURCES application.cc event_queue.cc leaf_header.cc logical_machine.cc site_memory.cc
    blink/acknowledgement.cc machine_timers.cc site_incarnation.cc site_links.cc wanted_state.cc
    wide_agreement.cc pending_updates.cc blink/forwarder.cc blink/link.cc blink/virtual_links.cc
    backlog.cc late_names.cc relays.cc update_window.cc wide_core.cc wide_proofs.cc
  DEPS steward_signing steward_agreement steward_crypto steward_wire steward_config steward_common
  HEADERS wire JOINED)
steward_test(site
  SOURCES event_queue_limits_test.cc event_queue_test.cc logical_machine_limits_test.cc
    logical_machine_state_test.cc logical_machine_test.cc machine_timers_test.cc
    site_incarnation_test.cc site_links_test.cc site_vote_test.cc wanted_state_test.cc
    wide_agreement_test.cc pending_updates_test.cc blink/forwarder_test.cc blink/link_test.cc
    blink/virtual_links_test.cc site_memory_test.cc update_window_test.cc
    logical_machine_pace_test.cc backlog_limits_test.cc
    backlog_test.cc late_names_test.cc relays_test.cc
  DEPS steward_site steward_config HEADERS wire JOINED)
# Its names are also those of others.
set_source_files_properties(event_queue_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
