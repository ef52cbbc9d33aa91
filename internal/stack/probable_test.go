package stack

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func statePatterns(id string) []State {
	return []State{{Type: "s3", ID: strings.NewReplacer("*", Wildcard, "%", WorkspaceWildcard).Replace(id)}}
}

func (s Stack) readingLike(id string) Stack {
	s.PartialReads = append(s.PartialReads, PartialRead{Patterns: statePatterns(id), Block: s.Position})
	return s
}

func (s Stack) atLike(id string) Stack {
	s.State, s.StatePatterns = State{}, statePatterns(id)
	return s
}

func TestProbableEdges(t *testing.T) {
	nested := func(reader Stack) []Stack {
		return []Stack{newStack("net").atLike("states/net/%/k"), newStack("eks").atLike("states/net/eks/%/k"), newStack("dns").atLike("states/net/eks/dns/%/k"), reader}
	}
	for name, c := range map[string]struct {
		stacks         []Stack
		edges, warning string
	}{
		"suffix":            {[]Stack{newStack("p/net"), newStack("p/subnet"), newStack("app").readingLike("*/*/net")}, "app>p/net", ""},
		"partial backend":   {[]Stack{newStack("net").atLike("*/k"), newStack("app").withReads(s3State("k"))}, "app>net", ""},
		"both partial":      {[]Stack{newStack("net").atLike("*/*/net"), newStack("app").readingLike("*/*/net")}, "app>net", ""},
		"bucket is not key": {[]Stack{newStack("p/net"), newStack("app").readingLike("*/net")}, "", "cannot determine"},
		"other bucket":      {[]Stack{newStack("net"), newStack("app").readingLike("*-logs/net")}, "", "cannot determine"},
		"generic key":       {[]Stack{newStack("net/terraform.tfstate"), newStack("app").readingLike("*/*/terraform.tfstate")}, "", "cannot determine"},
		"empty backend":     {[]Stack{newStack("net").atLike("*/*"), newStack("app").withReads(s3State("k"))}, "", "which stack owns"},
		"other repository":  {[]Stack{newStack("net"), newStack("app").withReads(s3State("k"))}, "", ""},
		"ambiguous":         {[]Stack{newStack("a/net"), newStack("b/net"), newStack("app").readingLike("*/*/net")}, "", "candidates: a/net, b/net"},
		"declared":          {[]Stack{newStack("a/net"), newStack("b/net"), newStack("app", "a/net").readingLike("*/*/net")}, "", ""},
		"ignored":           {[]Stack{newStack("net"), newStack("app").readingLike("*/net").withIgnored("net")}, "", ""},
		"instances":         {[]Stack{newStack("net:a"), newStack("net:b"), newStack("app:b").readingLike("*/net*")}, "app:b>net:b", ""},
		"missing instance":  {[]Stack{newStack("net:a"), newStack("app:a"), newStack("app:b").readingLike("*/net*")}, "", "candidates: net:a"},
		"inner prefix":      {nested(newStack("app").withReads(s3State("net/eks/prod/k"))), "app>eks", ""},
		"outer prefix":      {nested(newStack("app").withReads(s3State("net/eks/k"))), "app>net", ""},
		"below all":         {nested(newStack("app").withReads(s3State("net/other/prod/k"))), "", ""},
		"any workspace":     {nested(newStack("app").readingLike("states/net/eks/%/k")), "app>eks", ""},
		"any segment":       {nested(newStack("app").readingLike("*/net/*/k")), "app>net", ""},
		"part of a segment": {nested(newStack("app").readingLike("states/net/eks/eu-*/k")), "app>eks", ""},
		"prefix or key":     {append(nested(newStack("app").readingLike("states/net/*/k")), newStack("net/a/b/k")), "", "candidates"},
		"cycle":             {[]Stack{newStack("a").readingLike("*/b"), newStack("b").readingLike("*/a")}, "a>b", "would close a cycle"},
		"declared cycle":    {[]Stack{newStack("a").readingLike("*/b"), newStack("b", "a")}, "", "would close a cycle"},
	} {
		g, edges := tryBuild(t, Scanned{Stacks: c.stacks}), ""
		for _, e := range g.Shape().Edges {
			if e.Probable {
				edges += e.From + ">" + e.To
			}
		}
		warnings := strings.Join(g.Shape().Warnings, "\n")
		if edges != c.edges || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" || len(g.cycles) > 0 {
			t.Errorf("%s: edges %q, warnings %q", name, edges, warnings)
		}
	}
}

func TestDroppedEdgeStillAffects(t *testing.T) {
	g := tryBuild(t, Scanned{Stacks: []Stack{newStack("a").readingLike("*/b"), newStack("b", "a")}})
	if got := affectedText(t, g, Changes{Paths: []string{"b/x"}}); !strings.HasPrefix(got, "a reads_state=b\n") {
		t.Error(got)
	}
}

func TestRelevantWarnings(t *testing.T) {
	s := Scanned{Stacks: []Stack{newStack("a/net"), newStack("b/net"), newStack("mail")}}
	for i := range 20 {
		s.Stacks = append(s.Stacks, newStack(fmt.Sprint("app", i)).readingLike("*/*/net"))
	}
	g := tryBuild(t, s)
	for key, want := range map[string]string{"mail": "[]", "app3": "[app3/main.tf:1: ", "a/net": "[20 state reads"} {
		if got := g.Warnings(parseKeys(key), nil); len(got) > 1 || !strings.HasPrefix(fmt.Sprint(got), want) {
			t.Errorf("%s: %q", key, got)
		}
	}
}

func TestCheckEdges(t *testing.T) {
	g := tryBuild(t, Scanned{Stacks: []Stack{
		newStack("net"), newStack("db").atLike("*/*"), newStack("right").readingLike("*/net"), newStack("wrong").readingLike("*/net"),
		newStack("deferred").readingLike("*/net"), newStack("indirect", "right"), newStack("ignoring").withIgnored("net"),
	}})
	net := Observed{Reads: []State{s3State("net")}}
	missing, refuted := CheckEdges(g, map[Key]Observed{
		mustKey("db"): {State: s3State("db")}, mustKey("wrong"): {Reads: []State{s3State("db")}}, mustKey("deferred"): {Incomplete: true},
		mustKey("right"): net, mustKey("indirect"): net, mustKey("ignoring"): net,
	})
	want := [][]Dependency{{{mustKey("wrong"), mustKey("db"), s3State("db")}}, {{mustKey("wrong"), mustKey("net"), s3State("net")}}}
	if diff := cmp.Diff(want, [][]Dependency{missing, refuted}); diff != "" {
		t.Error(diff)
	}
}
