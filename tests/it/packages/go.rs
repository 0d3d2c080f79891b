//! The Go module's tests, with franz-go.

use std::process::Command;
use std::time::Duration;

use klamm_tests::{process, serve, toolchain, workspace};

/// Most of this time is for the first download and build of the dependencies.
const DEADLINE: Duration = Duration::from_secs(600);

/// Builds a command that runs in a directory of the package.
pub(super) fn command(directory: &str, program: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(workspace::root().join("packages/go").join(directory));
    command.env("KLAMM", serve::binary().unwrap());
    command
}

#[test]
fn the_go_module_passes_its_tests() {
    if toolchain::skip("the Go module", &["go"]) {
        return;
    }
    // `shop` is a separate module, so that users of klamm do not depend on the client that its
    // tests use.
    for directory in ["", "shop"] {
        let test = command(directory, "go", &["test", "-count=1", "./..."]);
        let output =
            process::run("go-package-test", test, &workspace::cache().join("logs"), DEADLINE).unwrap();
        assert!(output.contains("ok  \t"), "Go ran no test:\n{output}");
    }
}
