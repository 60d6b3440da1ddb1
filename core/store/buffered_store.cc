#include "core/store/buffered_store.h"

#include <algorithm>
#include <utility>

namespace homeport::core {
namespace {

// These limits are for each of a cache's two generations.
constexpr size_t kAbsentRowsMax = 6'000;
constexpr size_t kRunsMax = 50'000;
constexpr size_t kSmallCacheBytesMax = 4 << 20;

std::optional<std::string> Copy(const std::optional<std::string_view>& value) {
  return value.has_value() ? std::optional<std::string>(*value) : std::nullopt;
}

}  // namespace

struct BufferedStore::Below : StoreView {
  explicit Below(const BufferedStore* store) : self(*store) {}
  std::optional<std::string> Get(std::string_view key) const override {
    return self.store_->Get(key);
  }
  void Scan(std::string_view first, std::string_view end,
            const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    const std::string_view owner = self.options_.scanned_again_of(first);
    if (owner.empty() || end.empty()) return self.store_->Scan(first, end, visit);
    self.scanned_.Scan(*self.store_, owner, first, end, visit);
  }
  std::optional<std::pair<std::string, std::string>> Last(std::string_view first,
                                                          std::string_view end) const override {
    return self.store_->Last(first, end);
  }
  const BufferedStore& self;
};

struct BufferedStore::Written : StoreView {
  explicit Written(const BufferedStore* store) : self(*store) {}
  std::optional<std::string> Get(std::string_view key) const override {
    const auto* changed = self.writing_->Find(HashedKey(key));
    return changed != nullptr ? Copy(*changed) : self.store_->Get(key);
  }
  void Scan(std::string_view first, std::string_view end,
            const std::function<bool(std::string_view, std::string_view)>& visit) const override {
    self.writing_->Scan(Below(&self), first, end, visit);
  }
  std::optional<std::pair<std::string, std::string>> Last(std::string_view first,
                                                          std::string_view end) const override {
    return self.writing_->Last(*self.store_, first, end);
  }
  const BufferedStore& self;
};

BufferedStore::BufferedStore(Store* store, BufferedStoreOptions options)
    : options_(options),
      store_(store),
      // The batch that fills it may be a large one.
      waiting_(std::make_unique<StoreLayer>(options.bytes_max + options.bytes_max / 4)),
      writing_(std::make_unique<StoreLayer>(options.bytes_max + options.bytes_max / 4)),
      read_(options.rows_read_max, options.rows_read_bytes_max),
      absent_(kAbsentRowsMax, kSmallCacheBytesMax),
      ends_(std::min(options.rows_read_max, kRunsMax), kSmallCacheBytesMax),
      scanned_(options.scanned_bytes_max) {}

BufferedStore::~BufferedStore() {
  if (under_way_) static_cast<void>(options_.background->Wait());
}

// ---- reads

std::optional<std::string> BufferedStore::LookUp(const HashedKey& key) const {
  const std::optional<std::string_view>* changed = waiting_->Find(key);
  if (changed == nullptr) changed = writing_->Find(key);
  return changed != nullptr ? Copy(*changed) : store_->Get(key.key);
}

std::optional<std::string> BufferedStore::Get(std::string_view key) const {
  const std::string_view run = options_.run_of(key);
  if (!run.empty() && ends_.IsBeyond(*this, run, key)) return std::nullopt;
  const HashedKey hashed(key);
  if (!options_.is_read_again(key)) return LookUp(hashed);
  const bool is_mostly_absent = options_.is_mostly_absent(key);
  if (is_mostly_absent && absent_.Find(hashed) != nullptr) return std::nullopt;
  if (const RowCache::Row* known = read_.Find(hashed)) return Copy(known->value());
  std::optional<std::string> value = LookUp(hashed);
  if (!value.has_value()) {
    (is_mostly_absent ? absent_ : read_).Add(hashed, value);
  } else if (value->size() <= options_.read_bytes_max) {
    read_.Add(hashed, value);
  }
  return value;
}

void BufferedStore::Scan(
    std::string_view first, std::string_view end,
    const std::function<bool(std::string_view, std::string_view)>& visit) const {
  waiting_->Scan(Written(this), first, end, visit);
}

std::optional<std::pair<std::string, std::string>> BufferedStore::Last(std::string_view first,
                                                                       std::string_view end) const {
  return waiting_->Last(Written(this), first, end);
}

// ---- writes

Status BufferedStore::Write(const WriteBatch& batch) {
  if (waiting_->bytes() >= options_.bytes_max) {
    RETURN_IF_ERROR(Settle());
    Hand();
  }
  for (const WriteBatch::Op op : batch) {
    const HashedKey key(op.key);
    if (options_.is_read_again(op.key)) UpdateRead(key, op.value);
    const std::string_view run = options_.run_of(op.key);
    if (!run.empty()) ends_.Put(run, op.key);
    waiting_->Add(key, op.value, op.value.has_value() && options_.is_put_once(op.key));
  }
  return {};
}

void BufferedStore::UpdateRead(const HashedKey& key, std::optional<std::string_view> value) {
  if (options_.is_mostly_absent(key.key)) absent_.Erase(key);
  if (value.has_value() && value->size() > options_.read_bytes_max) {
    read_.Erase(key);
  } else {
    read_.Update(key, value);
  }
}

// REQUIRES: Settle() was Ok.
void BufferedStore::Hand() {
  std::swap(waiting_, writing_);
  if (options_.background == nullptr) return;
  under_way_ = true;
  options_.background->Start([this] { return WriteBelow(); });
}

// Ok: nothing is on the way any more.
Status BufferedStore::Settle() {
  const bool is_written = std::exchange(under_way_, false) && options_.background->Wait().ok();
  if (!is_written && !writing_->empty()) RETURN_IF_ERROR(WriteBelow());
  writing_->Clear();
  scanned_.Clear();
  return {};
}

Status BufferedStore::WriteBelow() const {
  return options_.write_layer ? options_.write_layer(*writing_)
                              : store_->Write(writing_->ToBatch());
}

Status BufferedStore::Drain() {
  RETURN_IF_ERROR(Settle());
  Hand();
  return Settle();
}

Status BufferedStore::Flush() {
  RETURN_IF_ERROR(Drain());
  return store_->Flush();
}

}  // namespace homeport::core
