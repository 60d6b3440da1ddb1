#include "core/config/unicode_names.h"

#include <dlfcn.h>
#include <fmt/format.h>
#include <unicode/ucasemap.h>
#include <unicode/uchar.h>
#include <unicode/uset.h>
#include <unicode/uspoof.h>
#include <unicode/utf8.h>
#include <unicode/uvernum.h>

#include "core/check.h"

namespace homeport::core {
namespace {

// Two rounds have been enough for every name seen.
constexpr int kRoundsMax = 8;
constexpr UChar32 kAsciiFirst = 0x21;
constexpr UChar32 kAsciiLast = 0x7e;

// ICU's headers add its version to the names of functions: `function` expands to that name first.
#define HOMEPORT_TEXT(name) #name
#define HOMEPORT_NAME_OF(name) HOMEPORT_TEXT(name)
#define HOMEPORT_ICU(member, function) \
  decltype(&function) member =         \
      reinterpret_cast<decltype(&function)>(Find(HOMEPORT_NAME_OF(function)))

class Icu {
 public:
  // Never unloaded.
  static const Icu& Get() {
    static const Icu* const icu = new Icu();
    return *icu;
  }

  const std::string& why_not() const { return why_not_; }
  int32_t Check(std::string_view name, UErrorCode* error) const {
    return check(checker_, name.data(), static_cast<int32_t>(name.size()), nullptr, error);
  }
  std::string Skeleton(std::string_view name) const {
    return Text(name, [&](char* to, int32_t size, UErrorCode* error) {
      return skeleton(checker_, 0, name.data(), static_cast<int32_t>(name.size()), to, size, error);
    });
  }
  std::string Fold(std::string_view name) const {
    return Text(name, [&](char* to, int32_t size, UErrorCode* error) {
      return fold(cases_, to, size, name.data(), static_cast<int32_t>(name.size()), error);
    });
  }
  bool IsLetter(UChar32 character) const { return is_letter(character) != 0; }

 private:
  Icu() {
    if (library_ == nullptr) {
      why_not_ = fmt::format("ICU {} is not installed here", U_ICU_VERSION_SHORT);
      return;
    }
    CHECK(complete_, "ICU has all functions of its headers", U_ICU_VERSION_SHORT);
    UErrorCode error = U_ZERO_ERROR;
    checker_ = open(&error);
    USet* const allowed = thaw(recommended(&error));
    add(allowed, kAsciiFirst, kAsciiLast);
    allow(checker_, allowed, &error);
    close(allowed);
    cases_ = open_cases("", U_FOLD_CASE_DEFAULT, &error);
    if (U_FAILURE(error)) why_not_ = fmt::format("ICU cannot be initialized: error {}", +error);
  }

  void* Find(const char* function) {
    void* const found = library_ != nullptr ? dlsym(library_, function) : nullptr;
    complete_ = complete_ && found != nullptr;
    return found;
  }

  template <typename Call>
  static std::string Text(std::string_view name, const Call& call) {
    std::string text(4 * name.size() + 16, '\0');
    UErrorCode error = U_ZERO_ERROR;
    int32_t size = call(text.data(), static_cast<int32_t>(text.size()), &error);
    if (error == U_BUFFER_OVERFLOW_ERROR) {
      text.resize(static_cast<size_t>(size));
      error = U_ZERO_ERROR;
      size = call(text.data(), size, &error);
    }
    // What is no UTF-8 is compared as it is; nobody gets such a name.
    if (U_FAILURE(error)) return std::string(name);
    text.resize(static_cast<size_t>(size));
    return text;
  }

  void* const library_ = dlopen("libicui18n.so." U_ICU_VERSION_SHORT, RTLD_NOW | RTLD_LOCAL);
  bool complete_ = true;
  HOMEPORT_ICU(open, uspoof_open);
  HOMEPORT_ICU(recommended, uspoof_getRecommendedSet);
  HOMEPORT_ICU(allow, uspoof_setAllowedChars);
  HOMEPORT_ICU(check, uspoof_checkUTF8);
  HOMEPORT_ICU(skeleton, uspoof_getSkeletonUTF8);
  HOMEPORT_ICU(thaw, uset_cloneAsThawed);
  HOMEPORT_ICU(add, uset_addRange);
  HOMEPORT_ICU(close, uset_close);
  HOMEPORT_ICU(open_cases, ucasemap_open);
  HOMEPORT_ICU(fold, ucasemap_utf8FoldCase);
  HOMEPORT_ICU(is_letter, u_isalpha);
  USpoofChecker* checker_ = nullptr;
  UCaseMap* cases_ = nullptr;
  std::string why_not_;
};

}  // namespace

Status LoadUnicodeNames() {
  const std::string& why_not = Icu::Get().why_not();
  return why_not.empty() ? Status() : Status::Unavailable(why_not);
}

Status CheckUnicodeName(std::string_view name) {
  UErrorCode error = U_ZERO_ERROR;
  const int32_t failed = Icu::Get().Check(name, &error);
  CHECK(U_SUCCESS(error), "ICU reads all UTF-8", +error);
  if ((failed & USPOOF_CHAR_LIMIT) != 0) {
    return Status::BadRequest(
        "a name may contain only letters and digits of scripts in modern use");
  }
  if (failed != 0) {
    return Status::BadRequest("a name must not mix scripts or contain hidden characters");
  }
  return {};
}

std::string UnicodeSkeleton(std::string_view name) {
  const Icu& icu = Icu::Get();
  std::string skeleton = icu.Fold(name);
  for (int round = 0; round < kRoundsMax; ++round) {
    std::string next = icu.Fold(icu.Skeleton(skeleton));
    if (next == skeleton) break;
    skeleton = std::move(next);
  }
  return skeleton;
}

bool BeginsWithLetter(std::string_view name) {
  int32_t at = 0;
  UChar32 first = -1;
  if (!name.empty()) U8_NEXT(name.data(), at, static_cast<int32_t>(name.size()), first);
  return first >= 0 && Icu::Get().IsLetter(first);
}

}  // namespace homeport::core
