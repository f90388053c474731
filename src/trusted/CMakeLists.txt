steward_library(trusted
  SOURCES executor_reports.cc feed.cc log_check.cc node.cc node_snapshots.cc node_transfers.cc
    order_table.cc pace.cc page_fetch.cc relay.cc
  DEPS steward_delivery steward_state_without_records HEADERS wire JOINED)
