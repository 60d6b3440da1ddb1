#include "cli/backup/repository.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include <xxhash.h>

#include <cstdio>
#include <cstring>
#include <filesystem>

#include <atomic>
#include <future>
#include "core/io/directories.h"
#include "core/io/files.h"

namespace homeport::cli {
namespace {

namespace fs = std::filesystem;

constexpr size_t kCopyBlockBytes = 256 << 10;
constexpr size_t kWriteBackBytes = 2 << 20;
constexpr size_t kFilesAtOnce = 4;
constexpr uint64_t kManifestBytesMax = 256 << 20;
constexpr std::string_view kManifestSuffix = ".json";

Status FileError(const char* what, const std::string& path) {
  return Status::Io(fmt::format("cannot {} {}: {}", what, path, std::strerror(errno)));
}

struct FileCloser {
  void operator()(std::FILE* file) const { (void)std::fclose(file); }
};
using File = std::unique_ptr<std::FILE, FileCloser>;

// Hashes the bytes that pass through it, and writes them to a file if it is given a path.
class HashingSink {
 public:
  explicit HashingSink(std::string path) : path_(std::move(path)) {
    XXH3_128bits_reset(state_.get());
    if (path_.empty()) return;
    const int fd =
        ::open(path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, S_IRUSR | S_IWUSR);
    file_.reset(fd >= 0 ? ::fdopen(fd, "w") : nullptr);
    if (file_ == nullptr) failure_ = FileError("write", path_);
  }

  Status Add(std::string_view bytes) {
    XXH3_128bits_update(state_.get(), bytes.data(), bytes.size());
    if (file_ != nullptr &&
        std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) < bytes.size()) {
      failure_ = FileError("write", path_);
    }
    unwritten_ += bytes.size();
    if (file_ != nullptr && unwritten_ >= kWriteBackBytes) {
      // The disk then works while the next bytes are hashed. Finish reports any error.
      ::sync_file_range(fileno(file_.get()), 0, 0, SYNC_FILE_RANGE_WRITE);
      unwritten_ = 0;
    }
    return failure_;
  }

  Result<std::string> Finish() {
    RETURN_IF_ERROR(failure_);
    if (file_ != nullptr && (std::fflush(file_.get()) != 0 || ::fsync(fileno(file_.get())) != 0)) {
      return FileError("write", path_);
    }
    const XXH128_hash_t hash = XXH3_128bits_digest(state_.get());
    return fmt::format("{:016x}{:016x}", hash.high64, hash.low64);
  }

 private:
  const std::string path_;
  const std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> state_{XXH3_createState(),
                                                                        XXH3_freeState};
  File file_;
  size_t unwritten_ = 0;
  Status failure_;
};

uint64_t BytesBelow(const fs::path& path) {
  std::error_code ignored;
  if (fs::is_regular_file(path, ignored)) return fs::file_size(path, ignored);
  uint64_t bytes = 0;
  for (const auto& entry : fs::directory_iterator(path, ignored)) {
    if (entry.is_regular_file(ignored)) bytes += entry.file_size(ignored);
  }
  return bytes;
}

}  // namespace

BackupRepository::Lock::~Lock() {
  ::close(fd_);
}

