package stack

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func like(id string) []State {
	return []State{{"s3", strings.NewReplacer("*", Wildcard, "%", WorkspaceWildcard).Replace(id)}}
}

func (s Stack) readingLike(id string) Stack {
	s.PartialReads = append(s.PartialReads, PartialRead{Patterns: like(id), Block: s.Position})
	return s
}

func (s Stack) atLike(id string) Stack { s.State, s.StatePatterns = State{}, like(id); return s }

func TestProbableEdges(t *testing.T) {
	nested := func(reader Stack) []Stack {
		return []Stack{st("net").atLike("states/net/%/k"), st("eks").atLike("states/net/eks/%/k"), st("dns").atLike("states/net/eks/dns/%/k"), reader}
	}
	for name, c := range map[string]struct {
		stacks         []Stack
		edges, warning string
	}{
		"suffix":            {[]Stack{st("p/net"), st("p/subnet"), st("app").readingLike("*/*/net")}, "app>p/net", ""},
		"partial backend":   {[]Stack{st("net").atLike("*/k"), st("app").reading(s3("k"))}, "app>net", ""},
		"both partial":      {[]Stack{st("net").atLike("*/*/net"), st("app").readingLike("*/*/net")}, "app>net", ""},
		"bucket is not key": {[]Stack{st("p/net"), st("app").readingLike("*/net")}, "", "cannot determine"},
		"other bucket":      {[]Stack{st("net"), st("app").readingLike("*-logs/net")}, "", "cannot determine"},
		"generic key":       {[]Stack{st("net/terraform.tfstate"), st("app").readingLike("*/*/terraform.tfstate")}, "", "cannot determine"},
		"empty backend":     {[]Stack{st("net").atLike("*/*"), st("app").reading(s3("k"))}, "", "which stack owns"},
		"other repository":  {[]Stack{st("net"), st("app").reading(s3("k"))}, "", ""},
		"ambiguous":         {[]Stack{st("a/net"), st("b/net"), st("app").readingLike("*/*/net")}, "", "candidates: a/net, b/net"},
		"declared":          {[]Stack{st("a/net"), st("b/net"), st("app", "a/net").readingLike("*/*/net")}, "", ""},
		"ignored":           {[]Stack{st("net"), st("app").readingLike("*/net").ignoring("net")}, "", ""},
		"instances":         {[]Stack{st("net:a"), st("net:b"), st("app:b").readingLike("*/net*")}, "app:b>net:b", ""},
		"missing instance":  {[]Stack{st("net:a"), st("app:a"), st("app:b").readingLike("*/net*")}, "", "candidates: net:a"},
		"inner prefix":      {nested(st("app").reading(s3("net/eks/prod/k"))), "app>eks", ""},
		"outer prefix":      {nested(st("app").reading(s3("net/eks/k"))), "app>net", ""},
		"below all":         {nested(st("app").reading(s3("net/other/prod/k"))), "", ""},
		"any workspace":     {nested(st("app").readingLike("states/net/eks/%/k")), "app>eks", ""},
		"any segment":       {nested(st("app").readingLike("*/net/*/k")), "app>net", ""},
		"part of a segment": {nested(st("app").readingLike("states/net/eks/eu-*/k")), "app>eks", ""},
		"prefix or key":     {append(nested(st("app").readingLike("states/net/*/k")), st("net/a/b/k")), "", "candidates"},
		"cycle":             {[]Stack{st("a").readingLike("*/b"), st("b").readingLike("*/a")}, "a>b", "would close a cycle"},
		"declared cycle":    {[]Stack{st("a").readingLike("*/b"), st("b", "a")}, "", "would close a cycle"},
	} {
		g, edges := build(t, Scanned{Stacks: c.stacks}), ""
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
	g := build(t, Scanned{Stacks: []Stack{st("a").readingLike("*/b"), st("b", "a")}})
	if got := affectedText(t, g, Changes{Paths: []string{"b/x"}}); !strings.HasPrefix(got, "a reads_state=b\n") {
		t.Error(got)
	}
}

func TestRelevantWarnings(t *testing.T) {
	s := Scanned{Stacks: []Stack{st("a/net"), st("b/net"), st("mail")}}
	for i := range 20 {
		s.Stacks = append(s.Stacks, st(fmt.Sprint("app", i)).readingLike("*/*/net"))
	}
	g := build(t, s)
	for key, want := range map[string]string{"mail": "[]", "app3": "[app3/main.tf:1: ", "a/net": "[20 state reads"} {
		if got := g.Warnings(keys(key), nil); len(got) > 1 || !strings.HasPrefix(fmt.Sprint(got), want) {
			t.Errorf("%s: %q", key, got)
		}
	}
}

func TestCheckEdges(t *testing.T) {
	g := build(t, Scanned{Stacks: []Stack{
		st("net"), st("db").atLike("*/*"), st("right").readingLike("*/net"), st("wrong").readingLike("*/net"),
		st("deferred").readingLike("*/net"), st("indirect", "right"), st("ignoring").ignoring("net"),
	}})
	net := Observed{Reads: []State{s3("net")}}
	missing, refuted := CheckEdges(g, map[Key]Observed{
		mustKey("db"): {State: s3("db")}, mustKey("wrong"): {Reads: []State{s3("db")}}, mustKey("deferred"): {Incomplete: true},
		mustKey("right"): net, mustKey("indirect"): net, mustKey("ignoring"): net,
	})
	want := [][]Dependency{{{mustKey("wrong"), mustKey("db"), s3("db")}}, {{mustKey("wrong"), mustKey("net"), s3("net")}}}
	if diff := cmp.Diff(want, [][]Dependency{missing, refuted}); diff != "" {
		t.Error(diff)
	}
}
