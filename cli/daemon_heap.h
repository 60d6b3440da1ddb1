// The heap of homeportd.
#pragma once

namespace homeport::cli {

// Asks the kernel for transparent huge pages once the heap is large, because lookups in the caches
// of many users otherwise miss the TLB. It does nothing under a sanitizer, or if the kernel
// declines.
void UseHugePages();

}  // namespace homeport::cli
