//go:build integration

package repo_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
)

const unitText = "include { path = find_in_parent_folders(\"root.hcl\") }\nterraform { source = \"${get_repo_root()}/code//service\" }\n"

// TestUnitsInPullRequests scans a change as the server does, beside its base.
func TestUnitsInPullRequests(t *testing.T) {
	t.Setenv("GITHUB_ACTIONS", "")
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	baseDir := t.TempDir()
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"assize.yaml":               "terragrunt: {enabled: true}",
		"root.hcl":                  "remote_state {\nbackend = \"s3\"\nconfig = { bucket = \"b\", key = path_relative_to_include() }\n}\n",
		"code/service/main.tf":      "terraform {\nbackend \"s3\" {}\n}\n",
		"vpc/terragrunt.hcl":        unitText,
		"app/terragrunt.hcl":        unitText + "dependency \"vpc\" { config_path = \"../vpc\" }\n",
		"shop/terragrunt.stack.hcl": "unit \"web\" {\nsource = \"../template\"\npath = \"web\"\n}\n",
		"template/terragrunt.hcl":   unitText,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(baseDir, files); err != nil {
		t.Fatal(err)
	}
	run := func(dir string, args ...string) string {
		out, err := exec.Command("git", append([]string{"-C", dir, "-c", "user.name=test", "-c", "user.email=test@example.invalid"}, args...)...).CombinedOutput()
		if err != nil {
			t.Fatalf("git %q: %v: %s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	run(baseDir, "init", "-q")
	run(baseDir, "add", "-A")
	run(baseDir, "commit", "-qm", "base")
	base, err := repo.OpenCheckout(git.MirrorCheckout(baseDir), "acme/infra", repo.External{})
	if err != nil {
		t.Fatal(err)
	}
	const web = "shop/.terragrunt-stack/web"
	for _, c := range []struct{ file, text, affected, unreadable, removed, refusal string }{
		{file: "code/service/main.tf", affected: "app " + web + " vpc"},
		{file: "template/terraform.tfvars", affected: web},
		{file: "vpc/terragrunt.hcl", text: "locals {", affected: "app vpc", unreadable: "vpc"},
		{file: "vpc/terragrunt.hcl", text: unitText + "dependencies { paths = [\"../app\"] }", affected: "app vpc", unreadable: "app vpc"},
		{file: "root.hcl", text: "locals {", affected: "app " + web + " vpc", unreadable: "app " + web + " vpc"},
		{file: "shop/terragrunt.stack.hcl", text: "unit {", affected: "shop", unreadable: "shop"},
		{file: "shop/terragrunt.stack.hcl", removed: web},
		{file: "assize.yaml", affected: "code/service"},
		{file: "app/terragrunt.hcl", text: unitText + "inputs = values.x", refusal: "app has changed, but is no longer a stack"},
	} {
		headDir := t.TempDir()
		run(baseDir, "clone", "-q", ".", headDir)
		if err := os.WriteFile(filepath.Join(headDir, c.file), []byte(c.text+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		run(headDir, "add", "-A")
		run(headDir, "commit", "-qm", "change")
		head, err := repo.OpenCheckout(git.MirrorCheckout(headDir), "acme/infra", repo.External{})
		if err == nil {
			err = head.IncludeUnreadable(base)
		}
		if err != nil {
			t.Fatal(err)
		}
		a, err := head.AffectedUnder(t.Context(), base, run(baseDir, "rev-parse", "HEAD"))
		if c.refusal != "" || err != nil {
			if c.refusal == "" || err == nil || !strings.Contains(err.Error(), c.refusal) {
				t.Errorf("%s: got %v, want %q", c.file, err, c.refusal)
			}
			continue
		}
		var affected, unreadable, removed []string
		for _, k := range head.Keys() {
			for _, s := range a.Stacks {
				if s.Key == k.String() {
					affected = append(affected, s.Key)
				}
			}
			if _, broken := head.Unreadable(k.Path); broken {
				unreadable = append(unreadable, k.Path)
			}
		}
		for _, s := range a.Removed {
			removed = append(removed, s.Key)
		}
		got := []string{strings.Join(slices.Compact(affected), " "), strings.Join(unreadable, " "), strings.Join(removed, " ")}
		if want := []string{c.affected, c.unreadable, c.removed}; !slices.Equal(got, want) {
			t.Errorf("%s with %q: affected, unreadable and removed are %q, want %q", c.file, c.text, got, want)
		}
	}
}
