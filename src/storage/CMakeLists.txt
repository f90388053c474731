steward_library(storage SOURCES content_sum.cc file_tape.cc files.cc log_writer.cc padded_log.cc
  prose.cc reader_pool.cc rocks_format.cc rocks_store.cc seal.cc set_aside.cc store_marker.cc
  torn_logs.cc held_file.cc held_files.cc
  DEPS steward_common RocksDB::rocksdb-shared Threads::Threads JOINED)
steward_test(storage SOURCES file_tape_test.cc foreign_directory_test.cc log_writer_test.cc rocks_store_damage_test.cc rocks_store_faults_test.cc
  padded_log_test.cc power_cut_test.cc reader_pool_test.cc rocks_format_test.cc rocks_store_test.cc
  lost_files_test.cc testing/faulty_file_system.cc DEPS steward_storage JOINED
  CI "Seeds/PowerCut.*/0"
  SOAK "Seeds/PowerCut.*/1" "Seeds/PowerCut.*/2" "Seeds/PowerCut.*/3")
