package stack

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// TestEdges checks the graph against its requirements. Those without a source come from
// docs/concepts/stacks.md.
func TestEdges(t *testing.T) {
	tests := []struct {
		description string
		scanned     Scanned
		want        string // edges
		warnings    string
	}{
		{
			description: "A stack key is path or path:instance; paths are relative, without ./ and without a trailing /",
			scanned:     Scanned{Stacks: []Stack{newStack("infra/vpc"), newStack("infra/eks", "./infra/vpc/")}},
			want:        "infra/eks -depends_on-> infra/vpc",
		},
		{
			description: "resolves to the instance of the same name when the target has one",
			scanned: Scanned{Stacks: []Stack{
				newStack("net:prod"), newStack("net:staging"), newStack("app:prod", "net"), newStack("app:staging", "net")}},
			want: `app:prod -depends_on-> net:prod
				app:staging -depends_on-> net:staging`,
		},
		{
			description: "else to the target's only stack when it has exactly one",
			scanned:     Scanned{Stacks: []Stack{newStack("dns:shared"), newStack("app:prod", "dns"), newStack("app:staging", "dns"), newStack("plain"), newStack("x:y", "plain")}},
			want: `app:prod -depends_on-> dns:shared
				app:staging -depends_on-> dns:shared
				x:y -depends_on-> plain`,
		},
		{
			description: "a depends_on entry that resolves to nothing is kept as written with a warning",
			scanned:     Scanned{Stacks: []Stack{newStack("net:a"), newStack("net:b"), newStack("app:c", "net", "net:d", "nope")}},
			want: `app:c -depends_on-> net
				app:c -depends_on-> net:d
				app:c -depends_on-> nope`,
			warnings: `app:c depends on net, which has several instances and none of the same name: net:a, net:b
				app:c depends on net:d, which is not one of its instances: net:a, net:b
				app:c depends on nope, which is not a stack in this repository`,
		},
		{
			description: "a prefix name never confuses",
			scanned:     Scanned{Stacks: []Stack{newStack("foo"), newStack("foobar"), newStack("fo", "foob"), newStack("x", "foo")}},
			want:        "fo -depends_on-> foob\nx -depends_on-> foo",
			warnings:    "fo depends on foob, which is not a stack in this repository",
		},
		{
			description: "an entry that is no key is kept as written with a warning",
			scanned:     Scanned{Stacks: []Stack{newStack("a", "/abs")}},
			want:        "a -depends_on-> /abs",
			warnings:    `a depends on "/abs", which is not a valid stack key`,
		},
		{
			description: "A cross-repository entry is kept as written; it names its instance itself",
			scanned:     Scanned{Repo: "acme/infra", Stacks: []Stack{newStack("app:prod", "acme/network//tgw", "acme/network//dns:shared")}},
			want: `app:prod -depends_on-> acme/network//dns:shared
				app:prod -depends_on-> acme/network//tgw`,
		},
		{
			description: "a dependency on this repository by its name is one on a stack of it",
			scanned:     Scanned{Repo: "acme/infra", Stacks: []Stack{newStack("net:prod"), newStack("app:prod", "Acme/infra//net")}},
			want:        "app:prod -depends_on-> net:prod",
		},
		{
			description: "reads_state: inferred where a state that is read is the state of a stack, per instance",
			scanned:     Scanned{Stacks: []Stack{newStack("net:prod"), newStack("net:staging"), newStack("app:prod").withReads(s3State("net:prod"), s3State("elsewhere"))}},
			want:        "app:prod -reads_state-> net:prod",
		},
		{
			description: "a state that cannot be read from the code equals nothing",
			scanned:     Scanned{Stacks: []Stack{newStack("net").withState(State{}), newStack("app").withState(State{}).withReads(State{})}},
		},
		{
			description: "reads_state goes through the modules that the stack calls",
			scanned: Scanned{
				Stacks:  []Stack{newStack("net"), newStack("app").withCalls(localCall("modules/a")).readingThrough("modules/b", s3State("net"))},
				Modules: []Module{{Path: "modules/a", Calls: []Call{localCall("modules/b")}}, {Path: "modules/b"}},
			},
			want: `app -uses_module-> modules/a
				app -reads_state-> net
				modules/a -uses_module-> modules/b`,
		},
		{
			description: "A stack's ignore_inferred suppresses the edge with a warning",
			scanned:     Scanned{Stacks: []Stack{newStack("net:prod"), newStack("app:prod").withReads(s3State("net:prod")).withIgnored("net", "nope")}},
			warnings:    "app:prod reads the state of net:prod, but ignore_inferred removes that dependency",
		},
		{
			description: "an ignore_inferred entry that resolves to nothing suppresses nothing",
			scanned:     Scanned{Stacks: []Stack{newStack("net:a"), newStack("net:b"), newStack("app").withReads(s3State("net:a")).withIgnored("net", "/no key", "ne")}},
			want:        "app -reads_state-> net:a",
		},
		{
			description: "an explicit depends_on to the same target replaces it",
			scanned:     Scanned{Stacks: []Stack{newStack("net"), newStack("app", "net").withReads(s3State("net")).withIgnored("net")}},
			want:        "app -depends_on-> net",
		},
		{
			description: "two stacks that keep their state in the same place are a warning, two instances that render the same key included",
			scanned:     Scanned{Stacks: []Stack{newStack("a:x").withState(s3State("k")), newStack("a:y").withState(s3State("k")), newStack("b").withReads(s3State("k"))}},
			want:        "b -reads_state-> a:x\nb -reads_state-> a:y",
			warnings:    "several stacks share the state s3 states/k: a:x, a:y",
		},
		{
			description: "a stack that reads its own state does not depend on itself",
			scanned:     Scanned{Stacks: []Stack{newStack("a").withReads(s3State("a"))}},
			warnings:    "a reads its own state; this adds no dependency",
		},
		{
			description: "uses_module: the ref is part of what a module is; of a stack that is called, its calls",
			scanned: Scanned{Stacks: []Stack{
				newStack("a").withCalls(gitCall("acme/modules//vpc", "v1"), localCall("b")),
				newStack("b").withCalls(gitCall("acme/modules//vpc", "v2"))}},
			want: `a -uses_module-> acme/modules//vpc@v1
				a -uses_module-> b
				b -uses_module-> acme/modules//vpc@v2`,
		},
	}
	for _, tt := range tests {
		t.Run(tt.description, func(t *testing.T) {
			g := tryBuild(t, tt.scanned)
			if diff := cmp.Diff(wantLines(tt.want), edgeTexts(g)); diff != "" {
				t.Errorf("edges (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(wantLines(tt.warnings), wantLines(strings.Join(g.Shape().Warnings, "\n"))); diff != "" {
				t.Errorf("warnings (-want +got):\n%s", diff)
			}
		})
	}
}

// TestGraphMetadata checks ref and source on module edges, Inferred, bucket and key on state edges,
// and the fields of an external stack.
func TestGraphMetadata(t *testing.T) {
	g := tryBuild(t, Scanned{
		Repo:    "acme/infra",
		Stacks:  []Stack{newStack("app", "acme/net//tgw:prod", "gone").withReads(s3State("net")).withCalls(gitCall("acme/m", "v1"), localCall("modules/a")), newStack("net")},
		Modules: []Module{{Path: "modules/a"}},
	})
	want := []api.Edge{
		{From: "app", To: "acme/m@v1", Kind: "uses_module", Source: "git::https://github.com/acme/m?ref=v1", Ref: "v1"},
		{From: "app", To: "acme/net//tgw:prod", Kind: "depends_on"},
		{From: "app", To: "gone", Kind: "depends_on"},
		{From: "app", To: "modules/a", Kind: "uses_module", Source: "../modules/a"},
		{From: "app", To: "net", Kind: "reads_state", Inferred: true, State: &api.StateRef{Type: "s3", ID: "states/net"}},
	}
	if diff := cmp.Diff(want, g.Shape().Edges); diff != "" {
		t.Errorf("edges (-want +got):\n%s", diff)
	}
	stacks := g.Shape().Stacks
	if diff := cmp.Diff(api.Stack{Key: "acme/net//tgw:prod", Repo: "acme/net", Path: "tgw", Instance: "prod", External: true}, stacks[0]); diff != "" {
		t.Errorf("external (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff(api.Stack{Key: "gone", Path: "gone", Unknown: true}, stacks[2]); diff != "" {
		t.Errorf("unknown (-want +got):\n%s", diff)
	}
	if a, err := Affected(g, Changes{All: true}); err != nil || len(a.Stacks) != 2 {
		t.Errorf("External stacks are never scheduled; got %v, %v", a.Stacks, err)
	}
}

func TestWaves(t *testing.T) {
	g := tryBuild(t, sampleMonorepo())
	tests := []struct{ description, keys, want string }{
		{"Waves are the longest-path layering of the affected subgraph", "net:prod eks:prod apps:prod mon:prod netting", "net:prod netting\neks:prod\napps:prod\nmon:prod"},
		{"an unaffected stack between two affected ones still orders them", "net:prod mon:prod", "net:prod\nmon:prod"},
		{"and takes no wave of its own", "apps:prod net:prod netting", "net:prod netting\napps:prod"},
		{"nothing has no waves", "", ""},
		{"an unknown stack is in no wave", "gone netting", "netting"},
	}
	for _, tt := range tests {
		t.Run(tt.description, func(t *testing.T) {
			if diff := cmp.Diff(wantLines(tt.want), waveText(Waves(g, parseKeys(tt.keys)))); diff != "" {
				t.Errorf("waves (-want +got):\n%s", diff)
			}
		})
	}
}

func TestCycles(t *testing.T) {
	tests := []struct {
		description string
		scanned     Scanned
		want        string
	}{
		{"itself", Scanned{Stacks: []Stack{newStack("a", "a")}}, "a -> a"},
		{"an instance by the bare path", Scanned{Stacks: []Stack{newStack("a:x", "a"), newStack("a:y", "a:x")}}, "a:x -> a:x"},
		{"starts at the smallest key and is reported once", Scanned{Stacks: []Stack{newStack("c", "a"), newStack("b", "c"), newStack("a", "b"), newStack("z", "a"), newStack("0"), newStack("d", "0")}}, "a -> b -> c -> a"},
		{"inferred edges too", Scanned{Stacks: []Stack{newStack("a").withReads(s3State("b")), newStack("b", "a")}}, "a -> b -> a"},
		{"several", Scanned{Stacks: []Stack{newStack("a", "b"), newStack("b", "c"), newStack("c", "a"), newStack("x", "y"), newStack("y", "x"), newStack("z", "z")}}, "a -> b -> c -> a\nx -> y -> x\nz -> z"},
		{"every stack in a cycle is reported", Scanned{Stacks: []Stack{newStack("a", "b"), newStack("b", "a", "c"), newStack("c", "b")}}, "a -> b -> a\nb -> c -> b"},
		{"a stack between two cycles is in neither", Scanned{Stacks: []Stack{newStack("a", "b", "m"), newStack("b", "a"), newStack("m", "x"), newStack("x", "y"), newStack("y", "x")}}, "a -> b -> a\nx -> y -> x"},
	}
	for _, tt := range tests {
		t.Run(tt.description, func(t *testing.T) {
			var got []string
			for _, text := range Texts(tryBuild(t, tt.scanned).warnings) {
				cycle, _, _ := strings.Cut(strings.TrimPrefix(text, "dependency cycle "), " blocks")
				cycle, _, _ = strings.Cut(cycle, " makes")
				got = append(got, cycle)
			}
			if diff := cmp.Diff(tt.want, strings.Join(got, "\n")); diff != "" {
				t.Errorf("cycles (-want +got):\n%s", diff)
			}
		})
	}
}

func TestManyCycles(t *testing.T) {
	var s Scanned
	for i := range 60 {
		name := strings.Repeat("s", i+1)
		s.Stacks = append(s.Stacks, newStack(name, name))
	}
	g := tryBuild(t, s).Shape()
	if len(g.Warnings) != 1 || !strings.HasPrefix(g.Warnings[0], "60 dependency cycles") || len(g.AllWarnings) != 60 {
		t.Errorf("got %q", g.Warnings)
	}
}

func TestFind(t *testing.T) {
	g := tryBuild(t, sampleMonorepo())
	for _, tt := range []struct{ text, want, hint string }{
		{"netting", "netting", ""},
		{"./netting/", "netting", ""},
		{"ACME/infra//netting", "netting", ""},
		{"eks", "eks:prod", ""},
		{"net", "", "net has net:prod, net:staging"},
		{"net:dev", "", "net has net:prod, net:staging"},
		{"eks:dev", "", "eks has eks:prod"},
		{"nett", "", "list the stacks with assize stacks"},
		{"gone", "", "list the stacks with assize stacks"},
		{"acme/other//net", "", ""},
		{"/x", "", "use PATH or PATH:INSTANCE, relative to the repository root"},
	} {
		s, err := g.Find(tt.text)
		if tt.want == "" && err == nil || tt.want != "" && s.Key.String() != tt.want || problem.Hint(err) != tt.hint {
			t.Errorf("Find(%q) = %v, %v (%s)", tt.text, s.Key, err, problem.Hint(err))
		}
	}
}

func TestReach(t *testing.T) {
	g := tryBuild(t, sampleMonorepo())
	for _, tt := range []struct {
		name string
		got  []Key
		want string
	}{
		{"dependents", g.Dependents(parseKeys("net:prod eks:prod")...), "apps:prod mon:prod"},
		{"dependents of what is external or unknown", g.Dependents(parseKeys("gone")...), "late"},
		{"dependencies", g.Dependencies(parseKeys("mon:prod")...), "apps:prod eks:prod net:prod"},
		{"dependencies that are external or unknown", g.Dependencies(parseKeys("late")...), ""},
		{"a directory", g.In("net"), "net:prod net:staging"},
		{"of nothing", g.Dependents(parseKeys("nothing")...), ""},
	} {
		if diff := cmp.Diff(parseKeys(tt.want), tt.got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
	}
}

func TestRefused(t *testing.T) {
	_, err := Build(Scanned{Stacks: []Stack{newStack("a"), newStack("b"), newStack("a")}})
	if problem.Code(err) != api.Invalid || !strings.Contains(err.Error(), "duplicate stack key a") {
		t.Errorf("a duplicate key: %v", err)
	}
	if _, err := Affected(tryBuild(t, sampleMonorepo()), Changes{Requested: parseKeys("nope")}); problem.Code(err) != api.NotFound {
		t.Errorf("an unknown stack: %v", err)
	}
	if _, err := Affected(tryBuild(t, sampleMonorepo()), Changes{Requested: parseKeys("gone")}); problem.Code(err) != api.NotFound {
		t.Errorf("an unknown stack that a dependency names: %v", err)
	}
}

// TestManyInstances checks that a message does not list hundreds of them.
func TestManyInstances(t *testing.T) {
	var s Scanned
	for c := 'a'; c <= 'z'; c++ {
		s.Stacks = append(s.Stacks, newStack("net:"+string(c)).withState(s3State("one")))
	}
	g := tryBuild(t, s)
	want := "several stacks share the state s3 states/one: net:a, net:b, net:c, net:d, net:e, net:f, net:g, net:h, net:i, net:j and 16 more"
	if got := strings.Join(g.Shape().Warnings, "\n"); got != want {
		t.Errorf("got %s", got)
	}
}

// TestEmpty checks that an empty repository has lists and no nulls.
func TestEmpty(t *testing.T) {
	g := tryBuild(t, Scanned{})
	shape := g.Shape()
	a, err := Affected(g, Changes{Paths: []string{"a"}, All: true})
	if err != nil || shape.Stacks == nil || shape.Modules == nil || shape.Edges == nil || shape.Warnings == nil ||
		a.Stacks == nil || a.Waves == nil || a.Removed == nil || a.Warnings == nil || AllWaves(g) == nil {
		t.Errorf("a list is nil: %#v, %#v, %v", shape, a, err)
	}
}
