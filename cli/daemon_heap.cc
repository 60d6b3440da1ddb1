#include "cli/daemon_heap.h"

#include <gperftools/malloc_extension.h>
#include <sys/mman.h>

#include <algorithm>

namespace homeport::cli {

#ifdef HOMEPORT_HAS_TCMALLOC

namespace {

// tcmalloc calls it under a lock.
class HugePageAllocator final : public SysAllocator {
 public:
  explicit HugePageAllocator(SysAllocator* system) : system_(system) {}

  void* Alloc(size_t size, size_t* actual_size, size_t alignment) override {
    heap_bytes_ += size;
    if (heap_bytes_ < kSmallHeapBytes || actual_size == nullptr)
      return system_->Alloc(size, actual_size, alignment);
    // The system's allocator rounds the size up to the alignment.
    void* const memory = system_->Alloc(size, actual_size, std::max(alignment, kHugePageBytes));
    if (memory != nullptr) ::madvise(memory, *actual_size, MADV_HUGEPAGE);
    return memory;
  }

 private:
  static constexpr size_t kHugePageBytes = 2 << 20;
  static constexpr size_t kSmallHeapBytes = 64 << 20;

  SysAllocator* const system_;
  size_t heap_bytes_ = 0;
};

}  // namespace

void UseHugePages() {
  MallocExtension* const heap = MallocExtension::instance();
  static auto* const allocator = new HugePageAllocator(heap->GetSystemAllocator());
  heap->SetSystemAllocator(allocator);
}

#else

void UseHugePages() {}

#endif

}  // namespace homeport::cli
