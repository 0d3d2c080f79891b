//! Tests through the crate's public API: source text in, reports and diagnostics out.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails the test")]

mod broker_keys;
mod cost;
mod course;
mod diagnostics;
mod docs;
mod experiments;
mod explanations;
mod fates;
mod files;
mod free_play;
mod incidents;
mod kdl_parser;
mod lost_records;
mod properties;
mod recipes;
mod record_changes;
mod reference;
mod repeat;
mod reports;
mod setups;
mod stalls;
mod step_fields;
mod steps;
mod summary;
mod symptoms;
mod timeouts;
mod topology;
mod unchecked;
mod users;

/// Writes a file atomically, so that a concurrent test reads either the old or the new version.
#[expect(
    clippy::disallowed_methods,
    reason = "the tests check files in the repository, and rewrite them on request"
)]
fn replace(path: &std::path::Path, text: &str) {
    let temporary = path.with_extension(format!("{}.new", std::process::id()));
    std::fs::write(&temporary, text).unwrap();
    std::fs::rename(&temporary, path).unwrap();
}
