# Lua 5.1.5, Lua CJSON 2.1.0, Lua BitOp 1.0.2 and lua-cmsgpack 0.4.0 (MIT license), each with the
# changes of its patch: the object library `steward_lua`. They are built from Debian's source
# packages, which the hashes pin, because the work of a script has to be counted inside them.

# steward_fetch_source(ARCHIVE SHA256): puts the archive of a Debian source package into build/deps,
# unless it is there with the right content.
function(steward_fetch_source archive sha256)
  string(REGEX REPLACE "_.*" "" _package ${archive})
  string(SUBSTRING ${_package} 0 1 _initial)
  set(_url http://deb.debian.org/debian/pool/main/${_initial}/${_package}/${archive})
  set(_file ${STEWARD_DEPS}/${archive})
  if(EXISTS ${_file})
    file(SHA256 ${_file} _found)
    if(_found STREQUAL sha256)
      return()
    endif()
  endif()
  message(STATUS "Fetching ${_url}")
  file(DOWNLOAD ${_url} ${_file} TIMEOUT 120 STATUS _status)
  list(POP_FRONT _status _code _why)
  if(_code EQUAL 0)
    file(SHA256 ${_file} _found)
    if(_found STREQUAL sha256)
      return()
    endif()
    set(_why "the file has the wrong SHA-256, ${_found}")
  endif()
  file(REMOVE ${_file})
  message(FATAL_ERROR "The sources of ${_package} could not be fetched from ${_url}: ${_why}\n"
    "Please get that file by other means, such as 'apt-get source --download-only ${_package}', "
    "put it at ${_file} and configure again. Its SHA-256 must be ${sha256}.")
endfunction()

function(steward_unpack_source archive folder patch destination)
  find_program(STEWARD_PATCH patch REQUIRED)
  set(_draft ${STEWARD_DEPS}/unpacked)
  file(REMOVE_RECURSE ${_draft})
  file(ARCHIVE_EXTRACT INPUT ${STEWARD_DEPS}/${archive} DESTINATION ${_draft} ${ARGN})
  execute_process(COMMAND ${STEWARD_PATCH} -p1 --force --input=${patch}
    WORKING_DIRECTORY ${_draft}/${folder} OUTPUT_VARIABLE _why ERROR_VARIABLE _why
    RESULT_VARIABLE _code)
  if(NOT _code EQUAL 0)
    message(FATAL_ERROR "${patch} does not apply to ${folder}. Please correct it.\n${_why}")
  endif()
  file(RENAME ${_draft}/${folder} ${destination})
  file(REMOVE_RECURSE ${_draft})
endfunction()

# steward_patched_source(VARIABLE ARCHIVE FOLDER PATCH SHA256 [PATTERNS FILE...]): sets the variable
# to a patched copy of the archive's folder, or of only those files. All build directories share one
# copy for each content of the patch. A rename creates it, so it is complete if it exists.
function(steward_patched_source variable archive folder patch sha256)
  set(_patch ${CMAKE_CURRENT_LIST_DIR}/${patch})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${_patch})
  file(SHA256 ${_patch} _patch_sha256)
  string(SUBSTRING ${_patch_sha256} 0 16 _patch_id)
  set(_dir ${STEWARD_DEPS}/${folder}-${_patch_id})
  set(${variable} ${_dir} PARENT_SCOPE)
  if(EXISTS ${_dir})
    return()
  endif()
  file(MAKE_DIRECTORY ${STEWARD_DEPS})
  file(LOCK ${STEWARD_DEPS}/lock GUARD FUNCTION TIMEOUT 300)
  if(NOT EXISTS ${_dir})
    steward_fetch_source(${archive} ${sha256})
    steward_unpack_source(${archive} ${folder} ${_patch} ${_dir} ${ARGN})
  endif()
endfunction()

steward_patched_source(_lua_dir lua5.1_5.1.5.orig.tar.gz lua-5.1.5 lua.patch
  2640fc56a795f29d28ef15e13c34a47e223960b0240e8cb0a82d9b0738695333)
steward_patched_source(_cjson_dir lua-cjson_2.1.0+dfsg.orig.tar.gz lua-cjson-2.1.0+dfsg
  lua-cjson.patch 94f1fce36742cf00e99c5071b309b9f71e6e7daf60a7151f7bf4ac0a97259ac4)
steward_patched_source(_bitop_dir lua-bitop_1.0.2.orig.tar.gz LuaBitOp-1.0.2 lua-bitop.patch
  1207c9293dcd52eb9dca6538d1b87352bd510f4e760938f5048433f7f272ce99)
# Only this file is unpacked, because it would otherwise include the headers of Redis' own Lua.
set(_cmsgpack deps/lua/src/lua_cmsgpack.c)
steward_patched_source(_redis_dir redis_7.0.15.orig.tar.gz redis-7.0.15 lua-cmsgpack.patch
  4b1dc4ee6d622a09fff9c6777191209750fb5e5a725ef78ea012d6eef4c22982
  PATTERNS redis-7.0.15/${_cmsgpack})

# The libraries for files, processes, modules and debugging are left out.
set(_lua_sources lapi lauxlib lbaselib lcode ldebug ldo ldump lfunc lgc llex lmathlib lmem lobject
  lopcodes lparser lstate lstring lstrlib ltable ltablib ltm lundump lvm lzio)
list(TRANSFORM _lua_sources REPLACE "(.+)" "${_lua_dir}/src/\\1.c")
set(_lua_libraries ${_cjson_dir}/lua_cjson.c ${_bitop_dir}/bit.c ${_redis_dir}/${_cmsgpack})
set_source_files_properties(${_lua_libraries} PROPERTIES INCLUDE_DIRECTORIES ${_lua_dir}/src)
list(APPEND _lua_sources ${_lua_libraries})
# As C++, Lua raises its errors as exceptions, so destructors run.
set_source_files_properties(${_lua_sources} PROPERTIES LANGUAGE CXX)
add_library(steward_lua OBJECT ${_lua_sources})
# Prices assume optimised code in every build type. A fused multiply-add would change the results
# of `%`. Lua's checks of integer overflow, as in `unpack`, work only if integers wrap around.
target_compile_options(steward_lua PRIVATE
  -O2 -ffp-contract=off -fno-fast-math -fwrapv -fPIC -fvisibility=hidden -w)
target_include_directories(steward_lua PRIVATE ${PROJECT_SOURCE_DIR}/src)
target_include_directories(steward_lua SYSTEM INTERFACE ${_lua_dir}/src ${_lua_dir}/etc)
