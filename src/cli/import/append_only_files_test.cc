#include "cli/import/append_only_files.h"

#include "cli/import/testing/import_case.h"

namespace steward::cli::importing {
namespace {

TEST(Manifest, ItNamesTheBaseAndTheIncrementalFiles) {
  const auto files =
      parse_manifest("dir/a.manifest",
                     "\xef\xbb\xbf# it's a comment\r\nfile old seq 1 type h\n\n"
                     "file \"a b\" seq 2 type b\r\nseq 2 type i file c startoffset 0");
  ASSERT_TRUE(files);
  EXPECT_EQ(files->base, "dir/a b");
  EXPECT_EQ(files->incremental, std::vector<std::filesystem::path>{"dir/c"});
}

TEST(Manifest, ItRefusesOtherLines) {
  for (const char* line : {"file b type b", "file ../b type i", "file b type x", "type i", "\""}) {
    EXPECT_TRUE(fails_with(parse_manifest("m", Bytes("file a type b\r\n") + line), "m, line 2"));
  }
  EXPECT_TRUE(fails_with(parse_manifest("m", "file a seq 1 type i"), "no base file"));
}

}  // namespace

}  // namespace steward::cli::importing
