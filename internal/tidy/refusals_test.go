package tidy

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bmatcuk/doublestar/v4"
)

// warningCodes are the notice codes that refuse nothing. Every other one needs an entry.
var warningCodes = []string{
	"claimed", "cutover", "leaves_state", "left_out", "may_move", "no_match", "passes_expired", "stack_abandoned", "stack_deleted", "stack_moved", "undoes_apply",
}

// codeDeclarations are the ways in which the files below internal/ name a code.
var codeDeclarations = []struct{ files, pattern string }{
	{files: "**/*.go", pattern: `\bNoticeCode(?: += |\()"(\w+)"`},
	{files: "**/*.go", pattern: `\bWhat(?::| =) +"(\w+)"`},
	{files: "**/*.go", pattern: `\bWithRefusal\("(\w+)"`},
	{files: "gate/*.go", pattern: `\b(?:newRefusal\(|add\(|what :?= )"(\w+)"`},
	{files: "rollout/hosted/*.go", pattern: `\bLayer\w+ += "(\w+)"`},
}

func TestEveryRefusalHasAnEntry(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/refusals.md")
	if err != nil {
		t.Fatal(err)
	}
	completeEntry := regexp.MustCompile(`(?s)^\n[^-\n].*\n- \*\*Usual cause:\*\* \S.*\n- \*\*Way on:\*\* \S`)

	codes := findRefusalCodes(t)
	for _, entry := range strings.Split(string(page), "\n### ")[1:] {
		code, text, _ := strings.Cut(entry, "\n")
		if codes[code] == "" {
			t.Errorf("the entry %s is repeated, or no refusal has that code", code)
		}
		if !completeEntry.MatchString(text) {
			t.Errorf("the entry %s needs a meaning, a usual cause and a way on", code)
		}
		delete(codes, code)
	}
	for code, file := range codes {
		t.Errorf("internal/%s: add the code %s to docs/reference/refusals.md, or to warningCodes if it refuses nothing", file, code)
	}
}

// findRefusalCodes returns each code with a file that names it.
func findRefusalCodes(t *testing.T) map[string]string {
	codes := map[string]string{}
	for _, declaration := range codeDeclarations {
		files, err := doublestar.Glob(os.DirFS(".."), declaration.files)
		if err != nil {
			t.Fatal(err)
		}
		pattern := regexp.MustCompile(declaration.pattern)
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			source, err := os.ReadFile("../" + file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range pattern.FindAllStringSubmatch(string(source), -1) {
				if !slices.Contains(warningCodes, m[1]) {
					codes[m[1]] = file
				}
			}
		}
	}
	return codes
}
