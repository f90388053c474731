steward_library(storage SOURCES content_sum.cc file_tape.cc files.cc log_writer.cc prose.cc
  rocks_store.cc seal.cc store_marker.cc
  DEPS steward_common RocksDB::rocksdb-shared Threads::Threads JOINED)
steward_test(storage SOURCES foreign_directory_test.cc log_writer_test.cc rocks_store_damage_test.cc rocks_store_faults_test.cc
  rocks_store_test.cc testing/faulty_file_system.cc DEPS steward_storage JOINED)
