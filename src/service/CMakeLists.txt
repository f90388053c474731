steward_library(service
  SOURCES
    access/access_rule.cc access/permit.cc access/rule_table.cc
    audit/account.cc audit/account_adoption.cc audit/account_marks.cc audit/account_pages.cc
    audit/audited_service.cc audit/execution_trace.cc audit/history.cc audit/last_writers.cc
    audit/legacy/writer_buckets.cc audit/member_writers.cc audit/paged_log.cc audit/questions.cc
    audit/regeneration.cc audit/request_form.cc audit/reserve.cc audit/store_without_graph.cc
    audit/outcome.cc
    commands/algebra_commands.cc commands/call.cc commands/collection_call.cc
    commands/command_table.cc commands/expiry_commands.cc commands/key_commands.cc
    commands/list_commands.cc commands/member_commands.cc commands/message_commands.cc
    commands/pop_commands.cc commands/script_commands.cc commands/script_store.cc
    commands/set_options.cc commands/sorted_set_commands.cc commands/string_commands.cc
    commands/group_commands.cc commands/stream_call.cc commands/stream_commands.cc
    commands/stream_info_commands.cc commands/stream_read_commands.cc commands/search_commands.cc
    commands/history_commands.cc commands/recorded_write.cc commands/revisions.cc
    data/collection.cc data/deadlines.cc data/draft.cc data/keyspace.cc data/legacy/paged_map.cc
    data/node_store.cc data/ordered_tree.cc data/tree_node.cc data/consumer_group.cc data/stream.cc
    data/history_store.cc
    exchange/exchange.cc exchange/follower.cc exchange/keys_in_pieces.cc exchange/load.cc
    exchange/provenance.cc exchange/request_timing.cc
    history/change_recorder.cc history/history_edit.cc history/history_entry.cc
    history/history_orders.cc history/history_upkeep.cc history/prefix_history.cc
    messages/broker.cc messages/follower_table.cc messages/keyspace_events.cc
    messages/message_log.cc messages/publisher.cc messages/topic_index.cc messages/wild_parts.cc
    request/blocking.cc request/checked_command.cc request/glob.cc request/key_hash.cc
    request/long_float.cc request/reply.cc request/scan_options.cc request/scores.cc
    request/stream_id.cc request/stream_read.cc request/unsupported.cc request/resp_writer.cc
    store/admin_commands.cc store/footprint.cc store/kv_store.cc store/parsed_request.cc
    store/request_runner.cc store/sender_times.cc
  DEPS steward_records steward_accountability steward_script Boost::headers PkgConfig::sodium
  HEADERS wire JOINED)
# Its header takes long to compile.
set_source_files_properties(request/long_float.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
steward_proto(steward_service audit/audit.proto request/kv.proto access/access.proto
  messages/messages.proto request/history.proto)
steward_test(service
  SOURCES
    audit/audited_service_test.cc audit/deadlines_and_scripts_test.cc audit/exposure_test.cc
    audit/forgetting_test.cc audit/hash_collision_test.cc audit/history_in_records_test.cc
    audit/paged_log_test.cc audit/records_test.cc audit/refused_writes_test.cc
    audit/request_form_test.cc audit/reserve_test.cc
    data/keyspace_test.cc data/legacy/paged_map_test.cc
    exchange/request_timing_test.cc
    request/glob_test.cc
    store/expiry_test.cc store/kv_store_test.cc store/own_time_test.cc store/request_runner_test.cc
    store/sender_times_test.cc
  DEPS steward_service HEADERS wire JOINED
  CI HistoryInRecords.IsEqualAtAServer* SharesTest.PagesFollowFromTheOrderAlone
    TimedStore.NoWriteRepliesWithMoreThanOneValue)
steward_test(guarded_store
  SOURCES
    access/permit_test.cc
    audit/live_store_test.cc audit/member_writers_test.cc
    commands/hidden_names_test.cc commands/key_commands_test.cc commands/script_store_test.cc
    data/ordered_tree_test.cc
    exchange/exchange_test.cc
    messages/broker_test.cc messages/wild_parts_test.cc
    store/checked_command_test.cc store/collection_call_test.cc store/store_parts_test.cc
    store/full_store_test.cc store/range_removal_test.cc store/work_factor_test.cc
    store/streams_test.cc
  DEPS steward_service HEADERS wire JOINED)
steward_test(key_history
  SOURCES
    history/history_access_test.cc history/history_lifetime_test.cc history/history_quota_test.cc
    history/history_test.cc
  DEPS steward_service HEADERS wire JOINED)
steward_test(titles SOURCES audit/titles_test.cc DEPS steward_service HEADERS wire CI LongTitles.*)
steward_test(script_room SOURCES store/script_room_test.cc DEPS steward_service HEADERS wire
  SOAK *.IsAsRecorded*)
