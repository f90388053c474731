steward_library(import
  SOURCES append_only_files.cc backup_marks.cc check.cc comparison.cc copy.cc fence.cc
    file_source.cc file_walk.cc findings.cc import_progress.cc inspection.cc key_writer.cc
    piece_cutter.cc read_budget.cc redis_address.cc redis_connection.cc redis_source.cc
    redis_walk.cc repeated_keys.cc resp_reader.cc server_facts.cc server_watch.cc source.cc
    stream_part.cc stream_reader.cc tally.cc target.cc
  DEPS steward_service steward_gateway OpenSSL::SSL HEADERS wire JOINED)
# It uses cli/client and cli/acl, which its programs provide.
steward_library(import_command SOURCES import.cc DEPS steward_import steward_process HEADERS net
  COLD)
steward_test(import
  SOURCES append_only_files_test.cc backup_marks_test.cc check_test.cc comparison_test.cc
    copy_test.cc file_walk_test.cc read_budget_test.cc redis_address_test.cc repeated_keys_test.cc
    resp_reader_test.cc server_watch_test.cc tally_test.cc
  DEPS steward_import HEADERS wire JOINED)
