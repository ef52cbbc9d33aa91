package check_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/check"
)

func TestRenamedFileKeepsItsIgnores(t *testing.T) {
	text := []byte("# tflint-ignore-file: r\nvariable \"a\" {}\n")
	for _, tc := range []struct {
		from, to string
		counts   bool
	}{{"a.tf", "b.tf", false}, {"a.tofu", "b.tofu", false}, {"a.tofu", "main.tofu", true}, {"a.tf", "a_override.tf", true}} {
		before, after := map[string][]byte{"main.tf": {}, tc.from: text}, map[string][]byte{"main.tf": {}, tc.to: text}
		_, whole := check.ChangedCode([]string{tc.from, tc.to}, nil, before, after)["./"]
		if isNew := check.FindNewIgnores(before, after).Affects(tc.to); whole != tc.counts || isNew != tc.counts {
			t.Errorf("%+v: the module counts: %t; the comment is new: %t", tc, whole, isNew)
		}
	}
}

func TestMovedCode(t *testing.T) {
	const (
		comment, ignore = "// old\n", "# tflint-ignore: r\n"
		a, b, data      = "variable \"a\" {}\n", "variable \"b\" {}\n", "data \"d\" \"d\" { x = local.x }\n"
		vars, json      = comment + a + ignore + b, `{"variable": {"j": {}}}`
	)
	base := map[string][]byte{"s/vars.tf": []byte(vars), "s/data.tf": []byte(data), "s/j.tf.json": []byte(json), "m/main.tf": []byte(a)}
	for name, tc := range map[string]struct {
		edits   map[string]string // an empty text deletes the file
		message string
		want    string // the lines on which a result blocks
	}{
		"file renamed":           {edits: map[string]string{"s/vars.tf": "", "s/v.tf": vars}},
		"JSON renamed":           {edits: map[string]string{"s/j.tf.json": "", "s/k.tf.json": json}},
		"file split":             {edits: map[string]string{"s/vars.tf": comment + a, "s/b.tf": ignore + b}},
		"blocks reordered":       {edits: map[string]string{"s/vars.tf": ignore + b + comment + a}},
		"renamed in a module":    {edits: map[string]string{"m/main.tf": "", "m/a.tf": a}},
		"module moved":           {edits: map[string]string{"m/main.tf": "", "n/main.tf": a}},
		"module copied":          {edits: map[string]string{"n/main.tf": a}, want: "n/main.tf:1"},
		"renamed and extended":   {edits: map[string]string{"s/vars.tf": "", "s/v.tf": vars + "// new\nvariable \"c\" {}\n"}, want: "s/v.tf:5 s/v.tf:6"},
		"renamed and edited":     {edits: map[string]string{"s/vars.tf": "", "s/v.tf": strings.Replace(vars, "{}", "{ default = 1 }", 1)}, want: "s/v.tf:2"},
		"ignore comment removed": {edits: map[string]string{"s/vars.tf": "", "s/v.tf": comment + a + b}, want: "s/v.tf:3"},
		"a rule on file names":   {edits: map[string]string{"s/data.tf": "", "s/d.tf": data}, message: "move it from d.tf", want: "s/d.tf:1"},
	} {
		head, hunks := maps.Clone(base), map[string][]check.Lines{}
		for file, text := range tc.edits {
			head[file], hunks[file] = []byte(text), []check.Lines{{First: 1, Last: 99}}
			if text == "" {
				delete(head, file)
			}
		}
		subject := check.Subject{Plan: planOf(t, `"m": {"source": "../m", "module": {}}`), Dir: "s",
			Changed: check.ChangedCode(slices.Collect(maps.Keys(tc.edits)), hunks, base, head)}
		var got []string
		for _, file := range slices.Sorted(maps.Keys(head)) {
			for i := range strings.Split(strings.TrimSpace(string(head[file])), "\n") {
				r := locateIn(head, ".", check.Result{Message: tc.message, File: file, Lines: check.Lines{First: i + 1, Last: i + 1}})
				if findings, _ := check.Findings(r, subject); len(findings) > 0 {
					got = append(got, fmt.Sprintf("%s:%d", file, i+1))
				}
			}
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: %q block, want %q", name, got, tc.want)
		}
	}
}

func TestCallFollowsItsModule(t *testing.T) {
	call := func(source string) []byte { return []byte(`module "m" { source = "` + source + `" }`) }
	code := []byte(`variable "a" {}`)
	before := map[string][]byte{"s/main.tf": call("../m"), "m/main.tf": code}
	for source, want := range map[string]bool{"./n": false, "../elsewhere": true} {
		after := map[string][]byte{"s/main.tf": call(source), "s/n/main.tf": code}
		if changed := check.ChangedCode([]string{"s/main.tf", "m/main.tf", "s/n/main.tf"}, nil, before, after); (len(changed) > 0) != want {
			t.Errorf("%s: changed code is %v", source, changed)
		}
	}
}
