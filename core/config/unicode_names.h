// Names in all the world's letters: which ones are sound, and which look alike.
//
// By ICU, which is large, and which few clusters need: it is loaded once a configuration asks for
// it. All but LoadUnicodeNames REQUIRE that it answered Ok before. Any thread.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "core/status.h"

namespace homeport::core {

// kUnavailable: ICU is not installed here.
Status LoadUnicodeNames();

// kBadRequest, with what is wrong: characters that Unicode does not recommend for names, or scripts
// mixed as only a forger would (UTS 39, "highly restrictive"). ASCII is not looked at. REQUIRES:
// IsUtf8() (text.h).
Status CheckUnicodeName(std::string_view name);

// The same for all names that look alike, whatever their case: the skeleton of UTS 39, folded.
// Of a skeleton it is that skeleton. Another version of ICU may know of other look-alikes.
std::string UnicodeSkeleton(std::string_view name);

// Of any accepted name's skeleton, which may be longer than the name: a Hangul syllable is three
// letters in it.
inline constexpr size_t kSkeletonBytesMax = 255;

// Whether UTF-8 begins with a letter of some script. False for "".
bool BeginsWithLetter(std::string_view name);

}  // namespace homeport::core
