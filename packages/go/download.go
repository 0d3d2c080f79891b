package klamm

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

const (
	// checksumFile lists the SHA-256 digests of a release's files.
	checksumFile    = "SHA256SUMS"
	downloadTimeout = 5 * time.Minute
	// maxFileBytes limits the size of a downloaded or extracted file.
	maxFileBytes = 512 << 20
	platforms    = "linux/amd64, linux/arm64, darwin/amd64, darwin/arm64 and windows/amd64"
)

// archiveSuffixes maps each of the platforms to the end of its archive's name.
var archiveSuffixes = map[string]string{
	"linux/amd64":   "x86_64-linux.tar.gz",
	"linux/arm64":   "aarch64-linux.tar.gz",
	"darwin/amd64":  "x86_64-macos.tar.gz",
	"darwin/arm64":  "aarch64-macos.tar.gz",
	"windows/amd64": "x86_64-windows.zip",
}

// downloading keeps parallel tests from downloading the same archive.
var downloading sync.Mutex

// release is a place that has the output of `cargo xtask release`.
type release struct {
	// location is an HTTP or HTTPS URL, or a directory.
	location string
	// digest is the expected SHA-256 digest of the checksum file, or "" to trust the location.
	digest string
	// checksums replaces the location's checksum file, unless it is "".
	checksums string
}

func (r release) isRemote() bool {
	return strings.HasPrefix(r.location, "https://") || strings.HasPrefix(r.location, "http://")
}

// String returns the location without its password.
func (r release) String() string {
	if !r.isRemote() {
		return r.location
	}
	parsed, err := url.Parse(r.location)
	if err != nil {
		return "an invalid URL"
	}
	return parsed.Redacted()
}

// install returns the path of the binary for a platform such as "linux/amd64". It downloads and verifies the
// binary unless the cache has it.
func (r release) install(platform string) (string, error) {
	suffix, isReleased := archiveSuffixes[platform]
	if !isReleased {
		return "", fmt.Errorf("there is no binary for %s, only for %s", platform, platforms)
	}
	archiveName, name := "klamm-"+Version+"-"+suffix, "klamm"
	if strings.HasSuffix(suffix, ".zip") {
		name += ".exe"
	}
	identity := r.location + r.digest + r.checksums
	if !r.isRemote() && r.checksums == "" {
		// A local release is cheap to read, and may have been rebuilt.
		sums, err := r.read(checksumFile)
		if err != nil {
			return "", err
		}
		identity += string(sums)
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	binary := filepath.Join(cache, "klamm", Version+"-"+digest([]byte(archiveName + identity))[:16], name)
	downloading.Lock()
	defer downloading.Unlock()
	if _, err := os.Stat(binary); err == nil {
		return binary, nil
	}
	archive, err := r.readVerified(archiveName)
	if err != nil {
		return "", err
	}
	contents, err := extract(archiveName, archive, name)
	if err != nil {
		return "", fmt.Errorf("cannot extract %s from %s: %w", name, archiveName, err)
	}
	return binary, writeExecutable(binary, contents)
}

// trustedChecksums returns the digests of the release's files, and the name of their source.
func (r release) trustedChecksums() (sums, source string, err error) {
	if r.checksums != "" {
		return r.checksums, "the Go module", nil
	}
	file, err := r.read(checksumFile)
	if err != nil {
		return "", "", err
	}
	// sha256sum prints the file's name after the digest.
	trusted, _, _ := strings.Cut(strings.TrimSpace(r.digest), " ")
	if actual := digest(file); r.digest != "" && !strings.EqualFold(actual, trusted) {
		return "", "", fmt.Errorf("%s has the digest %s, but KLAMM_RELEASE_SHA256 is %s", checksumFile, actual, r.digest)
	}
	return string(file), checksumFile, nil
}

// readVerified reads a file and checks its digest.
func (r release) readVerified(name string) ([]byte, error) {
	sums, source, err := r.trustedChecksums()
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(sums) {
		expected, listed, _ := strings.Cut(strings.TrimSpace(line), "  ")
		if listed != name {
			continue
		}
		contents, err := r.read(name)
		if err != nil {
			return nil, err
		}
		if actual := digest(contents); actual != expected {
			return nil, fmt.Errorf("%s has the digest %s, but %s lists %s", name, actual, source, expected)
		}
		return contents, nil
	}
	return nil, fmt.Errorf("%s does not list %s", source, name)
}

func (r release) read(name string) ([]byte, error) {
	if !r.isRemote() {
		return os.ReadFile(filepath.Join(r.location, name))
	}
	address, err := url.JoinPath(r.location, name)
	if err != nil {
		// The outer error repeats the URL, with its password.
		return nil, errors.Unwrap(err)
	}
	response, err := (&http.Client{Timeout: downloadTimeout}).Get(address)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the server returned %s for %s", response.Status, name)
	}
	return readLimited(response.Body)
}

// extract returns a file from the top-level directory of an archive.
func extract(archiveName string, archive []byte, name string) ([]byte, error) {
	if directory, isZip := strings.CutSuffix(archiveName, ".zip"); isZip {
		files, err := zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
		if err != nil {
			return nil, err
		}
		file, err := files.Open(directory + "/" + name)
		if err != nil {
			return nil, err
		}
		return readLimited(file)
	}
	uncompressed, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		return nil, err
	}
	for files := tar.NewReader(uncompressed); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return nil, fs.ErrNotExist
		} else if err != nil {
			return nil, err
		} else if header.Name == strings.TrimSuffix(archiveName, ".tar.gz")+"/"+name {
			return readLimited(files)
		}
	}
}

func readLimited(reader io.Reader) ([]byte, error) {
	contents, err := io.ReadAll(io.LimitReader(reader, maxFileBytes+1))
	if len(contents) > maxFileBytes {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxFileBytes>>20)
	}
	return contents, err
}

// writeExecutable creates the file atomically, because go test runs packages in parallel processes.
func writeExecutable(path string, contents []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	partial := fmt.Sprintf("%s.%s.part", path, rand.Text())
	defer func() { _ = os.Remove(partial) }()
	if err := os.WriteFile(partial, contents, 0o755); err != nil {
		return err
	}
	err := os.Rename(partial, path)
	// On Windows, the rename fails if another process has installed the binary and is running it.
	if _, missing := os.Stat(path); missing == nil {
		return nil
	}
	return err
}

func digest(contents []byte) string {
	return fmt.Sprintf("%x", sha256.Sum256(contents))
}
