//go:build integration

package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
)

// openChange commits base and then head over it, and scans the result. An empty text deletes the file.
func openChange(t *testing.T, base, head map[string]string) *repo.Repository {
	t.Setenv("GITHUB_ACTIONS", "")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	dir := t.TempDir()
	common := map[string]string{
		"assize.yaml":          "terragrunt: {enabled: true}",
		"root.hcl":             "remote_state {\nbackend = \"s3\"\nconfig = { bucket = \"b\", key = path_relative_to_include() }\n}\n",
		"code/service/main.tf": "output \"id\" { value = 1 }\noutput \"hidden\" {\nvalue = 1\nsensitive = true\n}\n",
		"db/terragrunt.hcl":    unitText,
		"app/terragrunt.hcl":   unitText,
	}
	for _, files := range []map[string]string{common, base, head} {
		for name, text := range files {
			file := filepath.Join(dir, name)
			err := os.MkdirAll(filepath.Dir(file), 0o755)
			if err == nil && text == "" {
				err = os.Remove(file)
			} else if err == nil {
				err = os.WriteFile(file, []byte(text), 0o644)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		commit := exec.Command("sh", "-c", "git init -q && git add -A && git -c user.name=test -c user.email=test@example.invalid commit -qm change")
		commit.Dir = dir
		if out, err := commit.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	r, err := repo.OpenCheckout(git.MirrorCheckout(dir), "acme/infra", repo.External{})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestUnitsThatAreNoLongerExcluded(t *testing.T) {
	type files = map[string]string
	const excluding = unitText + "dependencies { paths = [\"../db\"] }\nexclude {\nif = file(\"../off\") == \"yes\"\nactions = [\"all\"]\nexclude_dependencies = true\n}\n"
	for name, c := range map[string]struct {
		base, head files
		want       string
	}{
		"line removed":      {files{".terragrunt-excludes": "app\ndb"}, files{".terragrunt-excludes": "app"}, "db"},
		"file removed":      {files{".terragrunt-filters": "!./db"}, files{".terragrunt-filters": ""}, "db"},
		"filter widened":    {files{".terragrunt-filters": "app"}, files{".terragrunt-filters": "app\ndb"}, "db"},
		"comment added":     {files{".terragrunt-excludes": "app"}, files{".terragrunt-excludes": "app\n# why"}, ""},
		"block removed":     {files{"app/terragrunt.hcl": excluding, "off": "yes"}, files{"app/terragrunt.hcl": unitText}, "app db"},
		"condition changed": {files{"app/terragrunt.hcl": excluding, "off": "yes"}, files{"off": "no"}, "app db"},
	} {
		a, err := openChange(t, c.base, c.head).Affected(t.Context(), "HEAD~1")
		var keys []string
		for _, s := range a.Stacks {
			keys = append(keys, s.Key)
		}
		if got := strings.Join(keys, " "); err != nil || got != c.want {
			t.Errorf("%s: got %q, %v; want %q", name, got, err, c.want)
		}
	}
}

func TestMovedUnitNamesBothStates(t *testing.T) {
	r := openChange(t, map[string]string{"app/terragrunt.hcl": unitText + "inputs = { v = 1 }"},
		map[string]string{"app/terragrunt.hcl": "", "web/terragrunt.hcl": unitText + "inputs = { v = 1 }"})
	a, err := r.Affected(t.Context(), "HEAD~1")
	want := "stack app has moved to web: move the state too, from s3 b/app to s3 b/web, or its resources will be created again"
	if got := strings.Join(a.Warnings, "\n"); err != nil || !strings.Contains(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestFormerSecretInputs(t *testing.T) {
	const (
		block  = "dependency \"db\" { config_path = \"../db\" }\n"
		secret = block + "inputs = { v = dependency.db.outputs.hidden }"
		remote = "include { path = find_in_parent_folders(\"root.hcl\") }\nterraform { source = \"tfr:///a/b/c?version=1.0.0\" }\n"
	)
	for name, c := range map[string]struct{ db, was, now, want string }{
		"still used":    {unitText, secret, secret + "\n", ""},
		"replaced":      {unitText, secret, "inputs = { v = 1 }", "v"},
		"input removed": {unitText, secret, "", "* v"},
		"public":        {unitText, block + "inputs = { v = dependency.db.outputs.id }", "", ""},
		"all outputs":   {unitText, block + "inputs = dependency.db.outputs", "", "* hidden"},

		// The dependency is still read, but its secret may have been rotated.
		"all, then some":      {unitText, block + "inputs = merge(dependency.db.outputs, { z = 1 })", block + "inputs = { hidden = 1 }", "* hidden"},
		"all, then in one":    {unitText, block + "inputs = dependency.db.outputs", block + "inputs = { v = dependency.db.outputs }", "* hidden"},
		"all, still":          {unitText, block + "inputs = dependency.db.outputs", block + "inputs = merge(dependency.db.outputs, { z = 1 })", ""},
		"object overridden":   {unitText, block + "inputs = dependency.db.outputs.hidden", block + "inputs = merge(dependency.db.outputs.hidden, { z = 1 })", "z"},
		"only the input":      {unitText, secret, block, "* v"},
		"generated, an input": {unitText, block + "generate \"g\" {\npath = \"g.tf\"\ncontents = dependency.db.outputs.hidden\n}", secret, "*"},
		"remote, still read":  {remote, secret, block + "inputs = { v = 1 }", "v"},
		"remote, all":         {remote, block + "inputs = dependency.db.outputs", block, "*"},

		"generated":      {unitText, block + "generate \"g\" {\npath = \"g.tf\"\ncontents = dependency.db.outputs.hidden\n}", "", "*"},
		"remote module":  {remote, block + "inputs = { v = dependency.db.outputs.id }", "", "v"},
		"remote, a name": {remote, block + "inputs = { v = dependency.db.outputs.password }", "", "* v"},
	} {
		r := openChange(t, map[string]string{"db/terragrunt.hcl": c.db, "app/terragrunt.hcl": unitText + c.was}, map[string]string{"app/terragrunt.hcl": unitText + c.now})
		if got := strings.Join(r.FormerSecretInputs(t.Context(), []string{"app"})["app"], " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFormerSecretInputsBehindRelay(t *testing.T) {
	const (
		read   = "data \"terraform_remote_state\" \"s\" { backend = \"local\" }\n"
		call   = "module \"child\" { source = \"./child\" }\n"
		input  = "dependency \"keys\" { config_path = \"../keys\" }\ninputs = { v = dependency.keys.outputs.id }"
		remote = "include { path = find_in_parent_folders(\"root.hcl\") }\nterraform { source = \"tfr:///a/b/c?version=1.0.0\" }\n"
	)
	type files = map[string]string
	for name, c := range map[string]struct {
		base files
		want string
	}{
		"a read":              {files{"code/service/more.tf": read}, "v"},
		"a read in a child":   {files{"code/service/more.tf": call, "code/service/child/main.tf": read}, "v"},
		"a child without one": {files{"code/service/more.tf": call, "code/service/child/main.tf": "# no \"terraform_remote_state\"\n"}, ""},
		"a downloaded unit":   {files{"db/terragrunt.hcl": unitText + input, "keys/terragrunt.hcl": remote}, "v"},
		"a harmless output":   {files{"db/terragrunt.hcl": unitText + input, "keys/terragrunt.hcl": unitText}, ""},
	} {
		c.base["app/terragrunt.hcl"] = unitText + "dependency \"db\" { config_path = \"../db\" }\ninputs = { v = dependency.db.outputs.id }"
		r := openChange(t, c.base, files{"app/terragrunt.hcl": unitText})
		if got := strings.Join(r.FormerSecretInputs(t.Context(), []string{"app"})["app"], " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestFormerSecretInputsAfterDependencyDropsOutput(t *testing.T) {
	r := openChange(t, map[string]string{"app/terragrunt.hcl": unitText + "dependency \"db\" { config_path = \"../db\" }\ninputs = dependency.db.outputs"},
		map[string]string{"code/service/main.tf": "output \"id\" { value = 1 }"})
	if got := strings.Join(r.FormerSecretInputs(t.Context(), []string{"app"})["app"], " "); got != "* hidden" {
		t.Errorf("got %q", got)
	}
}

func TestFormerSecretInputsAfterLaterEdits(t *testing.T) {
	r := openChange(t, map[string]string{"app/terragrunt.hcl": unitText + "dependency \"db\" { config_path = \"../db\" }\ninputs = { v = dependency.db.outputs.hidden }"},
		map[string]string{"app/terragrunt.hcl": unitText + "inputs = { v = 1 }"})
	for inputs, want := range map[string]string{"{ v = 1, w = 2 }": "v", "{ v = 2 }": ""} {
		if err := os.WriteFile(filepath.Join(r.Config.Root, "app", "terragrunt.hcl"), []byte(unitText+"inputs = "+inputs), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(r.FormerSecretInputs(t.Context(), []string{"app"})["app"], " "); got != want {
			t.Errorf("%s: got %q, want %q", inputs, got, want)
		}
	}
}
