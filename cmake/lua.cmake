# Lua 5.1.5 (MIT license) with the changes of lua.patch: the object library `steward_lua`. It is built
# from Debian's source package, which the hash pins, because the work of a script has to be counted
# inside the interpreter.
set(_lua_archive ${STEWARD_DEPS}/lua5.1_5.1.5.orig.tar.gz)
set(_lua_url http://deb.debian.org/debian/pool/main/l/lua5.1/lua5.1_5.1.5.orig.tar.gz)
set(_lua_sha256 2640fc56a795f29d28ef15e13c34a47e223960b0240e8cb0a82d9b0738695333)
set(_lua_patch ${CMAKE_CURRENT_LIST_DIR}/lua.patch)

# All build directories share one copy for each content of the patch. A rename creates it, so it is
# complete if it exists.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${_lua_patch})
file(SHA256 ${_lua_patch} _lua_patch_sha256)
string(SUBSTRING ${_lua_patch_sha256} 0 16 _lua_patch_id)
set(_lua_dir ${STEWARD_DEPS}/lua-5.1.5-${_lua_patch_id})

# steward_fetch_lua(): puts the archive into build/deps, unless it is there with the right content.
function(steward_fetch_lua)
  if(EXISTS ${_lua_archive})
    file(SHA256 ${_lua_archive} _sha256)
    if(_sha256 STREQUAL _lua_sha256)
      return()
    endif()
  endif()
  message(STATUS "Fetching ${_lua_url}")
  file(DOWNLOAD ${_lua_url} ${_lua_archive} TIMEOUT 120 STATUS _status)
  list(POP_FRONT _status _code _why)
  if(_code EQUAL 0)
    file(SHA256 ${_lua_archive} _sha256)
    if(_sha256 STREQUAL _lua_sha256)
      return()
    endif()
    set(_why "the file has the wrong SHA-256, ${_sha256}")
  endif()
  file(REMOVE ${_lua_archive})
  message(FATAL_ERROR "The sources of Lua could not be fetched from ${_lua_url}: ${_why}\n"
    "Please get that file by other means, such as 'apt-get source --download-only lua5.1', put it "
    "at ${_lua_archive} and configure again. Its SHA-256 must be ${_lua_sha256}.")
endfunction()

function(steward_unpack_lua)
  find_program(STEWARD_PATCH patch REQUIRED)
  set(_draft ${STEWARD_DEPS}/unpacked)
  file(REMOVE_RECURSE ${_draft})
  file(ARCHIVE_EXTRACT INPUT ${_lua_archive} DESTINATION ${_draft})
  execute_process(COMMAND ${STEWARD_PATCH} -p1 --force --input=${_lua_patch}
    WORKING_DIRECTORY ${_draft}/lua-5.1.5 OUTPUT_VARIABLE _why ERROR_VARIABLE _why
    RESULT_VARIABLE _code)
  if(NOT _code EQUAL 0)
    message(FATAL_ERROR "${_lua_patch} does not apply to Lua 5.1.5. Please correct it.\n${_why}")
  endif()
  file(RENAME ${_draft}/lua-5.1.5 ${_lua_dir})
  file(REMOVE_RECURSE ${_draft})
endfunction()

if(NOT EXISTS ${_lua_dir})
  file(MAKE_DIRECTORY ${STEWARD_DEPS})
  file(LOCK ${STEWARD_DEPS}/lock GUARD FILE TIMEOUT 300)
  if(NOT EXISTS ${_lua_dir})
    steward_fetch_lua()
    steward_unpack_lua()
  endif()
  file(LOCK ${STEWARD_DEPS}/lock RELEASE)
endif()

# The libraries for files, processes, modules and debugging are left out.
set(_lua_sources lapi lauxlib lbaselib lcode ldebug ldo ldump lfunc lgc llex lmathlib lmem lobject
  lopcodes lparser lstate lstring lstrlib ltable ltablib ltm lundump lvm lzio)
list(TRANSFORM _lua_sources REPLACE "(.+)" "${_lua_dir}/src/\\1.c")
# As C++, Lua raises its errors as exceptions, so destructors run.
set_source_files_properties(${_lua_sources} PROPERTIES LANGUAGE CXX)
add_library(steward_lua OBJECT ${_lua_sources})
# Prices assume optimised code in every build type. A fused multiply-add would change the results
# of `%`. Lua's checks of integer overflow, as in `unpack`, work only if integers wrap around.
target_compile_options(steward_lua PRIVATE
  -O2 -ffp-contract=off -fno-fast-math -fwrapv -fPIC -fvisibility=hidden -w)
target_include_directories(steward_lua PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_include_directories(steward_lua SYSTEM INTERFACE ${_lua_dir}/src ${_lua_dir}/etc)
