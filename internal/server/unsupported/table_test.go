package unsupported

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
)

func TestPage(t *testing.T) {
	const path, rule = "../../../docs/reference/unsupported.md", "|---|---|---|\n"
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want, _, _ := strings.Cut(string(page), rule)
	want += rule
	var names []string
	for i, s := range table {
		switch {
		case s.Attribute == "":
			names = append(names, "all")
		case s.Values == nil:
			names = append(names, "`"+s.Attribute+"`")
		default:
			names = append(names, "`"+s.Attribute+"` = `"+strings.Join(s.Values, "` or `")+"`")
		}
		if i+1 == len(table) || table[i+1].Resource != s.Resource || table[i+1].Reason != s.Reason {
			want += fmt.Sprintf("| %s | %s | %s |\n", s.Resource, strings.Join(names, ", "), s.Reason)
			names = nil
		}
	}
	if testkit.IsUpdating() {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if string(page) != want {
		t.Error("docs/reference/unsupported.md is out of date; run this test with -update")
	}
}
