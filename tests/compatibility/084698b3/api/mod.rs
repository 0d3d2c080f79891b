//! Compile-time checks of the additions to the Rust API, and of calls that rely on type inference.

#![expect(dead_code, reason = "these functions are compiled but never called")]

mod exhaustive;
mod klamm_exports;
mod klamm_process_exports;
mod paths;

/// Stands in for a value of any type.
fn any<T>() -> T {
    unreachable!()
}

/// Stands in for an argument that only implements `Into<T>`.
fn into<T>() -> impl Into<T> {
    any::<T>()
}

/// Requires a type to implement traits.
macro_rules! implements {
    ($type:ty: $($bounds:tt)+) => {{
        fn check<T: $($bounds)+>() {}
        check::<$type>();
    }};
}
use implements;
