//go:build unix

package cli

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
)

func TestOneJobReportsADeletedStack(t *testing.T) {
	t.Parallel()
	const script = `
stack() { mkdir -p "$1"; printf 'terraform {\n  backend "local" {}\n}\n' >"$1/main.tf"; }
save() { git add -A; git -c user.name=a -c user.email=a@example.test commit -q --allow-empty -m change; git rev-parse HEAD; }
list() { echo "environments: [{name: dev, stacks: [$1]}, {name: staging, stacks: [staging]}, {name: prod, stacks: [$2]}]" >assize.yaml; }
git init -q -b main
stack dev/app; stack staging/app; stack prod/app; stack dev/old; stack other/old
list 'dev, other' prod
`
	for _, tc := range []struct {
		name, key     string
		before, after string // shell commands, before the last apply of the stack and with its deletion
		commitIsGone  bool
		job           string
	}{
		{name: "its folder is still listed", key: "dev/old", job: "dev"},
		{name: "its pattern is deleted with it", key: "other/old", after: "list dev prod", job: "dev"},
		{name: "its folder has joined another environment", key: "other/old", after: "list dev 'prod, other'", job: "dev"},
		{name: "its own file chose the environment", key: "dev/old", before: "echo 'environment: staging' >dev/old/.assize.yaml", job: "staging"},
		{name: "it was applied before the list existed", key: "dev/old", before: "rm assize.yaml", after: "list dev prod", job: "dev"},
		{name: "its environment has been renamed", key: "dev/old", before: "sed 's/name: dev/name: test/' assize.yaml >new; mv new assize.yaml", after: "list dev prod", job: "dev"},
		{name: "its commit is gone", key: "dev/old", commitIsGone: true, job: "dev"},
		{name: "nothing tells its environment", key: "other/old", before: "rm assize.yaml", after: "list dev prod", job: "prod"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			shell := exec.CommandContext(t.Context(), "sh", "-ec", script+tc.before+"\nsave\ngit rm -qr "+tc.key+"\n"+tc.after+"\nsave")
			shell.Dir = t.TempDir()
			shell.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
			shell.Stderr = t.Output()
			out, err := shell.Output()
			if err != nil {
				t.Fatal(err)
			}
			applied := strings.Fields(string(out))[0]
			if tc.commitIsGone {
				applied = strings.Repeat("1", len(applied))
			}
			r, err := repo.Open(t.Context(), shell.Dir)
			if err != nil {
				t.Fatal(err)
			}

			record := rollout.PipelineRecord{Stacks: map[string]rollout.StackProgress{tc.key: {Applied: applied}}}
			var jobs []string
			for _, name := range []string{"dev", "staging", "prod"} {
				c := ciCommand{choice: stackSelection{environments: []string{name}}, job: ci.Job{Checkout: git.At(shell.Dir), Dir: "."}}
				if err := c.assignEnvironments(t.Context(), r, nil, record); err != nil {
					t.Fatal(err)
				}
				if c.isInEnvironment(tc.key) {
					jobs = append(jobs, name)
				}
			}
			if !slices.Equal(jobs, []string{tc.job}) {
				t.Errorf("got the jobs %q, want only %s", jobs, tc.job)
			}
		})
	}
}
