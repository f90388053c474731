set(collections algebra_commands.cc blocking.cc collection.cc collection_call.cc
  draft.cc hash_commands.cc list_commands.cc member_commands.cc node_store.cc ordered_tree.cc
  pop_commands.cc scores.cc sorted_set_commands.cc tree_node.cc)
list(TRANSFORM collections PREPEND collections/)
steward_library(service
  SOURCES audit/account.cc audit/account_adoption.cc audit/account_marks.cc audit/account_pages.cc
    audit/order_words.cc audit/reserve.cc audit/conversion.cc
    audit/request_form.cc audit/named_reads.cc audit/store_without_graph.cc
    audit/audited_service.cc audit/history.cc audit/last_writers.cc audit/paged_log.cc
    audit/provenance.cc audit/questions.cc audit/regeneration.cc kv/command_table.cc
    kv/footprint.cc kv/glob.cc kv/keyspace.cc kv/kv_store.cc kv/legacy/paged_map.cc kv/reply.cc
    kv/request_runner.cc kv/key_hash.cc audit/legacy/writer_buckets.cc
    audit/execution_trace.cc kv/deadlines.cc kv/expiry_commands.cc kv/number_commands.cc
    kv/key_commands.cc kv/script_commands.cc kv/script_store.cc
    kv/admin_commands.cc kv/parsed_request.cc kv/call.cc kv/checked_command.cc kv/set_options.cc kv/unsupported.cc
    kv/own_time.cc kv/request_timing.cc kv/sender_times.cc
    kv/search_commands.cc kv/string_commands.cc kv/message_commands.cc
    access/access_rule.cc access/permit.cc access/rule_table.cc
    messages/broker.cc messages/follower.cc messages/follower_table.cc messages/keyspace_events.cc
    messages/message_log.cc messages/publisher.cc messages/topic_index.cc messages/wild_parts.cc
    audit/member_writers.cc kv/long_float.cc kv/member_footprint.cc kv/scan_options.cc
    ${collections}
    exchange/exchange.cc exchange/keys_in_pieces.cc exchange/load.cc
  DEPS steward_records steward_accountability steward_script Boost::headers PkgConfig::sodium
  HEADERS wire JOINED)
# Its header takes long to compile.
set_source_files_properties(kv/long_float.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
steward_proto(steward_service audit/audit.proto kv/kv.proto access/access.proto
  messages/messages.proto)
steward_test(service SOURCES audit/audited_service_test.cc audit/forgetting_test.cc audit/reserve_test.cc
    audit/hash_collision_test.cc audit/paged_log_test.cc audit/records_test.cc kv/glob_test.cc
    kv/kv_store_test.cc kv/legacy/paged_map_test.cc audit/refused_writes_test.cc audit/exposure_test.cc
    audit/history_in_records_test.cc kv/request_runner_test.cc kv/keyspace_test.cc
    kv/own_time_test.cc kv/request_timing_test.cc kv/sender_times_test.cc
    kv/expiry_test.cc audit/deadlines_and_scripts_test.cc audit/request_form_test.cc
  DEPS steward_service HEADERS wire JOINED
  CI HistoryInRecords.IsEqualAtAServer* SharesTest.PagesFollowFromTheOrderAlone
    TimedStore.NoWriteRepliesWithMoreThanOneValue)
steward_test(guarded_store
  SOURCES access/permit_test.cc audit/live_store_test.cc messages/broker_test.cc
    messages/wild_parts_test.cc kv/checked_command_test.cc kv/store_parts_test.cc
    exchange/exchange_test.cc
    audit/member_writers_test.cc collections/collection_call_test.cc collections/ordered_tree_test.cc
  DEPS steward_service HEADERS wire JOINED)
steward_test(script_room SOURCES kv/script_room_test.cc DEPS steward_service HEADERS wire
  SOAK *.IsAsRecorded*)
