# Runs during `cmake --install`. It gives each page of an earlier release a symbolic link to the page
# that has taken in its subject, so that old bookmarks and messages still lead somewhere.
set(docs "$ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/share/doc/steward/docs")
file(STRINGS "${CMAKE_CURRENT_LIST_DIR}/../packaging/moved_pages.txt" rows REGEX "^[^#]")
foreach(row IN LISTS rows)
  string(REPLACE " " ";" row "${row}")
  list(POP_FRONT row old new)
  cmake_path(GET old PARENT_PATH folder)
  file(RELATIVE_PATH target "/docs/${folder}" "/docs/${new}")
  file(CREATE_LINK "${target}" "${docs}/${old}" SYMBOLIC)
  list(APPEND CMAKE_INSTALL_MANIFEST_FILES "${CMAKE_INSTALL_PREFIX}/share/doc/steward/docs/${old}")
endforeach()
