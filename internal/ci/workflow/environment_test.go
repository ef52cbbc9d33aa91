package workflow

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/assize-iac/assize/internal/repo"
)

// listTestEnvironments returns the environments of a repository that has one stack in the folder of each entry.
func listTestEnvironments(t *testing.T, entries []string) []Environment {
	t.Helper()
	files := fstest.MapFS{}
	settings := "environments:\n"
	for _, entry := range entries {
		name, _, _ := strings.Cut(entry, ",")
		settings += "  - {stacks: [" + name + "], name: " + entry + "}\n"
		files[name+"/app/main.tf"] = &fstest.MapFile{Data: []byte("terraform {\n  backend \"local\" {}\n}\n")}
	}
	files[repo.ConfigName] = &fstest.MapFile{Data: []byte(settings)}
	dir := t.TempDir()
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	r, err := repo.Open(t.Context(), dir)
	if err != nil {
		t.Fatal(err)
	}
	environments, err := ListEnvironments(r)
	if err != nil {
		t.Fatal(err)
	}
	return environments
}

// findGitLabJob returns the text of a job, or "".
func findGitLabJob(pipeline []byte, name string) string {
	_, job, _ := strings.Cut(string(pipeline), "\n"+name+":\n")
	job, _, _ = strings.Cut(job, "\n\n")
	return job
}

func TestGitLabJobsFollowTheList(t *testing.T) {
	for _, tc := range []struct {
		name       string
		entries    []string
		unattended string
	}{
		{name: "no shared environment", entries: []string{"dev", "prod"}, unattended: "dev"},
		{name: "a shared one first", entries: []string{"global, shared: true", "dev", "prod"}, unattended: "dev"},
		{name: "a shared one last", entries: []string{"dev", "prod", "sandbox, shared: true"}, unattended: "dev"},
		{name: "only production after a shared one", entries: []string{"global, shared: true", "prod"}},
		{name: "only production before a shared one", entries: []string{"prod", "sandbox, shared: true"}},
		{name: "dev requires approvals", entries: []string{"global, shared: true", "dev, apply: {require_approvals: 1}", "prod"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p := Pipeline{Service: GitLab, Dir: ".", Branches: []string{"main"}, Environments: listTestEnvironments(t, tc.entries)}
			_, text, err := p.Render()
			if err != nil {
				t.Fatal(err)
			}

			previous := ""
			for _, entry := range tc.entries {
				name, _, _ := strings.Cut(entry, ",")
				apply := findGitLabJob(text, "apply-"+name)
				isApproved := strings.Contains(apply, "{job: approve-"+name+",") && findGitLabJob(text, "approve-"+name) != ""
				if isApproved == (name == tc.unattended) {
					t.Errorf("%s needs an approval: %t", name, isApproved)
				}

				// The environment's first job on the branch plans. It starts after the previous apply, even if that has failed.
				first := findGitLabJob(text, "plan-"+name)
				if name == tc.unattended {
					first = apply
				}
				follows := strings.Contains(first, "{job: apply-"+previous+",") && strings.Contains(first, "when: always")
				if follows != (previous != "") || !strings.Contains(first, "--environment "+name) {
					t.Errorf("want a job that plans %s after %q, got:\n%s", name, previous, first)
				}
				// A merge request has no apply jobs, so its plan jobs must not require one.
				if plan := findGitLabJob(text, "plan-"+name); previous != "" && !strings.Contains(plan, "optional: true") {
					t.Errorf("plan-%s requires an apply:\n%s", name, plan)
				}
				previous = name
			}
		})
	}
}
