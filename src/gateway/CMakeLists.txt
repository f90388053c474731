steward_library(gateway
  SOURCES
    foreign.cc resp.cc
    commands/acl_commands.cc commands/command_guard.cc
    commands/config_commands.cc commands/describe.cc commands/local_commands.cc
    commands/login_commands.cc commands/replies.cc commands/selection.cc commands/proofs.cc
    connection/backlog.cc connection/blocking_pop.cc connection/stream_tails.cc
    connection/buffers.cc connection/client.cc
    connection/common.cc connection/connection.cc connection/element_returns.cc
    connection/outstanding_pops.cc connection/packer.cc connection/popped_elements.cc
    connection/reply_slots.cc connection/resends.cc connection/scheduler.cc connection/users.cc
    connection/watched_keys.cc
    login/acl_log.cc login/logins.cc login/password_checker.cc login/passwords.cc
    login/rules_watch.cc
    socket/access.cc socket/asio_host.cc socket/event_loop.cc socket/exposure.cc socket/gateway.cc
    socket/open_files.cc socket/revocation.cc socket/socket_stream.cc socket/tls.cc
    subscriptions/fan_out.cc subscriptions/key_waiters.cc subscriptions/log_follower.cc
    subscriptions/outbox.cc subscriptions/subscriber.cc subscriptions/write_barrier.cc
  DEPS steward_common steward_crypto steward_service steward_connect steward_net OpenSSL::SSL
    Boost::headers HEADERS net JOINED)
target_compile_definitions(steward_gateway PRIVATE STEWARD_VERSION="${PROJECT_VERSION}")
steward_test(gateway
  SOURCES
    foreign_test.cc resp_test.cc
    commands/selection_test.cc
    connection/buffers_test.cc connection/connection_test.cc connection/connection_time_test.cc
    connection/outstanding_pops_test.cc connection/packer_test.cc connection/scheduler_test.cc
    connection/users_test.cc
    login/password_checker_test.cc login/passwords_test.cc login/rules_watch_test.cc
    socket/access_test.cc socket/event_loop_test.cc socket/exposure_test.cc
    socket/open_files_test.cc
    subscriptions/key_waiters_test.cc subscriptions/outbox_test.cc
    subscriptions/write_barrier_test.cc
  DEPS steward_gateway ${RAPIDCHECK_LIBRARY} HEADERS wire JOINED)
# Its names are also those of others.
set_source_files_properties(resp_test.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
