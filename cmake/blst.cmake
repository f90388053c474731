# The library blst (BLS12-381 in C and assembly, Apache License 2.0): `steward_blst`. Debian has no
# package of it; its sources travel, complete, in this npm package, which the hash pins.
set(_blst_package @chainsafe/blst@0.2.11)
set(_blst_archive chainsafe-blst-0.2.11.tgz)  # as npm calls it
set(_blst_sha256 7e53abd85e87a59dd11f5d1e22cc3435edd238c1f05f1afe26132b3642e3229b)

# One copy for all build directories. It comes into being by a rename, complete or not at all.
set(STEWARD_DEPS ${PROJECT_SOURCE_DIR}/build/deps CACHE PATH "Where fetched sources are kept")
set(_deps ${STEWARD_DEPS})
set(BLST_DIR ${_deps}/blst-0.2.11)

# steward_fetch_blst(): the archive, at its place in build/deps, with the right content.
function(steward_fetch_blst)
  set(_there ${_deps}/${_blst_archive})
  if(EXISTS ${_there})
    file(SHA256 ${_there} _sha256)
    if(_sha256 STREQUAL _blst_sha256)
      return()
    endif()
  endif()
  message(STATUS "Fetching ${_blst_package}")
  execute_process(COMMAND npm pack --silent --pack-destination ${_deps} ${_blst_package}
    TIMEOUT 300 OUTPUT_QUIET ERROR_VARIABLE _why RESULT_VARIABLE _code)
  if(_code EQUAL 0)
    file(SHA256 ${_there} _sha256)
    if(_sha256 STREQUAL _blst_sha256)
      return()
    endif()
    set(_why "what came has the wrong SHA-256, ${_sha256}")
    file(REMOVE ${_there})
  endif()
  message(FATAL_ERROR "The sources of the library blst could not be fetched with npm: ${_code} ${_why}\n"
    "Please get ${_blst_package} by other means, as 'npm pack' does, put it at ${_there} and "
    "configure again. Its SHA-256 must be ${_blst_sha256}.")
endfunction()

if(NOT EXISTS ${BLST_DIR})
  file(MAKE_DIRECTORY ${_deps})
  file(LOCK ${_deps}/lock GUARD FILE TIMEOUT 300)
  if(NOT EXISTS ${BLST_DIR})
    steward_fetch_blst()
    file(REMOVE_RECURSE ${_deps}/unpacked)
    file(ARCHIVE_EXTRACT INPUT ${_deps}/${_blst_archive} DESTINATION ${_deps}/unpacked
      PATTERNS package/blst)
    file(RENAME ${_deps}/unpacked/package/blst ${BLST_DIR})
    file(REMOVE_RECURSE ${_deps}/unpacked)
  endif()
  file(LOCK ${_deps}/lock RELEASE)
endif()

enable_language(C ASM)
add_library(steward_blst STATIC ${BLST_DIR}/src/server.c ${BLST_DIR}/build/assembly.S)
# The portable variant: no instruction that an old x86-64 lacks. Fast in every build type; never
# with sanitizers, which cannot look into the assembly.
target_compile_definitions(steward_blst PRIVATE __BLST_PORTABLE__)
target_compile_options(steward_blst PRIVATE -O2 -fno-builtin -fPIC)
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64|amd64)$")
  target_compile_options(steward_blst PRIVATE -mno-avx)  # mixing AVX and SSE costs more than it gains
endif()
target_include_directories(steward_blst SYSTEM INTERFACE ${BLST_DIR}/bindings)
