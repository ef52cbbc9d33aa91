package settings_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/settings/template"
	"github.com/assize-iac/assize/internal/support/problem"
)

// assertLocated requires a problem to name its file and give a hint.
func assertLocated(t *testing.T, file string, err error) {
	if err == nil {
		return
	}
	if !strings.HasPrefix(err.Error(), file+":") || problem.Hint(err) == "" {
		t.Errorf("error without a position or hint: %q", err)
	}
}

// FuzzParseRoot checks that any file is rejected, resolves, or fails with a position.
func FuzzParseRoot(f *testing.F) {
	f.Fuzz(func(t *testing.T, data []byte) {
		root, err := settings.ParseRoot("assize.yaml", data)
		if (root == nil) == (err == nil) {
			t.Fatalf("%v and %v", root, err)
		}
		assertLocated(t, "assize.yaml", err)
		if err != nil {
			return
		}
		assertResolves(t, root, &settings.Directory{}, "assize.yaml")
		for _, p := range root.Policies {
			if p.Path == "" || p.Enforcement == "" {
				t.Errorf("policy without a path or enforcement level: %+v", p)
			}
			p.Binds("infra/prod")
		}
	})
}

// FuzzParseDirectory fuzzes the parser of a directory's settings file.
func FuzzParseDirectory(f *testing.F) {
	f.Fuzz(func(t *testing.T, data []byte) {
		dir, err := settings.ParseDirectory(".assize.yaml", data)
		if (dir == nil) == (err == nil) {
			t.Fatalf("%v and %v", dir, err)
		}
		assertLocated(t, ".assize.yaml", err)
		if err != nil {
			return
		}
		assertResolves(t, &settings.Root{}, dir, ".assize.yaml")
	})
}

// assertResolves requires each instance to resolve or fail with a position, and rendered values to
// stay within the limit.
func assertResolves(t *testing.T, root *settings.Root, dir *settings.Directory, file string) {
	all, _, err := settings.Instances(root, "infra/prod", dir, []string{"a.tfvars", "b.c.tfvars"})
	assertLocated(t, file, err)
	for _, in := range all {
		e, err := settings.Resolve(root, "infra/prod", dir, in.Name, in.VarFile)
		assertLocated(t, file, err)
		if err == nil && e.Environment == "" {
			t.Errorf("no environment: %+v", e)
		}
		for name, v := range e.Env {
			for _, value := range []*string{v.Plan, v.Apply, v.Drift} {
				if value != nil && len(*value) > max(template.Max, 1<<16) {
					t.Errorf("%s has %d bytes", name, len(*value))
				}
			}
		}
	}
}
