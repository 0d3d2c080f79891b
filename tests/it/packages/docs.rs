//! The examples in the documentation, which use the binary and the Python package.

use klamm_tests::{install, serve, toolchain};

#[test]
fn examples_print_what_their_pages_show() {
    if !toolchain::skip("packages/docs", &["bash", "curl", "openssl", "python3"]) {
        install::documented_examples(&serve::binary().unwrap()).unwrap();
    }
}
