// The files of web/, which the build embeds in the program (embed.cmake).
#pragma once

#include <span>
#include <string_view>

namespace steward::cli::dashboard {

struct WebFile {
  std::string_view name;
  std::string_view text;
};

std::span<const WebFile> web_files();

}  // namespace steward::cli::dashboard
