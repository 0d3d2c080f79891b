//! The global allocator: mimalloc, except on macOS, where building it requires Apple's SDK.
//!
//! It is a crate of its own so that it is optimized in builds in which `klamm-cli` is not.

use std::alloc::{GlobalAlloc, Layout};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};

// A request makes about 40 small allocations, and a batch makes one large allocation that lives as
// long as its log. The system allocator spends a tenth of a request's instructions on the former,
// and makes repeated system calls for the latter.
#[cfg(not(target_os = "macos"))]
use mimalloc::MiMalloc as Inner;
#[cfg(target_os = "macos")]
use std::alloc::System as Inner;

#[global_allocator]
static ALLOCATOR: Allocator =
    Allocator { is_limited: AtomicBool::new(false), allocated: AtomicI64::new(0), limit: OnceLock::new() };

/// An allocator with an optional limit. Unlike the limits of the operating systems, it works the
/// same on all of them, and lets the process report why it exits.
struct Allocator {
    is_limited: AtomicBool,
    /// The net number of bytes allocated since the limit was set.
    allocated: AtomicI64,
    limit: OnceLock<Limit>,
}

struct Limit {
    bytes: u64,
    on_exceeded: fn(u64) -> !,
}

impl Allocator {
    /// Records that an allocation changes its size.
    #[inline]
    fn resize(&self, from: usize, to: usize) {
        if self.is_limited.load(Ordering::Relaxed) {
            // The size of an allocation never exceeds `isize::MAX`.
            self.count(to as i64 - from as i64);
        }
    }

    #[cold]
    fn count(&self, change: i64) {
        let allocated = self.allocated.fetch_add(change, Ordering::Relaxed).saturating_add(change);
        if let Some(limit) = self.limit.get()
            && u64::try_from(allocated).is_ok_and(|allocated| allocated > limit.bytes)
            // The handler allocates too.
            && self.is_limited.swap(false, Ordering::Relaxed)
        {
            (limit.on_exceeded)(limit.bytes);
        }
    }
}

// SAFETY: each method passes its arguments on to `Inner` unchanged, and returns its result.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        self.resize(0, layout.size());
        unsafe { Inner.alloc(layout) }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        self.resize(0, layout.size());
        unsafe { Inner.alloc_zeroed(layout) }
    }

    #[inline]
    unsafe fn realloc(&self, pointer: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        self.resize(layout.size(), new_size);
        unsafe { Inner.realloc(pointer, layout, new_size) }
    }

    #[inline]
    unsafe fn dealloc(&self, pointer: *mut u8, layout: Layout) {
        self.resize(layout.size(), 0);
        unsafe { Inner.dealloc(pointer, layout) }
    }
}

/// Calls `on_exceeded` with the limit once the process would hold `bytes` more than it does now.
/// The function must exit the process, and not panic.
pub fn limit_allocations(bytes: u64, on_exceeded: fn(u64) -> !) {
    ALLOCATOR.limit.get_or_init(|| Limit { bytes, on_exceeded });
    ALLOCATOR.is_limited.store(true, Ordering::Relaxed);
}

/// Returns the allocator's unused pages to the operating system. An idle process keeps them.
pub fn release_free_memory() {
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
