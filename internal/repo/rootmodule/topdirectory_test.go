package rootmodule_test

import (
	"testing"

	"github.com/assize-iac/assize/internal/repo/rootmodule"
)

func TestTopDirectoryUse(t *testing.T) {
	const locals = "locals {\n  here = abspath(path.module)\n  parts = split(\"/\", local.here)\n}\n"
	for _, c := range []struct {
		dir, expression string
		found, fallback bool
	}{
		{".", `"ex-${basename(path.cwd)}"`, true, false},
		{".", `md5(basename(abspath(path.root)))`, true, false},
		{".", `"/ssm/${basename(local.here)}"`, true, false},
		{".", `local.parts[length(local.parts) - 1]`, true, false},
		{".", `reverse(local.parts)[0]`, true, false},
		{".", `regex("[^/]+$", path.cwd)`, true, false},
		{".", `replace(path.cwd, "/.*[/]/", "")`, true, false},
		{"app", `basename(dirname(path.cwd))`, true, false},
		{"app", `basename(abspath("${path.module}/.."))`, true, false},
		{".", `coalesce(var.name, basename(path.cwd))`, true, true},
		{".", `var.name == "" ? basename(path.cwd) : var.name`, true, true},
		{"app", `[basename(path.cwd), reverse(local.parts)[0]]`, false, false},
		{"prod/app", `basename(dirname(path.cwd))`, false, false},
		{".", `[path.cwd, dirname(path.cwd), abspath("x"), basename(abspath("x")), basename(path.module)]`, false, false},
		{".", `[trimprefix(path.cwd, "/"), replace(path.cwd, "\\", "/")]`, false, false},
	} {
		sources := map[string]map[string][]byte{"": {"locals.tf": []byte(locals), "main.tf": []byte("output \"o\" {\n  value = " + c.expression + "\n}")}}
		position, fallback := rootmodule.TopDirectoryUse(sources, c.dir)
		if want := map[bool]string{true: "main.tf:2"}[c.found]; position != want || fallback != c.fallback {
			t.Errorf("%s in %s: got %q, %t", c.expression, c.dir, position, fallback)
		}
	}
	for expression, want := range map[string]string{"basename(path.cwd)": "m.tf.json:1 of module net", "basename(abspath(path.module))": ""} {
		sources := map[string]map[string][]byte{"net": {"m.tf.json": []byte(`{"output": {"o": {"value": "${` + expression + `}"}}}`)}}
		if position, _ := rootmodule.TopDirectoryUse(sources, "."); position != want {
			t.Errorf("%s in a module: got %q", expression, position)
		}
	}
}
