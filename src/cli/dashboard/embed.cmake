# Writes OUTPUT, the definition of web_files() (web_files.h), with the text of each of FILES.
set(entries "")
foreach(path ${FILES})
  get_filename_component(name ${path} NAME)
  file(READ ${path} text)
  string(APPEND entries "    {\"${name}\", R\"embedded(${text})embedded\"},\n")
endforeach()
file(WRITE ${OUTPUT} "#include \"cli/dashboard/web_files.h\"

std::span<const steward::cli::dashboard::WebFile> steward::cli::dashboard::web_files() {
  static constexpr WebFile kFiles[] = {
${entries}  };
  return kFiles;
}
")
