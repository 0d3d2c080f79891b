//! Tests of terminal output: help width and colors.

use std::process::Command;

#[test]
fn help_fits_the_terminal() {
    for subcommand in ["serve", "proxy", "produce", "scenario"] {
        let mut klamm = Command::new(env!("CARGO_BIN_EXE_klamm"));
        let output = klamm.args([subcommand, "--help"]).env("COLUMNS", "70").output().unwrap();
        let help = String::from_utf8(output.stdout).unwrap();
        let longest = help.lines().map(|line| line.chars().count()).max().unwrap();
        assert!((50..=70).contains(&longest), "{longest}: {help}");
    }
}

/// Uses `script` to run klamm in a pseudo-terminal.
#[test]
#[cfg(target_os = "linux")]
fn terminal_colors_respect_no_color() {
    if klamm_tests::toolchain::skip("help in a terminal", &["script"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("wrong.kdl");
    std::fs::write(&file, "scenario \"S\" title=\"a word that is none\"\nnonsense\n").unwrap();
    let run = format!("{} scenario run {}", env!("CARGO_BIN_EXE_klamm"), file.display());
    let output_with = |no_color: &str| {
        let mut script = Command::new("script");
        script
            .args(["--quiet", "--command", &run, "/dev/null"])
            .env("NO_COLOR", no_color)
            .env("TERM", "xterm");
        String::from_utf8(script.output().unwrap().stdout).unwrap()
    };
    assert!(output_with("").contains("\x1b["), "{}", output_with(""));
    assert!(!output_with("1").contains('\x1b'), "{}", output_with("1"));
    assert!(output_with("1").contains("nonsense"));
}
