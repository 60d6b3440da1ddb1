#include "core/messaging/failover/tail_decision.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace homeport::core {
namespace {

constexpr uint32_t kFailover = 2;

Stamp TailVersion(uint64_t version) {
  return {{kFailover - 1, 0}, Version(version)};
}

// The row under test has version 5. The letters below describe the other facts.
//
// The current row: '-' does not exist, 'o' is an older version of the dead region, 't' was written
// from an earlier row of this failover's tails, 'w' was written after the failover, and 'm' was
// written by a home that the owner had moved to before it.
const Stamp kFromTail = {{kFailover, 0}, Version(7)};
const std::map<char, Stamp> kLastChanges = {{'-', Stamp()},
                                            {'o', TailVersion(3)},
                                            {'t', kFromTail},
                                            {'w', {{kFailover, 0}, Version(8)}},
                                            {'m', {{kFailover - 1, 1}, Version(1)}}};
// The note and the conflict: '-' is none, and '<', '=' and '>' compare their version with 5.
const std::map<char, std::optional<Stamp>> kVersions = {
    {'-', std::nullopt}, {'<', TailVersion(4)}, {'=', TailVersion(5)}, {'>', TailVersion(6)}};

TailDecision Decide(char row, char note, char conflict, bool is_equal) {
  TailRowFacts facts;
  facts.takeover = kFailover;
  facts.stamp = TailVersion(5);
  facts.last_change = kLastChanges.at(row);
  facts.is_equal = is_equal;
  if (const auto stamp = kVersions.at(note)) facts.note = TakenNote{kFailover, *stamp, kFromTail};
  facts.conflict = kVersions.at(conflict);
  return DecideTailRow(facts);
}

// '.' skips. 'A' applies and 'C' is a conflict. 'D' applies and drops the conflict, and 'R' does
// the same for a repeated version, whose conflict is not listed again if it is refused again.
char LetterOf(const TailDecision& decision) {
  if (decision.action == TailAction::kSkip) return '.';
  if (decision.action == TailAction::kConflict) return decision.lists_conflict ? 'C' : '?';
  if (!decision.drops_conflict) return decision.lists_conflict ? 'A' : '?';
  return decision.lists_conflict ? 'D' : 'R';
}

TEST(TailDecisionTest, FollowsTheTableForEveryCombinationOfFacts) {
  // Each group of four is one state of the note, and its letters are the states of the conflict.
  //                                           note:  -    <    =    >
  const std::map<char, std::string> expected = {{'-', "AAA. ADD. .RR. ...."},
                                                {'o', "AAA. ADD. .RR. ...."},
                                                {'t', "CCC. ADD. .RR. ...."},
                                                {'w', "CCC. CCC. .... ...."},
                                                {'m', "CCC. CCC. .... ...."}};
  for (const auto& [row, letters] : expected) {
    std::string found;
    for (const char note : std::string_view("-<=>")) {
      if (!found.empty()) found += ' ';
      for (const char conflict : std::string_view("-<=>")) {
        TailDecision decision = Decide(row, note, conflict, false);
        found += LetterOf(decision);
        // An equal value is accepted wherever a different one is not skipped.
        if (decision.action != TailAction::kSkip) decision.action = TailAction::kAccept;
        EXPECT_EQ(Decide(row, note, conflict, true), decision) << row << note << conflict;
      }
    }
    EXPECT_EQ(found, letters) << "current row: " << row;
  }
}

TEST(TailDecisionTest, KeepsTheNotesOfTwoFailoversWhoseTailsAlternate) {
  const TakenNote first = {1, TailVersion(9), Stamp()};
  const TakenNote second = {2, TailVersion(2), kFromTail};
  const TakenNote second_again = {2, TailVersion(3), Stamp()};
  Taken taken{first};
  taken.Add(second);
  taken.Add(second_again);
  const Taken stored = DecodeTaken(EncodeTaken(taken)).value_or(Taken{});
  EXPECT_EQ(stored.Of(1), first);
  EXPECT_EQ(stored.Of(2), second_again);
  EXPECT_EQ(stored.Of(3), std::nullopt);
  EXPECT_EQ(stored.others.size(), 1u);
}

}  // namespace
}  // namespace homeport::core
