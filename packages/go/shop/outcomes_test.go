package shop

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"klamm"
)

// starts are the ways in which a test gets a cluster.
var starts = map[string]func(testing.TB, ...klamm.Option) *klamm.Cluster{"own": klamm.Start, "shared": klamm.Shared}

func TestSkippedTestIgnoresUnfiredFault(t *testing.T) {
	for name, start := range starts {
		t.Run(name, func(t *testing.T) {
			start(t, klamm.Brokers(1)).On("Produce").Drop()
			t.Skip("an unfired fault would fail this test")
		})
		t.Run(name+" after a recovered panic", func(t *testing.T) {
			start(t, klamm.Brokers(1)).On("Produce").Drop()
			defer func() { t.Skip(recover()) }()
			panic("no database")
		})
	}
}

func TestPanicGetsFindingsAndReport(t *testing.T) {
	if name := os.Getenv(failing); name != "" {
		starts[name](t, klamm.Brokers(1)).On("Produce").Drop()
		panic("on purpose")
	}
	for name := range starts {
		reports := reporting(t)
		bytes, _ := selfTest(t.Name(), append(reports.environment, failing+"="+name)...).CombinedOutput()
		output := string(bytes)
		if !strings.Contains(output, "panic: on purpose") || strings.Contains(output, "it fires at least once") {
			t.Errorf("%s: the panic is not the only failure:\n%s", name, output)
		}
		if !strings.Contains(output, "guess[no-client]") || !strings.Contains(output, "report was written to "+reports.folder) {
			t.Errorf("%s: no findings or no report:\n%s", name, output)
		}
	}
}

// cachedTests is a package whose input files are outside of its module.
const cachedTests = `package example

import (
	"klamm"
	"testing"
)

var launched *klamm.Cluster

func TestMain(m *testing.M) {
	launched, _ = klamm.Launch(klamm.Brokers(1), klamm.Arg("--properties"), klamm.Arg("../server.properties"))
	m.Run()
}

func TestInputs(t *testing.T) {
	launched.For(t)
	klamm.Start(t, klamm.Brokers(1), klamm.Records("orders", "../orders.txt"), klamm.Schemas("../schemas"))
	klamm.Start(t, klamm.Scenario("../incident.kdl"))
	klamm.Start(t, klamm.Compose("../compose.yaml"))
}
`

func TestChangedInputInvalidatesCachedResult(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	module, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	write := func(name, text string) {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(home, name)), 0o700); err != nil {
			t.Fatal(err)
		}
		writeFile(t, filepath.Join(home, name), text)
		// Go caches no result of a test that has opened a file less than two seconds after its change.
		earlier := time.Now().Add(-time.Minute)
		if err := os.Chtimes(filepath.Join(home, name), earlier, earlier); err != nil {
			t.Fatal(err)
		}
	}
	isCached := func() bool {
		test := exec.Command("go", "test", "-vet=off", ".")
		test.Dir = filepath.Join(home, "example")
		test.Env = append(test.Environ(), "KLAMM="+filepath.Join(home, "klamm"))
		output, err := test.CombinedOutput()
		if err != nil {
			t.Fatalf("%v:\n%s", err, output)
		}
		return strings.Contains(string(output), "(cached)")
	}
	inputs := map[string]string{
		"klamm":                        "#!/bin/sh\nexec \"" + os.Getenv("KLAMM") + "\" \"$@\"\n",
		"orders.txt":                   `"a book"`,
		"server.properties":            "num.partitions=2",
		"schemas/v1/orders-value.avsc": `"string"`,
		"incident.kdl":                 "scenario A\ntopic t",
		"compose.yaml":                 "services: {kafka: {image: apache/kafka, env_file: kafka.env}}",
		"kafka.env":                    "",
	}
	for name, text := range inputs {
		write(name, text)
	}
	write("example/go.mod", "module example\ngo 1.27.0\nrequire klamm v0.0.0\nreplace klamm => "+module+"\n")
	write("example/inputs_test.go", cachedTests)
	if isFirstCached, isSecondCached := isCached(), isCached(); isFirstCached || !isSecondCached {
		t.Fatal("only the second run must be cached")
	}

	// This file is new.
	inputs[".env"] = "TAG=latest"
	for name, text := range inputs {
		write(name, text+"\n")
		if isCached() {
			t.Errorf("the result is cached although %s has changed", name)
		}
	}
}
