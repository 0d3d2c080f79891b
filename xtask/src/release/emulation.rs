//! Runs the tests in `tests/platforms` on each binary that this host can run: natively, under
//! qemu-user or under Wine.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::ensure;
use klamm_tests::toolchain;

use super::{Platform, Release, call, tools};

/// Rust programs import `ProcessPrng` from a library that Wine lacks before version 8.15.
const RANDOM_LIBRARY: &str = "#include <windows.h>
BOOLEAN WINAPI SystemFunction036(PVOID, ULONG);
__declspec(dllexport) BOOL WINAPI ProcessPrng(PBYTE to, SIZE_T size) { return SystemFunction036(to, size); }
";

/// Registers qemu for arm64 programs, only within a new namespace, and runs its arguments there.
/// Otherwise `klamm explore` could not start its own binary. This needs Linux 6.7.
const WITH_QEMU: &str = r#"set -e; mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
printf %s ":arm64:M:18:\xb7\x00::$(command -v qemu-aarch64):" > /proc/sys/fs/binfmt_misc/register
exec "$@""#;

/// Tests a binary, or reports that this host cannot run it.
pub(super) fn test(release: &Release, platform: Platform, binary: &Path) -> anyhow::Result<()> {
    let is_x86_linux = Platform::LINUX_X86_64.is_host();
    if platform.is_host() {
        let mut tests = pytest(&release.root, binary)?;
        call(tests.arg("test_launchers.py").env("KLAMM_DIST", &release.dist))
    } else if is_x86_linux && platform == Platform::LINUX_AARCH64 {
        require("qemu-aarch64", "qemu-user")?;
        let (tests, mut unshare) = (pytest(&release.root, binary)?, Command::new("unshare"));
        unshare.args(["--map-root-user", "--mount", "sh", "-c", WITH_QEMU, "sh"]);
        unshare.arg(tests.get_program()).args(tests.get_args());
        call(unshare.current_dir(release.root.join("tests/platforms")).env("KLAMM", binary))
    } else if is_x86_linux && platform == Platform::WINDOWS_X86_64 {
        require("wine", "wine")?;
        let wine = Wine::start(&release.root)?;
        call(wine.configure(pytest(&release.root, binary)?.env("KLAMM_EMULATOR", "wine")))
    } else {
        eprintln!("==> {platform}: NOT RUN, because this host cannot run the binary");
        Ok(())
    }
}

fn require(program: &str, package: &str) -> anyhow::Result<()> {
    ensure!(
        toolchain::find(program).is_some(),
        "`{program}` is not installed; install Debian's {package} package, or omit the platform with --platform"
    );
    Ok(())
}

fn pytest(root: &Path, binary: &Path) -> anyhow::Result<Command> {
    let directory = root.join("tests/platforms");
    let requirements = fs::read_to_string(directory.join("requirements.txt"))?;
    let mut pytest = Command::new(tools::python(root, "tests", &requirements.lines().collect::<Vec<_>>())?);
    pytest.args(["-m", "pytest", "-p", "no:cacheprovider", "--verbose", "test_binary.py"]);
    pytest.current_dir(directory).env("KLAMM", binary);
    Ok(pytest)
}

/// A Wine prefix under `target`, and its server. Dropping it ends the prefix's processes.
struct Wine {
    prefix: PathBuf,
}

impl Wine {
    fn start(root: &Path) -> anyhow::Result<Self> {
        let wine = Self { prefix: root.join("target/release-tools/wine") };
        fs::create_dir_all(&wine.prefix)?;
        // Otherwise the first test would start Wine's services, which would keep its pipes open.
        call(wine.command("wineserver").arg("--persistent"))?;
        call(wine.command("wine").args(["wineboot", "--init"]))?;
        let library = wine.prefix.join("drive_c/windows/system32/bcryptprimitives.dll");
        if !library.exists() {
            let source = wine.prefix.join("random.c");
            fs::write(&source, RANDOM_LIBRARY)?;
            let mut zig = Command::new(tools::zig(root)?);
            zig.args(["-m", "ziglang", "cc", "-target", "x86_64-windows-gnu", "-shared", "-ladvapi32"]);
            call(zig.arg(source).arg("-o").arg(library).current_dir(&wine.prefix))?;
        }
        Ok(wine)
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        self.configure(&mut command).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        command
    }

    /// Selects this prefix, and disables Wine's log and its downloads of .NET and a browser engine.
    fn configure<'a>(&self, command: &'a mut Command) -> &'a mut Command {
        command.env("WINEPREFIX", &self.prefix).env("WINEDEBUG", "-all");
        command.env("WINEDLLOVERRIDES", "mscoree,mshtml,winemenubuilder.exe=")
    }
}

impl Drop for Wine {
    fn drop(&mut self) {
        let _ = self.command("wineserver").arg("--kill").status();
    }
}
