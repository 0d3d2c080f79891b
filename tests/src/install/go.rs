//! Installs the Go module from a release's module proxy.

use std::path::Path;

use anyhow::{Result, ensure};

use super::dist_project::DistProject;
use super::step;

/// A company's test library. `MODULE` stands for the path of klamm's module.
const LIBRARY: &str = r#"package kit

import (
	"testing"

	"MODULE"
)

func Start(t *testing.T) *klamm.Cluster { return klamm.Start(t, klamm.Topic("orders", 1, 3)) }
"#;

/// The test of a service that depends only on that library.
const TEST: &str = r#"package service

import (
	"testing"

	"example.com/kit"
)

func TestFailOver(t *testing.T) { kit.Start(t).FailOver("orders", 0) }
"#;

/// Creates a library that depends on `module` without a `replace` directive, and runs a test of
/// that library's user. The module downloads the binary from `dist`.
///
/// # Errors
///
/// Fails if the installation or the test fails.
pub fn go_library(dist: &Path, module: &str) -> Result<()> {
    let mut project = DistProject::new("go")?;
    // The standard library need not be compiled again.
    project.set("GOCACHE", step(dist, "go", &["env", "GOCACHE"])?.trim());
    project.set("GOPROXY", format!("file://{}", dist.join("go").display()));
    project.set("GOSUMDB", "off");
    // No path may bypass the proxy.
    project.set("GONOPROXY", "none");
    project.set("GOMODCACHE", project.path(".modules"));
    project.set("GOFLAGS", "-modcacherw");
    project.set("KLAMM_RELEASE", dist);
    let go = |directory, arguments: &[&str]| project.run("go", &[&["-C", directory], arguments].concat());

    project.save("kit/kit.go", &LIBRARY.replace("MODULE", module))?;
    go("kit", &["mod", "init", "example.com/kit"])?;
    go("kit", &["get", module])?;
    go("kit", &["build", &format!("{module}/...")])?;

    project.save("service/service_test.go", TEST)?;
    go("service", &["mod", "init", "example.com/service"])?;
    go("service", &["mod", "edit", "-replace=example.com/kit=../kit"])?;
    go("service", &["mod", "tidy"])?;
    let output = go("service", &["test", "-v"])?;
    ensure!(output.contains("--- PASS: TestFailOver"), "unexpected go test output: {output}");
    Ok(())
}
