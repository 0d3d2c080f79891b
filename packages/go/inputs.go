package klamm

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// inputFiles returns the files that the arguments of `klamm serve` name, including those in directories.
func inputFiles(arguments []string) []string {
	var files []string
	for at, argument := range arguments {
		name, value, hasValue := strings.Cut(argument, "=")
		if !hasValue && at+1 < len(arguments) {
			value = arguments[at+1]
		}
		switch name {
		case "--properties", "--compose", "--scenario":
			files = append(files, value)
		case "--records":
			_, file, _ := strings.Cut(value, "=")
			files = append(files, file)
		case "--schemas", "--import", "--data-dir":
			// Unlike filepath.WalkDir, this follows a root that is a symbolic link. klamm reports unreadable files.
			_ = fs.WalkDir(os.DirFS(value), ".", func(file string, _ fs.DirEntry, _ error) error {
				files = append(files, filepath.Join(value, file))
				return nil
			})
		}
	}
	return files
}

// cacheInputs are files that only a child process reads. `go test` reuses a result until a file changes that the
// test process itself has accessed, so [cacheInputs.declare] accesses them.
type cacheInputs []string

// newCacheInputs spells each path so that it starts with the package's directory, as in PACKAGE/../../bin/klamm.
// `go test` ignores a path that does not start with the directory of the module.
func newCacheInputs(files ...string) cacheInputs {
	var inputs cacheInputs
	// The operating system resolves ".." from the target of a symbolic link.
	physicalDir, _ := filepath.EvalSymlinks(initialDir)
	for _, file := range files {
		absolute, err := filepath.Abs(file)
		if err != nil {
			continue
		}
		if relative, err := filepath.Rel(physicalDir, absolute); err == nil {
			absolute = initialDir + string(filepath.Separator) + relative
		}
		inputs = append(inputs, absolute)
	}
	return inputs
}

// declare makes the cached result of the running tests depend on the files. It has no effect outside of m.Run.
func (inputs cacheInputs) declare() {
	for _, file := range inputs {
		// The result also depends on a missing file.
		_, _ = os.Stat(file)
	}
}
