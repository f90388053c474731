steward_library(trusted
  SOURCES executor_reports.cc feed.cc log_check.cc node.cc node_snapshots.cc node_transfers.cc
    order_table.cc pace.cc page_fetch.cc relay.cc
    backlog_pages.cc
  DEPS steward_admission steward_delivery steward_state_without_records HEADERS wire JOINED)
steward_test(trusted
  SOURCES executor_reports_test.cc feed_test.cc log_check_test.cc node_snapshots_test.cc
    node_test.cc node_transfers_test.cc order_table_test.cc pace_test.cc page_fetch_test.cc
    relay_test.cc
    backlog_pages_test.cc
  DEPS steward_trusted steward_state HEADERS wire JOINED)
