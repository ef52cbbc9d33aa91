package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSelectForApply(t *testing.T) {
	root := t.TempDir()
	for _, name := range []string{"assize.yaml", "app/main.tf", "web/main.tf", "app/a.tfplan", "app/web"} {
		file := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for name, c := range map[string]struct {
		dir, args, stacks, file string
		all                     bool
		want                    string
	}{
		"both flags":               {stacks: "app", file: "a.tfplan", want: `stack "app", file "a.tfplan"`},
		"a file and --stack":       {args: "a.tfplan", stacks: "app", want: `stack "app", file "a.tfplan"`},
		"a stack and --plan-file":  {args: "app", file: "a.tfplan", want: `stack "app", file "a.tfplan"`},
		"in the stack's directory": {dir: "app", file: "a.tfplan", want: `stack "", file "a.tfplan"`},
		"the path that plan shows": {stacks: "app", file: "app/a.tfplan", want: `stack "app", file "ROOT/app/a.tfplan"`},
		"a missing file":           {stacks: "app", file: "b.tfplan", want: `stack "app", file "b.tfplan"`},
		"--stack is never a file":  {dir: "app", stacks: "web", want: `stack "web", file ""`},
		"nor is the first of two":  {stacks: "web app", want: "several: [web app]"},
		"an argument may be one":   {dir: "app", args: "web", want: `stack "", file "web"`},
		"a file and two stacks":    {stacks: "app web", file: "a.tfplan", want: "requires a single stack"},
		"a file and a pattern":     {stacks: "a*", file: "a.tfplan", want: "requires a single stack"},
		"a file and --all":         {all: true, file: "a.tfplan", want: "requires a single stack"},
	} {
		selection := stackSelection{dir: filepath.Join(root, c.dir), flagged: strings.Fields(c.stacks), all: c.all}
		at, file, err := selection.selectForApply(strings.Fields(c.args), c.file)
		got := fmt.Sprint("several: ", selection.args)
		if err != nil {
			got = err.Error()
		} else if at != nil {
			got = fmt.Sprintf("stack %q, file %q", at.key, strings.Replace(file, root, "ROOT", 1))
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
