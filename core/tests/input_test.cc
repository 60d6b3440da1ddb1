#include "core/input.h"

#include <gtest/gtest.h>

namespace homeport::core {
namespace {

std::string DecodedOrError(std::string_view bytes) {
  const Result<std::string> text = DecodeText(bytes, "users.txt");
  return text.ok() ? *text : "error: " + text.status().message();
}

TEST(InputTest, DecodesEveryWayOfSavingAFileAlike) {
  using namespace std::string_view_literals;
  for (const std::string_view saved : {"a\n\xc3\xa9\n"sv,
                                       "\xef\xbb\xbf"
                                       "a\n\xc3\xa9\n"sv,
                                       "a\r\n\xc3\xa9\r\n"sv, "a\r\xc3\xa9\r"sv,
                                       "\xff\xfe"
                                       "a\0\r\0\n\0\xe9\0\r\0\n\0"sv,
                                       "\xfe\xff\0a\0\n\0\xe9\0\n"sv}) {
    EXPECT_EQ(DecodedOrError(saved), "a\n\xc3\xa9\n") << EscapeControls(saved);
  }
  EXPECT_EQ(DecodedOrError("\xff\xfe\x3d\xd8\x00\xde"sv), "\xf0\x9f\x98\x80");
}

TEST(InputTest, NamesTheFileOfBrokenUtf16) {
  using namespace std::string_view_literals;
  EXPECT_TRUE(DecodedOrError("\xff\xfe"
                             "a\0\n\0\x3d\xd8"
                             "b\0"sv)
                  .starts_with("error: users.txt"));
}

TEST(InputTest, NumbersLinesAndSkipsBlankOnes) {
  const std::vector<TextLine> lines = LinesOf("a\n \t\n\nb");
  ASSERT_EQ(lines.size(), 2u);
  EXPECT_EQ(lines[1].number, 4u);
  EXPECT_EQ(lines[1].text, "b");
  EXPECT_EQ(Trimmed(" \ta b\xc2\xa0\r"), "a b");
}

TEST(InputTest, SuggestsOnlyAWordThatIsClose) {
  const std::vector<std::string> words = {"status", "send", "flush_seconds"};
  EXPECT_EQ(NearestOf("stauts", words), "status");
  EXPECT_EQ(NearestOf("flush-seconds", words), "flush_seconds");
  EXPECT_EQ(NearestOf("migrate", words), std::nullopt);
}

TEST(InputTest, HidesSecrets) {
  const std::string secret(64, 'a');
  EXPECT_EQ(WithoutSecrets("found " + secret).find(secret.substr(0, 16)), std::string::npos);
  EXPECT_EQ(WithoutSecrets("http://root:hunter2@etcd:2379").find("hunter2"), std::string::npos);
  EXPECT_EQ(WithoutSecrets("tcp://127.0.0.1:7101"), "tcp://127.0.0.1:7101");
}

TEST(InputTest, EscapesWhatATerminalWouldObey) {
  EXPECT_EQ(EscapeControls("a\x1b[2Jb\n", "\n"), "a\\x1b[2Jb\n");
  EXPECT_EQ(EscapeControls("\xc2\x9b").find('\x9b'), std::string::npos);
  EXPECT_EQ(EscapeControls("\xc3\xa9"), "\xc3\xa9");
}

}  // namespace
}  // namespace homeport::core
