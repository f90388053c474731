# Shared libraries, so that a program needs none of our flags, and no header of what we use.

# The public headers by themselves, as they are installed. Those of common/ are found beside them.
set(public ${PROJECT_BINARY_DIR}/include)
file(MAKE_DIRECTORY ${public}/steward/common)
foreach(name client cluster_config read_only records server simulation state_machine)
  configure_file(${PROJECT_SOURCE_DIR}/include/steward/${name}.h ${public}/steward COPYONLY)
endforeach()
foreach(name bytes check ids quorum result time)
  configure_file(../common/${name}.h ${public}/steward/common COPYONLY)
endforeach()

# Each release has its own binary interface, so a program never loads the libraries of another.
set(soversion ${PROJECT_VERSION_MAJOR}.${PROJECT_VERSION_MINOR})

function(steward_shared name file)
  set(target steward_public_${name})
  add_library(${target} SHARED ${ARGN})
  add_library(steward::${name} ALIAS ${target})
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name} OUTPUT_NAME ${file}
    SOVERSION ${soversion} INSTALL_RPATH "$ORIGIN")
  target_compile_features(${target} INTERFACE cxx_std_23)
  target_include_directories(${target} SYSTEM INTERFACE
    $<BUILD_INTERFACE:${public}> $<INSTALL_INTERFACE:include>)
  target_link_options(${target} PRIVATE
    LINKER:--no-undefined,--version-script=${CMAKE_CURRENT_SOURCE_DIR}/exports.map)
  set_property(TARGET ${target} PROPERTY DEFINE_SYMBOL "")
  steward_headers(${target} net)
  steward_cold(${target})
endfunction()

steward_shared(client steward client.cc server.cc watches.cc)
target_link_libraries(steward_public_client PRIVATE steward_process steward_gateway)
if(STEWARD_SANITIZE)
  # A sanitizer's runtime must be loaded before the C library, so the program has to link it too.
  target_compile_options(steward_public_client INTERFACE -fsanitize=${STEWARD_SANITIZE})
  target_link_options(steward_public_client INTERFACE -fsanitize=${STEWARD_SANITIZE})
endif()

add_library(steward_public_server INTERFACE)
add_library(steward::server ALIAS steward_public_server)
set_target_properties(steward_public_server PROPERTIES EXPORT_NAME server)
target_link_libraries(steward_public_server INTERFACE steward_public_client)

# It takes the other rooms from the first.
steward_shared(sim steward-sim simulation.cc)
target_link_libraries(steward_public_sim PUBLIC steward_public_client PRIVATE steward_sim)
steward_fail_on_violations(steward_public_sim)

steward_test(library SOURCES simulation_test.cc DEPS steward::sim fmt::fmt)
