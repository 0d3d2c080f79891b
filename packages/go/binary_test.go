package klamm

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// program creates an executable file.
func program(t *testing.T, path string) string {
	t.Helper()
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestEnvironmentVariableTakesPrecedenceOverPath(t *testing.T) {
	folder := t.TempDir()
	onPath := program(t, filepath.Join(folder, "klamm"))
	t.Setenv("PATH", folder)
	t.Setenv("KLAMM", "")
	if found, err := binary(); found != onPath || err != nil {
		t.Errorf("found %q, %v; want %q", found, err, onPath)
	}
	named := program(t, filepath.Join(folder, "named"))
	t.Setenv("KLAMM", named)
	if found, err := binary(); found != named || err != nil {
		t.Errorf("found %q, %v; want %q", found, err, named)
	}
}

func TestMissingBinaryErrorExplainsInstallation(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for named, want := range map[string]string{"": "not found on the PATH", "/nowhere/klamm": "KLAMM is set to /nowhere/klamm"} {
		t.Setenv("KLAMM", named)
		_, err := binary()
		if !errors.Is(err, ErrorName("BINARY_NOT_FOUND")) {
			t.Fatalf("KLAMM=%q: %v", named, err)
		}
		if !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "cargo build") {
			t.Errorf("KLAMM=%q: %v", named, err)
		}
	}
}

func TestVersionMismatchWarns(t *testing.T) {
	if text := warning(Version); text != "" {
		t.Error(text)
	}
	if text := warning("9.8.7"); !strings.Contains(text, "Use the module of version 9.8.7, or a binary of version "+Version) {
		t.Error(text)
	}
}
