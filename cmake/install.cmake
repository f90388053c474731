# What `cmake --install` puts in place. Each component is one package of tools/package.
include(CMakePackageConfigHelpers)

install(TARGETS steward steward-trusted DESTINATION bin COMPONENT steward)
install(DIRECTORY packaging/systemd/ DESTINATION lib/systemd/system COMPONENT steward)
install(FILES packaging/sysusers.conf DESTINATION lib/sysusers.d RENAME steward.conf
  COMPONENT steward)
install(DIRECTORY packaging/monitoring DESTINATION share/steward COMPONENT steward)
install(FILES verifier/steward_proof.py DESTINATION share/steward COMPONENT steward)
install(DIRECTORY docs examples DESTINATION share/doc/steward COMPONENT steward)
install(FILES README.md CHANGELOG.md CONTRIBUTING.md SECURITY.md DESTINATION share/doc/steward
  COMPONENT steward)

install(TARGETS steward_public_client steward_public_server steward_public_sim EXPORT steward
  LIBRARY DESTINATION lib COMPONENT steward NAMELINK_COMPONENT libsteward-dev)
install(DIRECTORY ${PROJECT_BINARY_DIR}/include/ DESTINATION include COMPONENT libsteward-dev)
install(EXPORT steward NAMESPACE steward:: FILE stewardConfig.cmake DESTINATION lib/cmake/steward
  COMPONENT libsteward-dev)
# Source code that was written for an earlier release still compiles, so a project that asks for that
# release accepts this one. Only the soname (src/library) ties a built program to its release.
write_basic_package_version_file(stewardConfigVersion.cmake COMPATIBILITY AnyNewerVersion)
install(FILES ${PROJECT_BINARY_DIR}/stewardConfigVersion.cmake DESTINATION lib/cmake/steward
  COMPONENT libsteward-dev)

add_custom_target(installable DEPENDS steward steward-trusted steward_public_sim)
