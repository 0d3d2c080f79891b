//! The platforms that a release has binaries for, and each ecosystem's names for them.

use std::fmt;

/// An operating system and a CPU architecture.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Platform {
    /// The operating system, as in [`std::env::consts::OS`].
    pub(crate) os: &'static str,
    /// The architecture, as in [`std::env::consts::ARCH`].
    pub(crate) arch: &'static str,
    /// The Rust target.
    pub(crate) target: &'static str,
    /// Node's `process.platform` and `process.arch`.
    pub(crate) npm: &'static str,
}

impl Platform {
    pub(crate) const LINUX_X86_64: Self =
        Self { os: "linux", arch: "x86_64", target: "x86_64-unknown-linux-musl", npm: "linux-x64" };
    pub(crate) const LINUX_AARCH64: Self =
        Self { os: "linux", arch: "aarch64", target: "aarch64-unknown-linux-musl", npm: "linux-arm64" };
    pub(crate) const MACOS_X86_64: Self =
        Self { os: "macos", arch: "x86_64", target: "x86_64-apple-darwin", npm: "darwin-x64" };
    pub(crate) const MACOS_AARCH64: Self =
        Self { os: "macos", arch: "aarch64", target: "aarch64-apple-darwin", npm: "darwin-arm64" };
    pub(crate) const WINDOWS_X86_64: Self =
        Self { os: "windows", arch: "x86_64", target: "x86_64-pc-windows-gnu", npm: "win32-x64" };

    pub(crate) const ALL: [Self; 5] = [
        Self::LINUX_X86_64,
        Self::LINUX_AARCH64,
        Self::MACOS_X86_64,
        Self::MACOS_AARCH64,
        Self::WINDOWS_X86_64,
    ];

    /// Parses a name such as `linux-x86_64`, or `host`.
    pub(crate) fn parse(name: &str) -> Result<Self, String> {
        let host = format!("{}-{}", std::env::consts::OS, std::env::consts::ARCH);
        let name = if name == "host" { &host } else { name };
        Self::ALL.into_iter().find(|platform| platform.to_string() == name).ok_or_else(|| {
            let names = Self::ALL.map(|platform| platform.to_string()).join(", ");
            format!("klamm has no release for {name}; choose from {names}")
        })
    }

    pub(crate) fn is_host(self) -> bool {
        Self::parse("host") == Ok(self)
    }

    /// Returns the binary's file name.
    pub(crate) fn executable(self) -> &'static str {
        if self.os == "windows" { "klamm.exe" } else { "klamm" }
    }
}

/// Writes the name that `--platform` and the jars use.
impl fmt::Display for Platform {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.os, self.arch)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_platform_error_lists_the_platforms() {
        assert_eq!(Platform::parse("macos-aarch64"), Ok(Platform::MACOS_AARCH64));
        let error = Platform::parse("freebsd-x86_64").unwrap_err();
        assert!(error.contains("no release for freebsd-x86_64; choose from linux-x86_64, "), "{error}");
    }
}
