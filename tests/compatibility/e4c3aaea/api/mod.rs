//! Compile-time checks of the additions to the Rust API.
//!
//! Matches are exhaustive wherever a user's can be, so a new variant fails to compile here, as does
//! a new `#[non_exhaustive]`.

#![expect(dead_code, reason = "these functions are compiled but never called")]

mod klamm_exports;
mod klamm_process_exports;

/// Stands in for a value of any type.
fn any<T>() -> T {
    unreachable!()
}

/// Stands in for an argument that only implements `Into<T>`.
fn into<T>() -> impl Into<T> {
    any::<T>()
}

/// Stands in for a field of an enum variant.
macro_rules! payload {
    ($($variant:ident)::+, $field:tt) => {
        match any() {
            $($variant)::+ { $field: value, .. } => value,
            _ => any(),
        }
    };
}
use payload;

/// Requires a type to implement traits.
macro_rules! implements {
    ($type:ty: $($bounds:tt)+) => {
        fn check<T: $($bounds)+>() {}
        check::<$type>();
    };
}
use implements;
