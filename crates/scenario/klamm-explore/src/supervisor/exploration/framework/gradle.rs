//! Gradle, which would skip a test task whose inputs have not changed.

use std::ffi::OsString;
use std::path::Path;
use std::{fs, io};

const FILE: &str = "klamm-explore.gradle";
/// An init script that reruns every test task, and prints the messages of failed tests.
const SCRIPT: &str = "\
allprojects {
    tasks.withType(Test).configureEach {
        outputs.upToDateWhen { false }
        outputs.cacheIf { false }
        testLogging.exceptionFormat = 'full'
    }
}
";

pub(super) fn install(root: &Path) -> io::Result<()> {
    fs::write(root.join(FILE), SCRIPT)
}

pub(super) fn arguments(root: &Path) -> [OsString; 2] {
    ["--init-script".into(), root.join(FILE).into()]
}
