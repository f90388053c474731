# In the order of docs/architecture.md: each folder depends only on folders before it.
foreach(_folder common crypto wire config epochs storage records accountability archive agreement site hierarchy script
    service step verify ordering state delivery replica trusted client net client/connect http runtime monitor gateway sim
    process cli library)
  add_subdirectory(${_folder})
endforeach()
