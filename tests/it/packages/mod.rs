//! Runs the tests of the packages for other languages, with real clients.

mod docs;
mod examples;
mod explore;
mod go;
mod install;
mod java;
mod javascript;
mod python;
pub(crate) mod reports;
