package tidy

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bmatcuk/doublestar/v4"
)

// applyPaths lists the steps from a command to the tool's apply in a checkout. A new caller must state its request to
// rollout.Admit, and needs a test with the real program, as in the script apply_protected.
var applyPaths = []struct {
	files, call string
	callers     []string
}{
	{files: "cli/mcp/*.go", call: `\[\]string\{"(apply|destroy)"`, callers: []string{"handleApply", "applyRollout"}},
	{files: "{cli,ci}/**/*.go", call: `\.Apply\(ctx`, callers: []string{"applyAlone", "applyStacks", "applyReady"}},
	{files: "checkout/*.go", call: `\.applyPlan\(`, callers: []string{"applyAlone", "applyRecorded"}},
	{files: "{cli,ci,checkout}/**/*.go", call: `\.ApplyAt\(`, callers: []string{"applyPlan"}},
}

func TestEveryPathToAnApplyIsKnown(t *testing.T) {
	name := regexp.MustCompile(`^(?:\(.*?\) )?(\w+)`)
	for _, step := range applyPaths {
		files, err := doublestar.Glob(os.DirFS(".."), step.files)
		if err != nil {
			t.Fatal(err)
		}
		call := regexp.MustCompile(step.call)
		var callers []string
		for _, file := range files {
			source, err := os.ReadFile("../" + file)
			if err != nil {
				t.Fatal(err)
			}
			for _, function := range strings.Split(string(source), "\nfunc ")[1:] {
				if !strings.HasSuffix(file, "_test.go") && call.MatchString(function) {
					callers = append(callers, name.FindStringSubmatch(function)[1])
				}
			}
		}
		if slices.Sort(callers); !slices.Equal(callers, slices.Sorted(slices.Values(step.callers))) {
			t.Errorf("%s is called by %q, and the table has %q", step.call, callers, step.callers)
		}
	}
}
