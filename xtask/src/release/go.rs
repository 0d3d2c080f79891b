//! The Go module under its public path, in the layout of a module proxy.
//!
//! In the checkout, the module's path is `klamm`, which works only with a `replace` directive.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Write as _;
use std::process::Command;

use anyhow::{Context as _, ensure};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::{Home, Release, archive, checksums};

/// The module's directory in the checkout.
const DIRECTORY: &str = "packages/go";
/// The files that users do not need, as git pathspecs. `shop` is a module of tests.
const EXCLUDED: [&str; 3] = [":!shop", ":!*_test.go", ":!.gitignore"];

/// Writes the module proxy `go/`. The archives must exist, because the module has their checksums.
pub(super) fn pack(release: &Release, home: &Home) -> anyhow::Result<()> {
    let (module, version) = (home.go_module(), format!("v{}", release.version));
    let files = files(release, home)?;
    let directory = release.dist.join("go").join(escape(&module)).join("@v");
    fs::create_dir_all(&directory)?;
    fs::write(directory.join("list"), format!("{version}\n"))?;
    let info = serde_json::json!({ "Version": version });
    fs::write(directory.join(format!("{version}.info")), info.to_string())?;
    fs::write(directory.join(format!("{version}.mod")), &files["go.mod"])?;
    let mut zip = ZipWriter::new(File::create(directory.join(format!("{version}.zip")))?);
    for (file, text) in files {
        zip.start_file(format!("{module}@{version}/{file}"), SimpleFileOptions::default())?;
        zip.write_all(text.as_bytes())?;
    }
    zip.finish()?;
    Ok(())
}

/// Returns the contents of the released module, by path.
fn files(release: &Release, home: &Home) -> anyhow::Result<BTreeMap<String, String>> {
    let (directory, module) = (release.root.join(DIRECTORY), home.go_module());
    let listed = Command::new("git").arg("ls-files").args(EXCLUDED).current_dir(&directory).output()?;
    ensure!(listed.status.success(), "git failed: {}", String::from_utf8_lossy(&listed.stderr));
    let mut files = BTreeMap::new();
    for file in String::from_utf8(listed.stdout)?.lines() {
        let text = fs::read_to_string(directory.join(file)).with_context(|| format!("{DIRECTORY}/{file}"))?;
        let text = match file {
            "README.md" => readme(&text, home, release.version)?,
            "home.go" => home_constants(&text, release, home)?,
            _ => text,
        };
        files.insert(file.to_owned(), text.lines().map(|line| rename(line, &module) + "\n").collect());
    }
    // pkg.go.dev hides the documentation of a module without a license.
    for license in ["LICENSE-APACHE", "LICENSE-MIT"] {
        files.insert(license.to_owned(), fs::read_to_string(release.root.join(license))?);
    }
    Ok(files)
}

/// Replaces the path `klamm` in a line that declares the module, or imports or links to a package.
fn rename(line: &str, module: &str) -> String {
    let import = line.trim_start().trim_start_matches("import ");
    let is_import = import == "\"klamm\"" || import.starts_with("\"klamm/") && import.ends_with('"');
    if is_import || line == "module klamm" {
        return line.replacen("klamm", module, 1);
    }
    line.replace("[klamm/", &format!("[{module}/")).replace("`klamm/", &format!("`{module}/"))
}

/// Sets the constants with which the module downloads and verifies the binary.
fn home_constants(source: &str, release: &Release, home: &Home) -> anyhow::Result<String> {
    let archives = release.binaries.keys().map(|platform| archive::file_name(release, *platform));
    let constants = [
        ("homeRelease", format!("{}/releases/download/v{}", home.url(), release.version)),
        ("homeChecksums", checksums::of(&release.dist, archives)?),
    ];
    constants.into_iter().try_fold(source.to_owned(), |source, (name, value)| {
        let unset = format!("const {name} = \"\"");
        ensure!(source.contains(&unset), "{DIRECTORY}/home.go lacks the line `{unset}`");
        Ok(source.replace(&unset, &format!("const {name} = {value:?}")))
    })
}

/// Replaces the installation from a checkout, and the links that leave the module.
fn readme(text: &str, home: &Home, version: &str) -> anyhow::Result<String> {
    let sections = text
        .split_once("\n## Installation\n")
        .and_then(|(before, rest)| Some((before, rest.split_once("\n## ")?.1)));
    let (before, after) =
        sections.with_context(|| format!("{DIRECTORY}/README.md lacks the section \"Installation\""))?;
    let module = home.go_module();
    let text = format!(
        "{before}\n## Installation\n\n```sh\ngo get {module}@v{version}\n```\n\n\
         The first test [downloads the klamm binary](../../docs/guides/hosting.md#go), unless it is on the `PATH`.\n\
         \n## {after}"
    );
    Ok(text.replace("](../../", &format!("]({}/blob/v{version}/", home.url())))
}

/// Escapes a module's path as the proxy protocol requires, for case-insensitive file systems.
fn escape(module: &str) -> String {
    let mut escaped = String::new();
    for character in module.chars() {
        if character.is_ascii_uppercase() {
            escaped.push('!');
        }
        escaped.push(character.to_ascii_lowercase());
    }
    escaped
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::release::Platform;

    #[test]
    fn module_has_its_public_path_its_licenses_and_the_checksum_of_the_binary() {
        let dist = tempfile::tempdir().unwrap();
        let release = Release::without_binaries(dist.path(), &[Platform::LINUX_X86_64]);
        fs::write(dist.path().join("klamm-1.0.0-x86_64-linux.tar.gz"), "").unwrap();
        let files = files(&release, &Home::parse("acme.example/klamm").unwrap()).unwrap();

        assert!(files["go.mod"].starts_with("module acme.example/klamm/packages/go\n"));
        assert!(files["steps/peer.go"].contains("import \"acme.example/klamm/packages/go/internal/line\""));
        assert!(files["binary.go"].contains("exec.LookPath(\"klamm\")"));
        assert!(files["home.go"].contains("\"https://acme.example/klamm/releases/download/v1.0.0\""));
        assert!(files["home.go"].contains("7852b855  klamm-1.0.0-x86_64-linux.tar.gz\\n\""));
        assert!(files["LICENSE-MIT"].contains("Permission is hereby granted"));
        for (file, text) in &files {
            assert!(!file.starts_with("shop/") && !file.ends_with("_test.go"), "{file}");
            for checkout_only in ["\"klamm/", "\t\"klamm\"\n", "-replace", "](../"] {
                assert!(!text.contains(checkout_only), "{file} contains {checkout_only}");
            }
        }
    }
}
