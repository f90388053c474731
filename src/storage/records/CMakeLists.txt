steward_library(records
  SOURCES compactor.cc damage.cc forest.cc forest_store.cc leaf.cc node.cc node_cache.cc range_fetch.cc
    ranges.cc read_ahead.cc records.cc tree.cc
  DEPS steward_crypto steward_common JOINED)
steward_test(records SOURCES compactor_test.cc damage_test.cc node_cache_test.cc read_ahead_test.cc
  records_test.cc DEPS steward_records steward_storage)