Result<std::unique_ptr<BackupRepository::Lock>> BackupRepository::LockForWriting() const {
  if (!core::Exists(dir_ + "/objects") && !core::Exists(dir_ + "/backups")) {
    // `prune` deletes what it does not know, so it must never share a directory.
    ASSIGN_OR_RETURN(const auto other, core::FindAnyFile(dir_));
    if (other) {
      return Status::BadRequest(fmt::format(
          "{} is not empty and holds no backups (it has {}); name a directory of its own", dir_,
          Printable(*other)));
    }
  }
  for (const char* part : {"/objects", "/backups"}) {
    RETURN_IF_ERROR(core::MakeDirectories(dir_ + part));
  }
  const int fd = ::open(dir_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return FileError("open", dir_);
  auto lock = std::make_unique<Lock>(fd);
  if (::flock(fd, LOCK_EX | LOCK_NB) == 0) return lock;
  if (errno != EWOULDBLOCK) return FileError("lock", dir_);
  return Status::Unavailable(fmt::format("another command is writing to {}", dir_));
}

Result<std::vector<std::string>> BackupRepository::Ids() const {
  std::vector<std::string> ids;
  if (core::Exists(dir_ + "/backups")) {
    ASSIGN_OR_RETURN(const auto names, core::ListDirectory(dir_ + "/backups"));
    for (const std::string& name : names) {
      if (name.starts_with('.') || !name.ends_with(kManifestSuffix)) continue;
      ids.push_back(name.substr(0, name.size() - kManifestSuffix.size()));
    }
  }
  if (!ids.empty()) return ids;
  return Status::BadRequest(
      fmt::format("{} has no complete backup; `homeport backup create --to DIR` makes one", dir_));
}

bool BackupRepository::Has(const std::string& id) const {
  return id.find('/') == std::string::npos && core::Exists(ManifestOf(id));
}

Result<Manifest> BackupRepository::Read(const std::string& id) const {
  if (!Has(id)) {
    return Status::BadRequest(fmt::format(
        "{} has no backup {}; `homeport backup list` shows the ids", dir_, Printable(id)));
  }
  if (BytesBelow(ManifestOf(id)) > kManifestBytesMax) {
    return Status::Corrupt(ManifestOf(id) + " is larger than any manifest");
  }
  ASSIGN_OR_RETURN(const std::string text, core::ReadFile(ManifestOf(id)));
  ASSIGN_OR_RETURN(Manifest manifest, DecodeManifest(text, ManifestOf(id)));
  if (manifest.id == id) return manifest;
  return Status::Corrupt(fmt::format("{} is a renamed copy of {}", ManifestOf(id), manifest.id));
}

Status BackupRepository::Commit(const Manifest& manifest) const {
  RETURN_IF_ERROR(core::SyncDirectory(dir_ + "/objects"));
  return core::WriteFileAtomically(ManifestOf(manifest.id), EncodeManifest(manifest),
                                   core::Readers::kOwner);
}

Result<std::string> BackupRepository::AddObject(
    const std::function<Result<std::string>()>& next) const {
  const std::string partial = dir_ + "/objects/partial.tmp";
  const auto add = [&]() -> Result<std::string> {
    HashingSink sink(partial);
    uint64_t size = 0;
    while (true) {
      ASSIGN_OR_RETURN(const std::string bytes, next());
      if (bytes.empty()) break;
      size += bytes.size();
      RETURN_IF_ERROR(sink.Add(bytes));
    }
    ASSIGN_OR_RETURN(std::string checksum, sink.Finish());
    // An object that is there already is replaced only if it is damaged.
    const std::string object = dir_ + "/objects/" + checksum;
    if (CheckObject({{"", size}, checksum}).ok()) return checksum;
    if (std::rename(partial.c_str(), object.c_str()) != 0) return FileError("write", object);
    return checksum;
  };
  Result<std::string> added = add();
  ::unlink(partial.c_str());
  return added;
}

Status BackupRepository::CheckObject(const BackupFile& file, const std::string& copy_to) const {
  const std::string path = dir_ + "/objects/" + file.checksum;
  const File in(std::fopen(path.c_str(), "re"));
  if (in == nullptr) {
    return errno == ENOENT ? Status::Corrupt(path + " is missing") : FileError("read", path);
  }
  if (const uint64_t size = BytesBelow(path); size != file.file.size) {
    return Status::Corrupt(
        fmt::format("{} is damaged: it has {} bytes instead of {}", path, size, file.file.size));
  }
  HashingSink sink(copy_to);
  std::string block(kCopyBlockBytes, '\0');
  for (size_t read = 0; (read = std::fread(block.data(), 1, block.size(), in.get())) > 0;) {
    RETURN_IF_ERROR(sink.Add({block.data(), read}));
  }
  if (std::ferror(in.get()) != 0) return FileError("read", path);
  ASSIGN_OR_RETURN(const std::string checksum, sink.Finish());
  if (checksum == file.checksum) return {};
  return Status::Corrupt(path + " is damaged: its checksum does not match");
}

Status BackupRepository::CheckObjects(const std::vector<BackupFile>& files,
                                      const std::string& copy_into) const {
  std::atomic<size_t> next = 0;
  const auto work = [&] {
    Status checked;
    for (size_t i = 0; checked.ok() && (i = next++) < files.size();) {
      checked =
          CheckObject(files[i], copy_into.empty() ? "" : copy_into + '/' + files[i].file.name);
    }
    if (!checked.ok()) next = files.size();
    return checked;
  };
  std::array<std::future<Status>, kFilesAtOnce> workers;
  for (auto& worker : workers) worker = std::async(std::launch::async, work);
  for (auto& worker : workers) RETURN_IF_ERROR(worker.get());
  return {};
}

Result<uint64_t> BackupRepository::Remove(const std::set<std::string>& ids) const {
  ASSIGN_OR_RETURN(const std::vector<std::string> all, Ids());
  std::set<fs::path> needed;
  for (const std::string& id : all) {
    if (ids.contains(id)) continue;
    ASSIGN_OR_RETURN(const Manifest manifest, Read(id));
    needed.insert({ManifestOf(id), StreamsOf(id)});
    for (const BackupFile& file : manifest.files) needed.insert(dir_ + "/objects/" + file.checksum);
  }
  uint64_t freed = 0;
  // The manifests go first, so that an interruption leaves no backup with files missing.
  for (const char* part : {"/backups", "/streams", "/objects"}) {
    if (!core::Exists(dir_ + part)) continue;
    ASSIGN_OR_RETURN(const auto names, core::ListContents(dir_ + part));
    for (const std::string& name : names) {
      const fs::path path = fs::path(dir_ + part) / name;
      if (needed.contains(path)) continue;
      freed += BytesBelow(path);
      std::error_code error;
      fs::remove_all(path, error);
      if (error)
        return Status::Io(fmt::format("cannot remove {}: {}", path.string(), error.message()));
    }
    RETURN_IF_ERROR(core::SyncDirectory(dir_ + part));
  }
  return freed;
}

}  // namespace homeport::cli
