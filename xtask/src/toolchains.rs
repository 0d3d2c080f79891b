//! The programs that the linters and the real-client tests need.

use std::collections::BTreeSet;
use std::process::Command;

use klamm_tests::toolchain;

use crate::cargo::call;

/// A program that real-client tests need, and the Debian packages that bring it. Debian's
/// versions of the languages are too old.
const PROGRAMS: &[(&str, &[&str])] = &[
    ("kcat", &["kcat"]),
    ("java", &[]),
    ("javac", &[]),
    ("mvn", &[]),
    ("python3", &[]),
    ("node", &[]),
    ("npm", &[]),
    ("go", &[]),
    ("chromium", &["chromium"]),
    ("firefox-esr", &["firefox-esr"]),
    ("prometheus", &["prometheus"]),
    ("promtool", &["prometheus"]),
    ("ps", &["procps"]),
    ("curl", &["curl"]),
    ("pg_isready", &["postgresql"]),
    ("cc", &["build-essential"]),
    ("c++", &["build-essential"]),
    ("make", &["build-essential"]),
    ("cmake", &["cmake"]),
    ("openssl.pc", &["libssl-dev", "pkg-config"]),
];

/// Reports missing toolchains, and installs them in CI when running as root on Debian. In CI, a
/// test whose toolchain is still missing fails.
pub(crate) fn install() -> anyhow::Result<()> {
    let mut packages: BTreeSet<&str> = BTreeSet::new();
    for &(program, its_packages) in PROGRAMS {
        if let Err(error) = toolchain::require(&[program]) {
            eprintln!("==> {error:#}");
            packages.extend(its_packages);
        }
    }
    if packages.is_empty() {
        return Ok(());
    }
    if !toolchain::in_ci() {
        eprintln!("    the tests that need them are skipped; with CI=true they fail");
        return Ok(());
    }
    let root_on_debian = toolchain::find("apt-get").is_some() && is_root();
    if root_on_debian {
        call(Command::new("apt-get").args(["update", "-qq"]))?;
        let mut install = Command::new("apt-get");
        install.args(["install", "-y", "-qq", "--no-install-recommends"]).args(packages);
        call(install.env("DEBIAN_FRONTEND", "noninteractive"))?;
    }
    Ok(())
}

fn is_root() -> bool {
    Command::new("id").arg("-u").output().is_ok_and(|output| output.stdout.trim_ascii() == b"0")
}
