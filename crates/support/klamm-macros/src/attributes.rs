//! Places the attributes of other crates where they have their usual effect.
//!
//! A macro cannot resolve a path, so it recognizes them by their names.

use quote::ToTokens as _;
use syn::{Attribute, Error, ItemFn, Result};

/// The attributes of serial_test.
const LOCKS: [&str; 4] = ["serial", "parallel", "file_serial", "file_parallel"];

/// The attributes below `#[klamm::test]`.
#[derive(Default)]
pub(crate) struct Attributes {
    /// Those of the function that the harness calls.
    pub(crate) test: Vec<Attribute>,
    /// Those that take a lock before the cluster starts.
    pub(crate) locks: Vec<Attribute>,
    /// Those of the test's body, which runs on another thread.
    pub(crate) body: Vec<Attribute>,
}

impl Attributes {
    pub(crate) fn sort(attributes: Vec<Attribute>) -> Result<Self> {
        let mut sorted = Self::default();
        for attribute in attributes {
            let path = attribute.path();
            let is_test_log = path.segments.first().is_some_and(|first| first.ident == "test_log");
            if last_name_is(path, "test") && !is_test_log {
                return Err(Error::new_spanned(
                    attribute,
                    "`#[klamm::test]` replaces this attribute; remove it",
                ));
            } else if LOCKS.iter().any(|name| last_name_is(path, name)) {
                sorted.locks.push(attribute);
            } else if last_name_is(path, "traced_test") {
                sorted.body.push(attribute);
            } else {
                sorted.test.push(attribute);
            }
        }
        Ok(sorted)
    }
}

/// Rejects a function whose parameter an attribute above `#[klamm::test]` has removed. That
/// attribute is gone, so only the code that it has generated shows which it was.
pub(crate) fn check_outer_attributes(function: &ItemFn) -> Result<()> {
    if !function.sig.inputs.is_empty() {
        return Ok(());
    }
    let code = function.block.to_token_stream().to_string().replace([' ', '\n'], "");
    let message = if code.contains("_serial_core") || code.contains("_parallel_core") {
        "an attribute of serial_test above `#[klamm::test]` removes the test's parameter; swap them, so that \
         `#[klamm::test]` comes first"
    } else if code.contains("let_result=super::") {
        "test-case allows no parameter for the cluster; use `#[tokio::test]` and start the cluster with \
         `Cluster::builder()`, or use rstest"
    } else {
        return Ok(());
    };
    Err(Error::new(proc_macro2::Span::call_site(), message))
}

pub(crate) fn last_name_is(path: &syn::Path, name: &str) -> bool {
    path.segments.last().is_some_and(|last| last.ident == name)
}
