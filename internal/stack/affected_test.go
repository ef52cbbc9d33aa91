package stack

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
)

// sampleMonorepo returns the repository for the tests of the affected set.
func sampleMonorepo() Scanned {
	return Scanned{
		Repo: "acme/infra",
		Stacks: []Stack{
			newStack("net:prod").withCalls(localCall("modules/vpc")).withWatchPaths("infra.tfbackend"),
			newStack("net:staging").withCalls(localCall("modules/vpc")),
			newStack("net/inner"),
			newStack("netting"),
			newStack("eks:prod").withReads(s3State("net:prod")).withCalls(gitCall("acme/infra//modules/vpc", "v1")),
			newStack("apps:prod", "eks"),
			newStack("mon:prod", "apps", "net").withReads(s3State("eks:prod")),
			newStack("late", "gone", "acme/other//net"),
		},
		Modules: []Module{
			{Path: "modules/vpc", Calls: []Call{localCall("modules/tags")}},
			{Path: "modules/tags"},
			{Path: "modules/tagsoup"},
		},
	}
}

func TestAffected(t *testing.T) {
	tests := []struct {
		description string
		c           Changes
		want        string
	}{
		{"nothing changed, nothing is affected", Changes{}, ""},
		{
			"a changed path belongs to the deepest enclosing stack directory only",
			Changes{Paths: []string{"net/inner/main.tf"}},
			"net/inner changed=net/inner/main.tf",
		},
		{
			"and affects every workspace of that directory; dependents follow, with the reason of the edge",
			Changes{Paths: []string{"net/main.tf"}},
			`apps:prod dependent=eks:prod
			eks:prod reads_state=net:prod
			mon:prod reads_state=eks:prod dependent=apps:prod dependent=net:prod
			net:prod changed=net/main.tf
			net:staging changed=net/main.tf`,
		},
		{
			"a prefix name never confuses",
			Changes{Paths: []string{"netting/a", "modules/tagsoup/a", "ne", "modules/tag", "net.tf", "net-x/a"}},
			"netting changed=netting/a",
		},
		{
			"paths under .terraform are ignored, the lock file is not under it",
			Changes{Paths: []string{"netting/.terraform/modules/a.tf", ".terraform/x", "netting/.terraform.lock.hcl"}},
			"netting changed=netting/.terraform.lock.hcl",
		},
		{
			"ignored paths affect nothing",
			Changes{Paths: []string{"netting/README.md", "modules/vpc/README.md"}, Ignore: func(p string) bool { return strings.HasSuffix(p, ".md") }},
			"",
		},
		{
			"A changed path equal to a stack's watch path affects that stack with reason watch_path",
			Changes{Paths: []string{"infra.tfbackend", "infra.tfbackend2"}, Only: true},
			"net:prod watch_path=infra.tfbackend",
		},
		{
			"a path in a local module affects its users, transitively through modules; git modules never match",
			Changes{Paths: []string{"modules/tags/a.tf"}, Only: true},
			"net:prod module=modules/tags\nnet:staging module=modules/tags",
		},
		{
			"the nearest changed module is named",
			Changes{Paths: []string{"modules/tags/a.tf", "modules/vpc/a.tf"}, Only: true},
			"net:prod module=modules/vpc\nnet:staging module=modules/vpc",
		},
		{
			"a requested stack does not select its dependents",
			Changes{Requested: parseKeys("net:prod eks:prod")},
			"eks:prod requested=eks:prod\nnet:prod requested=net:prod",
		},
		{
			"reasons, in order: changed, watch_path, module, reads_state, dependent, requested",
			Changes{Paths: []string{"net/main.tf", "modules/vpc/a", "infra.tfbackend", "mon/x"}, Requested: parseKeys("mon:prod net:prod")},
			`apps:prod dependent=eks:prod
			eks:prod reads_state=net:prod
			mon:prod changed=mon/x reads_state=eks:prod dependent=apps:prod dependent=net:prod requested=mon:prod
			net:prod changed=net/main.tf watch_path=infra.tfbackend module=modules/vpc requested=net:prod
			net:staging changed=net/main.tf module=modules/vpc`,
		},
		{
			"a changed directory, such as a submodule, changes all that is in it",
			Changes{Paths: []string{"net", "modules"}, Only: true},
			`net/inner changed=net
			net:prod changed=net module=modules/vpc
			net:staging changed=net module=modules/vpc`,
		},
		{
			"a stack that depends on a deleted stack is affected",
			Changes{Paths: []string{"gone/main.tf"}, Deleted: parseKeys("gone")},
			"late dependent=gone",
		},
		{
			"renamed directory: both",
			Changes{Renamed: []Rename{{"apps/a.tf", "eks/a.tf"}}, Only: true},
			"apps:prod changed=apps/a.tf\neks:prod changed=eks/a.tf",
		},
	}
	g := tryBuild(t, sampleMonorepo())
	for _, tt := range tests {
		t.Run(tt.description, func(t *testing.T) {
			if diff := cmp.Diff(wantLines(tt.want), affectedText(t, g, tt.c)); diff != "" {
				t.Errorf("affected (-want +got):\n%s", diff)
			}
		})
	}
}

