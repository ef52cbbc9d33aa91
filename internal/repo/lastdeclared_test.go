package repo

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/stack"
)

func TestLastDeclared(t *testing.T) {
	const (
		create = "mkdir db; touch db/main.tf db/README; "
		strict = "echo 'apply: {require_approvals: 2}' >db/.assize.yaml"
		prod   = "echo 'instances: {dev: {}, prod: {apply: {require_approvals: 3}}}' >db/.assize.yaml"
		never  = -1
	)
	for name, tt := range map[string]struct {
		commits   []string
		instance  string
		approvals int
	}{
		"never there":            {commits: []string{"touch other.tf"}, approvals: never},
		"deleted":                {commits: []string{create + strict, "rm -r db", "touch later"}, approvals: 2},
		"deleted in steps":       {commits: []string{create + strict, "rm db/main.tf", "rm db/.assize.yaml", "rm -r db"}, approvals: 2},
		"lowered before":         {commits: []string{create + strict, "rm db/.assize.yaml", "rm -r db"}, approvals: 0},
		"broken before":          {commits: []string{create + strict, "echo [ >db/.assize.yaml", "rm -r db"}, approvals: 2},
		"linked settings":        {commits: []string{create + strict + "; mv db/.assize.yaml shared; ln -s ../shared db/.assize.yaml", "rm -r db shared"}, approvals: 2},
		"root raised since":      {commits: []string{create, "rm -r db", "echo 'apply: {require_approvals: 1}' >assize.yaml"}, approvals: 1},
		"settings added since":   {commits: []string{create, "rm -r db", "mkdir db; " + strict}, approvals: 2},
		"instance removed":       {commits: []string{create + prod, "echo 'instances: {dev: {}}' >db/.assize.yaml"}, instance: "prod", approvals: 3},
		"instance never defined": {commits: []string{create + prod, "rm -r db"}, instance: "test", approvals: never},
		"instance of a var file": {commits: []string{create + strict + "; touch db/dev.tfvars db/prod.tfvars; echo 'stacks: {instances: {from_var_files: \"*.tfvars\"}}' >assize.yaml",
			"rm db/prod.tfvars", "rm db/.assize.yaml"}, instance: "prod", approvals: 2},
	} {
		t.Run(name, func(t *testing.T) {
			const commit = "\ngit add -A; git -c user.name=ann -c user.email=ann@example.test commit -qm Change\n"
			script := exec.CommandContext(t.Context(), "sh", "-ec", "git init -q\n"+strings.Join(tt.commits, commit)+commit)
			script.Dir = t.TempDir()
			script.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
			if out, err := script.CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			cfg, err := Settings(script.Dir)
			if err != nil {
				t.Fatal(err)
			}

			k := stack.Key{Path: "db", Instance: tt.instance}
			all, err := cfg.LastDeclared(t.Context(), git.MirrorCheckout(cfg.Root), "HEAD", []stack.Key{k})
			got := never
			if d, found := all[k]; found {
				got = d.Requirements.Approvals.Value
			}
			if got != tt.approvals || err != nil {
				t.Errorf("got %d approvals and %v, want %d", got, err, tt.approvals)
			}
		})
	}
}
