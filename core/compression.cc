#include "core/compression.h"

#include <fmt/format.h>
#include <zstd.h>

#include <memory>

#include "core/check.h"

namespace homeport::core {
namespace {

// Fast both: it runs on the busiest threads, between a disk and the wide-area network.
void SetEffort(ZSTD_CCtx* context, Effort effort) {
  // The level's own table has 32 KiB or more. One that fits the processor's first cache is faster,
  // and what repeats in an entry is near.
  constexpr int kSmallTableBits = 11;
  const bool is_least = effort == Effort::kLeast;
  ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, is_least ? -1 : 1);
  ZSTD_CCtx_setParameter(context, ZSTD_c_hashLog, is_least ? kSmallTableBits : 0);  // 0: by level
}

struct Free {
  void operator()(ZSTD_CCtx* context) const { ZSTD_freeCCtx(context); }
  void operator()(ZSTD_DCtx* context) const { ZSTD_freeDCtx(context); }
};

}  // namespace

std::string Compress(std::string_view bytes, Effort effort) {
  // A context costs more to make than a small body to compress.
  static thread_local std::unique_ptr<ZSTD_CCtx, Free> context(ZSTD_createCCtx());
  std::string out(ZSTD_compressBound(bytes.size()), '\0');
  SetEffort(context.get(), effort);
  const size_t size =
      ZSTD_compress2(context.get(), out.data(), out.size(), bytes.data(), bytes.size());
  CHECK(!ZSTD_isError(size), "zstd compresses anything into its own bound",
        ZSTD_getErrorName(size));
  out.resize(size);
  return out;
}

bool LooksCompressed(std::string_view bytes) {
  return bytes.starts_with("\x28\xb5\x2f\xfd");
}

Result<std::string> Decompress(std::string_view compressed, uint64_t size) {
  static thread_local std::unique_ptr<ZSTD_DCtx, Free> context(ZSTD_createDCtx());
  // Asked before the memory is taken.
  const unsigned long long content = ZSTD_getFrameContentSize(compressed.data(), compressed.size());
  if (content != size) return Status::BadRequest("compressed body does not have the declared size");
  std::string out(size, '\0');
  const size_t got = ZSTD_decompressDCtx(context.get(), out.data(), out.size(), compressed.data(),
                                         compressed.size());
  if (ZSTD_isError(got) || got != size) {
    return Status::BadRequest(fmt::format(
        "compressed body: {}", ZSTD_isError(got) ? ZSTD_getErrorName(got) : "too short"));
  }
  return out;
}

}  // namespace homeport::core
