#include "core/config/name_rules.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "core/config/unicode_names.h"
#include "core/messaging/model/keys.h"

namespace homeport::core {
namespace {

Code CodeOf(std::string_view name, const NameRules& rules = {}) {
  return CheckHandle(name, rules).status().code();
}

TEST(NameRulesTest, ANameBeginsWithALetter) {
  EXPECT_EQ(CodeOf("harbour"), Code::kOk);
  EXPECT_EQ(CodeOf("Ann_2-b"), Code::kOk);
  for (const char* name : {"2harbour", "_harbour", "-harbour"}) {
    EXPECT_EQ(CodeOf(name), Code::kBadRequest) << name;
  }
}

TEST(NameRulesTest, ANameHasFrom6To20Characters) {
  EXPECT_EQ(CodeOf("abcde"), Code::kBadRequest);
  EXPECT_EQ(CodeOf("abcdef"), Code::kOk);
  EXPECT_EQ(CodeOf(std::string(20, 'a')), Code::kOk);
  EXPECT_EQ(CodeOf(std::string(21, 'a')), Code::kTooLarge);
}

TEST(NameRulesTest, AnythingButAsciiIsRefused) {
  // A Cyrillic a looks like the Latin one.
  for (const char* name : {"h\xd0\xb0rbour", "har bour", "har\nbour", "har.bour",
                           "har\x7f"
                           "bour"}) {
    EXPECT_EQ(CodeOf(name), Code::kBadRequest) << name;
  }
}

NameRules OfAllScripts() {
  EXPECT_TRUE(LoadUnicodeNames().ok()) << LoadUnicodeNames();
  NameRules rules;
  rules.length_min = 2;
  rules.unicode = true;
  return rules;
}

TEST(NameRulesTest, NamesMayBeOfAnyScript) {
  const NameRules rules = OfAllScripts();
  for (const char* name : {"Zoé", "Ирина", "小明", "さくら", "अनिता", "王-2", "harbour"}) {
    EXPECT_EQ(CodeOf(name, rules), Code::kOk) << name;
  }
  EXPECT_EQ(CodeOf("é", rules), Code::kBadRequest) << "one character, two bytes";
  std::string twenty;
  for (int i = 0; i < 20; ++i) twenty += "明";
  EXPECT_EQ(CodeOf(twenty, rules), Code::kOk);
  EXPECT_EQ(CodeOf(twenty + "明", rules), Code::kTooLarge);
}

TEST(NameRulesTest, ForgersAndWhatIsNoLetterAreRefused) {
  const NameRules rules = OfAllScripts();
  const std::vector<std::pair<const char*, std::string>> bad = {
      {"a Cyrillic a among Latin letters", "h\xd0\xb0rbour"},
      {"a mark that is not among the allowed ones", "小.明"},
      {"a zero-width space",
       "har\xe2\x80\x8b"
       "bour"},
      {"a smile", "😀😀"},
      {"no UTF-8",
       "har\xff"
       "bour"},
      {"half a character", "har\xd0"},
      {"a digit first", "٣小明"},
  };
  for (const auto& [what, name] : bad) EXPECT_EQ(CodeOf(name, rules), Code::kBadRequest) << what;
}

TEST(NameRulesTest, WhateverIsAcceptedHasAKey) {
  const NameRules rules = OfAllScripts();
  int accepted = 0;
  for (const char* letter : {"한", "글", "m", "明", "ﬃ", "Ж", "ß"}) {
    std::string name;
    for (int length = 1; length <= 20; ++length) {
      name += letter;
      const auto folded = CheckHandle(name, rules);
      if (!folded.ok()) continue;
      ++accepted;
      EXPECT_TRUE(ReplicatedTableOf(HandleKey(ShardId(0), Uin(1), *folded)).has_value()) << name;
    }
  }
  EXPECT_GT(accepted, 80);
}

TEST(NameRulesTest, NamesThatLookAlikeAreOne) {
  const NameRules rules = OfAllScripts();
  const auto same = [&](const char* a, const char* b) {
    return FoldName(a, rules) == FoldName(b, rules);
  };
  EXPECT_TRUE(same("рауса", "payca")) << "Cyrillic and Latin";
  EXPECT_TRUE(same("alice1", "AliceL"));
  EXPECT_TRUE(same("ZOÉ", "zoe\xcc\x81")) << "composed, and not";
  EXPECT_FALSE(same("zoé", "zoe"));
  EXPECT_FALSE(same("小明", "小红"));
  // What is kept is folded, and looked up again by what it was folded to.
  for (const char* name : {"Modem0", "ИРИНА", "Straße", "ﬃ", "Ⅷ", "ΐ", "小明", "I1l|"}) {
    const std::string folded = FoldName(name, rules);
    EXPECT_EQ(FoldName(folded, rules), folded) << name;
  }
}

TEST(NameRulesTest, NamesAreComparedWithoutCase) {
  EXPECT_EQ(*CheckHandle("HarBour_9", {}), "harbour_9");
  NameRules rules;
  rules.reserved = {"Postmaster"};
  EXPECT_EQ(CodeOf("postMASTER", rules), Code::kRefused);
  EXPECT_EQ(CodeOf("postmasters", rules), Code::kOk);
}

TEST(NameRulesTest, RulesMayAllowTheNicksOfIrc) {
  NameRules irc;
  irc.length_min = 1;
  irc.marks = "[]\\`_^{|}-";
  irc.letter_first = false;
  for (const char* nick : {"[away]", "_x", "^_^", "a", "`o`", "Zoé"}) {
    const bool is_ascii = std::string_view(nick).find('\xc3') == std::string_view::npos;
    EXPECT_EQ(CodeOf(nick, irc), is_ascii ? Code::kOk : Code::kBadRequest) << nick;
  }
}

}  // namespace
}  // namespace homeport::core
