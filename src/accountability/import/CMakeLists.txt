# Files and names, which servers have no use for.
steward_library(accountability_files SOURCES alias.cc cyclonedx_xml.cc debian_paragraph.cc
  debian_version.cc format.cc import_debian.cc import_log.cc import_sbom.cc json_excerpt.cc
  package_index.cc plain_text.cc sbom.cc sbom_cyclonedx.cc sbom_items.cc sbom_npm.cc sbom_spdx.cc
  sbom_spdx3.cc version.cc foreign_format.cc name_limit.cc
  DEPS steward_accountability nlohmann_json::nlohmann_json EXPAT::EXPAT JOINED)
target_link_libraries(steward_accountability_files PRIVATE PkgConfig::sodium)
