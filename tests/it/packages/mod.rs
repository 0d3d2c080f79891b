//! Runs the linters, type checkers and tests of the packages for other languages, with real
//! clients.

mod examples;
mod go;
mod install;
mod java;
mod javascript;
pub(crate) mod python;
mod reports;
