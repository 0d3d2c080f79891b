package klamm

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
)

// Version is the version of this module. The binary should have the same version.
const Version = "0.7.0"

const installHint = "build it with `cargo build` in a checkout of klamm, " +
	"then add its target/debug to the PATH, or set KLAMM to the binary's path"

var warned sync.Once

// binary returns the path of the klamm binary, from KLAMM, the release at KLAMM_RELEASE, the PATH, or the module's
// own release.
func binary() (string, error) {
	return findBinary(release{location: homeRelease, checksums: homeChecksums})
}

// findBinary is like binary, with the module's own release. That has no location in a checkout.
func findBinary(home release) (string, error) {
	if named := os.Getenv("KLAMM"); named != "" {
		path, err := exec.LookPath(named)
		if err != nil {
			message := fmt.Sprintf("KLAMM is set to %s, which is not an executable file; %s", named, installHint)
			return "", &Error{Name: "BINARY_NOT_FOUND", Message: message}
		}
		return path, nil
	}
	platform := runtime.GOOS + "/" + runtime.GOARCH
	if location := os.Getenv("KLAMM_RELEASE"); location != "" {
		from := release{location: location, digest: os.Getenv("KLAMM_RELEASE_SHA256")}
		if from.digest == "" {
			from.checksums = home.checksums
		}
		return installBinary(from, platform)
	}
	path, err := exec.LookPath("klamm")
	if err == nil {
		return path, nil
	}
	if home.location != "" {
		return installBinary(home, platform)
	}
	remedy := "set KLAMM_RELEASE to the URL or directory of a release, or "
	if archiveSuffixes[platform] == "" {
		remedy = fmt.Sprintf("releases have no binary for %s, only for %s, so ", platform, platforms)
	}
	return "", &Error{Name: "BINARY_NOT_FOUND", Message: "klamm was not found on the PATH; " + remedy + installHint}
}

// installBinary returns the path of a release's binary, or an error that states the remedies.
func installBinary(from release, platform string) (string, error) {
	path, err := from.install(platform)
	if err != nil {
		message := fmt.Sprintf("cannot install klamm from %v: %v; set KLAMM_RELEASE to the URL or directory of a release of "+
			"version %s, or %s", from, err, Version, installHint)
		return "", &Error{Name: "BINARY_NOT_FOUND", Message: message}
	}
	return path, nil
}

// warning returns the version mismatch warning, or "" if the binary has this module's version.
func warning(binary string) string {
	if binary == Version {
		return ""
	}
	return fmt.Sprintf("the klamm binary has version %s, and the Go module klamm has %s: steps that only one of them supports will fail. "+
		"Use the module of version %s, or a binary of version %s (set KLAMM to its path)", binary, Version, binary, Version)
}

// checkVersion warns, once per process, if the binary's version differs from this module's.
func checkVersion(binary string) {
	if text := warning(binary); text != "" {
		warned.Do(func() { fmt.Fprintln(os.Stderr, "warning:", text) })
	}
}
