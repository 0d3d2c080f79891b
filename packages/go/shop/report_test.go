package shop

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// reports is the report directory of a test that must fail.
type reports struct {
	folder, page string
	environment  []string
}

// reporting sets up a temporary report directory and an empty HTML template.
func reporting(t *testing.T) reports {
	t.Helper()
	home := t.TempDir()
	folder, page := filepath.Join(home, "reports"), filepath.Join(home, "page")
	writeFile(t, page, `<title>a page</title><script type="application/json" id="start">null</script>`)
	return reports{folder, page, []string{"KLAMM_REPORT=1", "KLAMM_REPORT_DIR=" + folder, "KLAMM_PAGE=" + page}}
}

func writeFile(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}

// expect checks that exactly one report was written, and checks its content.
func (r reports) expect(t *testing.T, output, name, want string) {
	t.Helper()
	file := filepath.Join(r.folder, name)
	if files, err := os.ReadDir(r.folder); err != nil || len(files) != 2 || files[0].Name() != ".gitignore" {
		t.Fatalf("%v, and there are %v:\n%s", err, files, output)
	}
	if !strings.Contains(output, "klamm: the cluster report was written to "+file) {
		t.Errorf("the output does not mention %s:\n%s", file, output)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var start struct{ Name, Said string }
	_, content, _ := strings.Cut(string(text), `id="start">`)
	content, parts, _ := strings.Cut(content, "</script>")
	if err := json.Unmarshal([]byte(content), &start); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	if start.Name != "shop.TestFailures" || !strings.Contains(start.Said, want) || !strings.Contains(parts, "part-recording") {
		t.Errorf("the report lacks %q: %+v", want, start)
	}
}

func TestReportsFollowEnvironment(t *testing.T) {
	const none, page = "", "the cluster report was written to "
	for name, given := range map[string]struct {
		environment []string
		want        string
	}{
		"in CI":          {[]string{"KLAMM_REPORT=", "CI=true"}, page},
		"not in CI":      {[]string{"KLAMM_REPORT=0", "CI=true"}, none},
		"not elsewhere":  {[]string{"KLAMM_REPORT=", "CI="}, none},
		"without a page": {[]string{"KLAMM_PAGE=go.mod"}, "to view the cluster's history, run: klamm view "},
		"in no folder":   {[]string{"KLAMM_REPORT_DIR=report_test.go"}, "failed to write the cluster report: "},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			environment := append(reporting(t).environment, failing+"=a rejected request")
			output, err := selfTest("TestFailures", append(environment, given.environment...)...).CombinedOutput()
			_, want, found := strings.Cut(strings.Replace(string(output), "klamm: topics:", "", 1), "klamm: ")
			if err == nil || found != (given.want != none) || !strings.HasPrefix(want, given.want) {
				t.Errorf("%v, and the output lacks %q:\n%s", err, given.want, output)
			}
			if !strings.Contains(string(output), failures["a rejected request"].want) {
				t.Errorf("its own failure is hidden:\n%s", output)
			}
		})
	}
}
