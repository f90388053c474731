# In the order of docs/architecture.md: each folder depends only on folders before it.
foreach(_folder common crypto wire config protocol/epochs storage storage/records accountability
    accountability/import accountability/archive protocol/agreement protocol/signing protocol/site
    protocol/steward service/script service server/step server/verify server/ordering server/state
    server/ordering/executor server/replica server/trusted client net/bodies net client/connect
    net/http server/runtime process/monitor gateway sim process cli library)
  add_subdirectory(${_folder})
endforeach()