// TestExternalStacks checks that Git and registry modules never match changed paths, however their
// keys are spelt.
func TestExternalStacks(t *testing.T) {
	for _, kind := range []SourceKind{GitModule, RegistryModule, ArchiveModule} {
		for _, key := range []string{"acme/infra//modules/vpc", "modules/vpc", "registry:acme/vpc/aws"} {
			g := tryBuild(t, Scanned{Repo: "acme/infra", Stacks: []Stack{newStack("net").withCalls(Call{Name: "m", Source: key, Kind: kind, Key: key, Ref: "v1"})}})
			for _, path := range []string{"modules/vpc/main.tf", "modules/vpc", key, key + "/main.tf", key + "@v1/main.tf"} {
				if got := affectedText(t, g, Changes{Paths: []string{path}}); got != "" {
					t.Errorf("%s module %s: %s affects %s", kind, key, path, got)
				}
			}
		}
	}
}

func TestRemoved(t *testing.T) {
	g := tryBuild(t, sampleMonorepo())
	a, err := Affected(g, Changes{
		Deleted: parseKeys("old net net:dev gone lib/x apps:prod"),
		Renamed: []Rename{{"old/main.tf", "netting/main.tf"}, {"old/a.tf", "netting/a.tf"}, {"old/b.tf", "eks/b.tf"}, {"lib", "nowhere"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	want := []api.RemovedStack{{Key: "gone"}, {Key: "lib/x"}, {Key: "net:dev"}, {Key: "old", RenamedTo: "netting"}}
	if diff := cmp.Diff(want, a.Removed); diff != "" {
		t.Errorf("removed (-want +got):\n%s", diff)
	}
	text := strings.Join(a.Warnings, "\n")
	for _, want := range []string{"stack gone was removed from the repository", "run assize destroy net:dev", "stack old has moved to netting"} {
		if !strings.Contains(text, want) {
			t.Errorf("warnings do not say %q:\n%s", want, text)
		}
	}
}

func TestRenameCarry(t *testing.T) {
	for _, tt := range []struct{ from, to, dir, want string }{
		{"a", "b", "a", "b"},
		{"a", "b", "a/x", "b/x"},
		{"a", "b", "ab", ""},
		{"a/x/main.tf", "b/main.tf", "a/x", "b"},
		{"a/x/d/main.tf", "b/d/main.tf", "a/x", "b"},
		{"ax/main.tf", "b/main.tf", "a", ""},
	} {
		if got := (Rename{tt.from, tt.to}).movedDir(tt.dir); got != tt.want {
			t.Errorf("%s => %s carries %s to %q, want %q", tt.from, tt.to, tt.dir, got, tt.want)
		}
	}
}

// TestNested changes paths that belong to a stack and to a module at once.
func TestNested(t *testing.T) {
	g := tryBuild(t, Scanned{
		Stacks: []Stack{
			newStack("infra").withCalls(localCall("infra/modules/a")),
			newStack("modules/b/example").withCalls(localCall("modules/b")),
			newStack("user").withCalls(localCall("infra/modules/a"), localCall("called"), localCall("modules/b"), localCall("modules/missing")),
			newStack("called:x").withCalls(localCall("modules/b")).withReads(s3State("infra")), newStack("called:y"),
		},
		Modules: []Module{{Path: "infra/modules/a"}, {Path: "modules/b"}, {Path: "modules/b/inner"}},
	})
	for _, tt := range []struct{ description, path, want string }{
		{"a module in a stack's directory", "infra/modules/a/x", "infra changed=infra/modules/a/x module=infra/modules/a\nuser module=infra/modules/a"},
		{"a stack in a module's directory", "modules/b/example/x", "called:x module=modules/b\nmodules/b/example changed=modules/b/example/x module=modules/b\nuser module=modules/b"},
		{"a module in a module's directory", "modules/b/inner/x", ""},
		{"a stack that is called as a module", "called/x", "called:x changed=called/x\ncalled:y changed=called/x\nuser module=called"},
		{"a module that is called and gone", "modules/missing/x", "user module=modules/missing"},
	} {
		t.Run(tt.description, func(t *testing.T) {
			if diff := cmp.Diff(wantLines(tt.want), affectedText(t, g, Changes{Paths: []string{tt.path}, Only: true})); diff != "" {
				t.Errorf("affected (-want +got):\n%s", diff)
			}
		})
	}
}

// TestRoot checks that a stack at the root owns every path that no other stack does.
func TestRoot(t *testing.T) {
	g := tryBuild(t, Scanned{Stacks: []Stack{newStack("."), newStack("a"), newStack("b", ".")}})
	want := ". changed=c/x changed=main.tf\na changed=a/x\nb dependent=.\n"
	if diff := cmp.Diff(want, affectedText(t, g, Changes{Paths: []string{"./main.tf", "c/x", "a/x"}})); diff != "" {
		t.Errorf("affected (-want +got):\n%s", diff)
	}
}
