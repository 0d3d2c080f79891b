//! The global allocator: mimalloc, except on macOS, where building it requires Apple's SDK.

/// A request makes about 40 small allocations, and a batch makes one large allocation that lives as
/// long as its log. The system allocator spends a tenth of a request's instructions on the former,
/// and makes repeated system calls for the latter.
#[cfg(not(target_os = "macos"))]
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Returns the allocator's unused pages to the operating system. An idle process keeps them.
pub(crate) fn release_free_memory() {
    #[cfg(not(target_os = "macos"))]
    {
        // SAFETY: this is the signature in `mimalloc.h`, and any thread may call the function at
        // any time. The `mimalloc` crate links it, but has no wrapper for it.
        unsafe extern "C" {
            safe fn mi_collect(force: bool);
        }
        mi_collect(true);
    }
}
