steward_library(gateway
  SOURCES access.cc buffers.cc client.cc connection.cc users.cc describe.cc event_loop.cc exposure.cc
    foreign.cc gateway.cc local_commands.cc open_files.cc passwords.cc resp.cc
    measure.cc packer.cc revocation.cc scheduler.cc socket_stream.cc tls.cc watched_keys.cc replies.cc
    colliding_arguments.cc log_follower.cc acl_commands.cc acl_log.cc backlog.cc command_guard.cc
    config_commands.cc fan_out.cc login_commands.cc logins.cc outbox.cc password_checker.cc
    reply_slots.cc rules_watch.cc subscriber.cc blocking_pop.cc key_waiters.cc selection.cc
    popped_elements.cc element_returns.cc outstanding_pops.cc asio_host.cc common.cc
  DEPS steward_common steward_crypto steward_service steward_connect steward_net OpenSSL::SSL
    Boost::headers HEADERS net JOINED)
target_compile_definitions(steward_gateway PRIVATE STEWARD_VERSION="${PROJECT_VERSION}")
steward_test(gateway
  SOURCES access_test.cc buffers_test.cc connection_test.cc users_test.cc event_loop_test.cc exposure_test.cc foreign_test.cc
    connection_time_test.cc
    open_files_test.cc packer_test.cc passwords_test.cc resp_test.cc scheduler_test.cc
    colliding_arguments_test.cc outbox_test.cc password_checker_test.cc rules_watch_test.cc
    key_waiters_test.cc outstanding_pops_test.cc selection_test.cc
  DEPS steward_gateway ${RAPIDCHECK_LIBRARY} HEADERS wire JOINED)
# Its names are also those of others.
set_source_files_properties(resp_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
