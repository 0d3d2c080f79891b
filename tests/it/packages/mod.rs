//! Runs the tests of the packages for other languages, with real clients.

mod advice;
mod docs;
mod examples;
mod explore;
mod generated_services;
mod go;
mod install;
mod java;
mod javascript;
mod python;
pub(crate) mod reports;
