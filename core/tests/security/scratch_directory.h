// ScratchDirectory holds the files of one test, and is removed with it.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>

#include "core/check.h"

namespace homeport::core {

class ScratchDirectory {
 public:
  ScratchDirectory() : path_(testing::TempDir() + "homeport-XXXXXX") {
    CHECK(::mkdtemp(path_.data()) != nullptr, "a test can make a directory", path_);
  }
  ~ScratchDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  ScratchDirectory(const ScratchDirectory&) = delete;
  ScratchDirectory& operator=(const ScratchDirectory&) = delete;

  std::string PathOf(const std::string& name) const { return path_ + '/' + name; }

  // Replaces the file in one step, and returns its path.
  std::string Write(const std::string& name, const std::string& text) const {
    {
      std::ofstream out(PathOf("unfinished"), std::ios::binary);
      out << text;
    }
    std::filesystem::rename(PathOf("unfinished"), PathOf(name));
    return PathOf(name);
  }

 private:
  std::string path_;
};

// Succeeds if `text` contains `part`.
inline testing::AssertionResult Mentions(const std::string& text, const std::string& part) {
  if (text.find(part) != std::string::npos) return testing::AssertionSuccess();
  return testing::AssertionFailure() << '"' << text << "\" does not contain \"" << part << '"';
}

}  // namespace homeport::core
