//! Packages the crates for a registry.

use std::fs;

use anyhow::Context as _;

use super::{Release, call, cargo};

/// Writes `crates/NAME-VERSION.crate` for everything that is to be published.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let names = published(release)?;
    let mut package = cargo(&release.root);
    package.args(["package", "--quiet", "--locked", "--no-verify", "--allow-dirty"]);
    call(package.args(names.iter().flat_map(|name| ["--package", name])))?;
    let to = release.dist.join("crates");
    fs::create_dir(&to)?;
    for name in names {
        let file = format!("{name}-{}.crate", release.version);
        let packed = release.root.join("target/package").join(&file);
        fs::copy(&packed, to.join(&file)).with_context(|| packed.display().to_string())?;
    }
    Ok(())
}

/// Builds each packaged crate and runs the registry's checks, with `cargo publish --dry-run`.
pub(super) fn verify(release: &Release) -> anyhow::Result<()> {
    call(cargo(&release.root).args(["publish", "--workspace", "--locked", "--dry-run"]))
}

/// Lists the packages without `publish = false`.
fn published(release: &Release) -> anyhow::Result<Vec<String>> {
    let metadata =
        cargo(&release.root).args(["metadata", "--locked", "--no-deps", "--format-version=1"]).output()?;
    let metadata: serde_json::Value = serde_json::from_slice(&metadata.stdout)
        .with_context(|| String::from_utf8_lossy(&metadata.stderr).into_owned())?;
    let packages = metadata["packages"].as_array().context("cargo metadata names no packages")?;
    let published = packages.iter().filter(|package| package["publish"].is_null());
    Ok(published.filter_map(|package| Some(package["name"].as_str()?.to_owned())).collect())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::process::Command;

    use klamm_tests::{TIMEOUT, process, workspace};

    /// Creates a release of three crates, of which `klamm-a` is published, and stand-ins for the
    /// registry. Like crates.io after a burst, `cargo` accepts only one crate for each call.
    const RELEASE: &str = r#"
        mkdir -p .github crates/diagnosis/klamm-diagnosis dist/crates published
        cp "$1" .github/publish
        echo 'version = "1.0.0"' >Cargo.toml
        touch crates/engine.html.gz published/klamm-a
        for name in a b diagnosis; do tar -cf "dist/crates/klamm-$name-1.0.0.crate" crates/engine.html.gz; done
        (cd dist && sha256sum crates/* >SHA256SUMS)

        curl() {
            local url=${*: -1} index=${*: -4:1}
            if [[ -e published/${url##*/} ]]; then echo '{"vers":"1.0.0"}' >"$index"; echo 200; else echo 404; fi
        }
        cargo() {
            local names=() word
            for word; do [[ $word != --package=* ]] || names+=("${word#*=}"); done
            for word in "${names[@]}"; do [[ ! -e published/$word ]] || return 101; done
            [[ " $* " != *" --dry-run "* ]] || return 0
            touch "published/${names[0]}"
            ((${#names[@]} == 1))
        }
        sleep() { :; }
        export -f curl cargo sleep

        GITHUB_REF_NAME=v1.0.0 bash .github/publish crates --upload
        ls published
    "#;

    #[test]
    fn publication_skips_published_crates_and_outlasts_the_rate_limit() {
        let directory = tempfile::tempdir().unwrap();
        let mut bash = Command::new("bash");
        bash.args(["-ec", RELEASE, "bash"]).arg(workspace::root().join(".github/publish"));
        bash.current_dir(directory.path());
        let output = process::run("publish", bash, directory.path(), TIMEOUT).unwrap();
        assert_eq!(output, "klamm-a\nklamm-b\nklamm-diagnosis\n");
    }
}
