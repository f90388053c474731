steward_library(wire SOURCES batch.cc offence.cc schema.cc signing.cc DEPS steward_crypto steward_common)
set(protos action.proto agreement.proto client.proto envelope.proto epoch.proto hierarchy.proto
  pace.proto site.proto state.proto trusted.proto)
steward_proto(steward_wire ${protos} description.proto link.proto restore.proto)

# What the messages in envelopes consist of, in protoc's words, becomes part of the library (schema.h).
set(description ${PROJECT_BINARY_DIR}/generated/wire/description)
list(TRANSFORM protos PREPEND wire/ OUTPUT_VARIABLE paths)
add_custom_command(
  OUTPUT ${description}.cc
  COMMAND protobuf::protoc -I${PROJECT_SOURCE_DIR}/src --descriptor_set_out=${description}.bin ${paths}
  COMMAND ${CMAKE_COMMAND} -DFROM=${description}.bin -DTO=${description}.cc
    -DNAME=steward::wire::kDescription -P ${PROJECT_SOURCE_DIR}/cmake/embed.cmake
  DEPENDS ${protos} ${PROJECT_SOURCE_DIR}/cmake/embed.cmake
  VERBATIM)
target_sources(steward_wire PRIVATE ${description}.cc)

steward_test(wire SOURCES batch_test.cc schema_test.cc windows_test.cc
  DEPS steward_wire HEADERS wire JOINED)
