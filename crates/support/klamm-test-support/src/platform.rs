//! The C runtime's functions for the end of the process, which every supported platform has.

use std::ffi::c_int;

// SAFETY: These are the C runtime's signatures, and both functions accept any argument.
unsafe extern "C" {
    /// Calls `handler` when `main` returns. Returns 0 on success.
    pub(crate) safe fn atexit(handler: extern "C" fn()) -> c_int;

    /// Ends the process immediately. Unlike `exit`, a handler of [`atexit`] may call it.
    pub(crate) safe fn _exit(code: c_int) -> !;
}
