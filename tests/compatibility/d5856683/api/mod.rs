//! Compile-time checks of the Rust API, generated once from the rustdoc JSON of d5856683.
//!
//! Matches and struct patterns are exhaustive wherever a user's can be, so a new variant or field
//! fails to compile here, as does a new `#[non_exhaustive]`.

#![expect(dead_code, reason = "these functions are compiled but never called")]

mod klamm_exports;
mod klamm_indirect;
mod klamm_process_exports;

/// Stands in for a value of any type.
fn any<T>() -> T {
    unreachable!()
}

/// Stands in for an argument that only implements `Into<T>`.
fn into<T>() -> impl Into<T> {
    any::<T>()
}

/// Requires a value to have type `T`.
fn is<T>(_: T) {}

/// Stands in for an owned value of a type that cannot be named.
fn like<T>(_: &T) -> T {
    any()
}

/// Stands in for an element of a collection, `Option` or `Result`.
fn first<I: IntoIterator>(_: I) -> I::Item {
    any()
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
