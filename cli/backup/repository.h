// BackupRepository is a directory of backups of one cluster:
//
//   objects/CHECKSUM     a file of a row store, which several backups may share
//   backups/ID.json      a manifest
//   streams/ID/*.seg     the entries that follow that backup (stream_archive.h)
//
// A file appears under its name only when it is complete and durable, and never changes.
#pragma once

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "cli/backup/manifest.h"

namespace homeport::cli {

class BackupRepository {
 public:
  // Excludes other writers until it is destroyed. It leaves no file.
  class Lock {
   public:
    explicit Lock(int fd) : fd_(fd) {}
    ~Lock();
    Lock(const Lock&) = delete;
    Lock& operator=(const Lock&) = delete;

   private:
    const int fd_;
  };

  explicit BackupRepository(const std::string& dir) : dir_(AbsolutePath(dir)) {}
  const std::string& dir() const { return dir_; }
  std::string StreamsOf(const std::string& id) const { return dir_ + "/streams/" + id; }

  // Creates the directory if it is missing. Returns kUnavailable if another command is writing.
  Result<std::unique_ptr<Lock>> LockForWriting() const;

  // Returns the ids, oldest first, or kBadRequest if there is no backup.
  Result<std::vector<std::string>> Ids() const;
  bool Has(const std::string& id) const;
  Result<Manifest> Read(const std::string& id) const;
  // REQUIRES: the lock, and all of its objects have been added.
  Status Commit(const Manifest& manifest) const;

  // Stores the bytes that `next` returns until it returns none, and returns their checksum.
  // REQUIRES: the lock.
  Result<std::string> AddObject(const std::function<Result<std::string>()>& next) const;
  // Reads the whole object, and returns kCorrupt if it is missing or has other bytes. If `copy_to`
  // is given, it also writes the object durably to that new file.
  Status CheckObject(const BackupFile& file, const std::string& copy_to = "") const;
  // Checks several objects side by side. If `copy_into` is given, it also writes each into that
  // directory, under its file's name.
  Status CheckObjects(const std::vector<BackupFile>& files,
                      const std::string& copy_into = "") const;

  // Deletes these backups, and then every file that no other backup needs. Returns the bytes freed.
  // It deletes nothing if the manifest of a remaining backup cannot be read. REQUIRES: the lock.
  Result<uint64_t> Remove(const std::set<std::string>& ids) const;

 private:
  std::string ManifestOf(const std::string& id) const { return dir_ + "/backups/" + id + ".json"; }

  const std::string dir_;
};

}  // namespace homeport::cli
