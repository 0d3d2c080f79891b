package klamm

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/fstest"
)

const (
	linuxName   = "klamm-" + Version + "-x86_64-linux"
	windowsName = "klamm-" + Version + "-x86_64-windows"
)

// writeRelease writes a release whose binaries have the given contents. It returns the digest of the checksum file.
func writeRelease(t *testing.T, directory, contents string) string {
	t.Helper()
	var tarball, zipped bytes.Buffer
	file := &fstest.MapFile{Data: []byte(contents)}
	compressor := gzip.NewWriter(&tarball)
	tarWriter, zipWriter := tar.NewWriter(compressor), zip.NewWriter(&zipped)
	err := errors.Join(
		tarWriter.AddFS(fstest.MapFS{linuxName + "/CHANGELOG.md": {}, linuxName + "/klamm": file}), tarWriter.Close(), compressor.Close(),
		zipWriter.AddFS(fstest.MapFS{windowsName + "/klamm.exe": file}), zipWriter.Close(),
	)
	sums := ""
	for name, archive := range map[string][]byte{linuxName + ".tar.gz": tarball.Bytes(), windowsName + ".zip": zipped.Bytes()} {
		sums += digest(archive) + "  " + name + "\n"
		err = errors.Join(err, os.WriteFile(filepath.Join(directory, name), archive, 0o600))
	}
	if err := errors.Join(err, os.WriteFile(filepath.Join(directory, checksumFile), []byte(sums), 0o600)); err != nil {
		t.Fatal(err)
	}
	return digest([]byte(sums))
}

// useEmptyCache redirects os.UserCacheDir on all platforms.
func useEmptyCache(t *testing.T) {
	for _, name := range []string{"XDG_CACHE_HOME", "HOME", "LocalAppData"} {
		t.Setenv(name, t.TempDir())
	}
}

func wantBinary(t *testing.T, from release, platform, want string) {
	t.Helper()
	path, err := from.install(platform)
	if err != nil {
		t.Fatal(err)
	}
	if contents, err := os.ReadFile(path); string(contents) != want {
		t.Errorf("%s contains %q, %v; want %q", path, contents, err, want)
	}
}

func TestBinaryIsDownloadedOnce(t *testing.T) {
	useEmptyCache(t)
	directory := t.TempDir()
	server := httptest.NewServer(http.FileServer(http.Dir(directory)))
	defer server.Close()
	from := release{location: server.URL, digest: writeRelease(t, directory, "one")}
	wantBinary(t, from, "linux/amd64", "one")
	wantBinary(t, from, "windows/amd64", "one")
	server.Close()
	wantBinary(t, from, "linux/amd64", "one")
}

func TestDigestMayBeFollowedByItsFileName(t *testing.T) {
	useEmptyCache(t)
	directory := t.TempDir()
	digest := writeRelease(t, directory, "one")
	wantBinary(t, release{location: directory, digest: digest + "  dist/SHA256SUMS\n"}, "linux/amd64", "one")
	// A blank digest must not disable the check.
	if _, err := (release{location: directory, digest: " "}).install("linux/amd64"); err == nil {
		t.Error("a blank digest was accepted")
	}
}

func TestRebuiltLocalReleaseReplacesCachedBinary(t *testing.T) {
	useEmptyCache(t)
	directory := t.TempDir()
	for _, contents := range []string{"one", "two"} {
		writeRelease(t, directory, contents)
		wantBinary(t, release{location: directory}, "linux/amd64", contents)
	}
}

func TestInvalidReleaseIsRejected(t *testing.T) {
	useEmptyCache(t)
	directory := t.TempDir()
	writeRelease(t, directory, "one")
	server := httptest.NewServer(http.FileServer(http.Dir(directory)))
	defer server.Close()
	if err := os.WriteFile(filepath.Join(directory, windowsName+".zip"), []byte("changed"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		from           release
		platform, want string
	}{
		{release{location: server.URL}, "windows/amd64", "but SHA256SUMS lists"},
		{release{location: server.URL, digest: "abc"}, "linux/amd64", "but KLAMM_RELEASE_SHA256 is abc"},
		{release{location: server.URL}, "darwin/arm64", "does not list klamm-" + Version + "-aarch64-macos.tar.gz"},
		{release{location: server.URL}, "freebsd/amd64", "no binary for freebsd/amd64, only for linux/amd64"},
		{release{location: server.URL + "/missing"}, "linux/amd64", "404 Not Found for SHA256SUMS"},
	} {
		if _, err := test.from.install(test.platform); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("got %v; want an error with %q", err, test.want)
		}
	}
}

func TestDownloadErrorOmitsPassword(t *testing.T) {
	useEmptyCache(t)
	server := httptest.NewServer(http.NotFoundHandler())
	defer server.Close()
	t.Setenv("KLAMM", "")
	t.Setenv("KLAMM_RELEASE", strings.Replace(server.URL, "://", "://ci:secret@", 1))
	_, err := binary()
	if !errors.Is(err, ErrorName("BINARY_NOT_FOUND")) || !strings.Contains(err.Error(), "ci:xxxxx@") || strings.Contains(err.Error(), "secret") {
		t.Error(err)
	}
}

// serveHome serves a release, and returns it as a released module knows it, and its directory.
func serveHome(t *testing.T) (release, string) {
	if runtime.GOOS+"/"+runtime.GOARCH != "linux/amd64" {
		t.Skip("the release of this test has no binary for this platform")
	}
	useEmptyCache(t)
	for _, name := range []string{"KLAMM", "KLAMM_RELEASE", "KLAMM_RELEASE_SHA256", "PATH"} {
		t.Setenv(name, "")
	}
	directory := t.TempDir()
	writeRelease(t, directory, "home")
	sums, err := os.ReadFile(filepath.Join(directory, checksumFile))
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.FileServer(http.Dir(directory)))
	t.Cleanup(server.Close)
	return release{location: server.URL, checksums: string(sums)}, directory
}

func wantFound(t *testing.T, home release, want string) {
	t.Helper()
	path, err := findBinary(home)
	if err != nil {
		t.Fatal(err)
	}
	if contents, err := os.ReadFile(path); string(contents) != want {
		t.Errorf("%s contains %q, %v; want %q", path, contents, err, want)
	}
}

func TestReleasedModuleDownloadsItsBinaryUnlessOneIsOnThePath(t *testing.T) {
	home, _ := serveHome(t)
	wantFound(t, home, "home")
	t.Setenv("PATH", filepath.Dir(program(t, filepath.Join(t.TempDir(), "klamm"))))
	wantFound(t, home, "#!/bin/sh\n")
}

func TestReleasedModuleAcceptsAnotherBuildOnlyWithItsDigest(t *testing.T) {
	home, directory := serveHome(t)
	digest := writeRelease(t, directory, "rebuilt")
	for _, location := range []string{"", directory} {
		t.Setenv("KLAMM_RELEASE", location)
		if _, err := findBinary(home); err == nil || !strings.Contains(err.Error(), "but the Go module lists") {
			t.Errorf("KLAMM_RELEASE=%q: %v", location, err)
		}
	}
	t.Setenv("KLAMM_RELEASE_SHA256", digest)
	wantFound(t, home, "rebuilt")
}
