package main

import (
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestParseMutants(t *testing.T) {
	for _, tc := range []struct{ name, body, want string }{
		{name: "if", body: "if a {}", want: "a: negate true false"},
		{name: "for", body: "for a {}; for {}", want: "a: negate true false"},
		{name: "case", body: "switch { case a: }; switch x { case y: }", want: "a: negate true false"},
		{name: "result", body: "_ = func() int { return x }; return a", want: "a: negate true false"},
		{name: "comparison", body: "a = x+1 < y", want: "x+1 < y: negate true false"},
		{name: "negation counts once", body: "a = !(x < y)", want: "!(x < y): negate true false"},
		{name: "constant", body: "return true"},
		{name: "chain", body: "_ = a && b && c", want: "a && b && c: negate true false; a: negate true; b: negate true; c: negate true"},
		{name: "mixed operators", body: "_ = a && b || c",
			want: "a && b || c: negate true false; a && b: negate false; a: negate true; b: negate true; c: negate false"},
	} {
		mutants, err := parseMutants("a.go", "package a; func f() bool {"+tc.body+"}")
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		for _, m := range mutants {
			if m.edit == negate {
				got += "; " + m.text + ":"
			}
			got += " " + string(m.edit)
		}
		if got = strings.TrimPrefix(got, "; "); got != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestSelection(t *testing.T) {
	s := newGateScope()
	s.root = "../.."
	all, err := s.listMutants()
	if err != nil {
		t.Fatal(err)
	}
	draw := func(chosen selection) []mutant {
		mutants, err := chosen.selectFrom(all)
		if err != nil {
			t.Fatal(err)
		}
		return mutants
	}

	first := draw(selection{seed: 1, count: 20})
	if len(first) != 20 || !slices.Equal(first, draw(selection{seed: 1, count: 20})) {
		t.Error("a seed does not repeat its 20 mutants")
	}
	if slices.Equal(first, draw(selection{seed: 2, count: 20})) {
		t.Error("two seeds draw the same mutants")
	}
	if got := draw(selection{count: 20, names: []string{first[0].name}}); !slices.Equal(got, first[:1]) {
		t.Errorf("%s selects %v", first[0].name, got)
	}
	for _, m := range draw(selection{count: 20, files: regexp.MustCompile(`/ruleapply\.go$`)}) {
		if !strings.HasSuffix(m.file, "/ruleapply.go") {
			t.Errorf("%s is not in the chosen file", m.name)
		}
	}
	for _, invalid := range []selection{{count: 0}, {count: 1, files: regexp.MustCompile("unknown")}, {names: []string{"unknown"}}} {
		if _, err := invalid.selectFrom(all); err == nil {
			t.Errorf("%+v was accepted", invalid)
		}
	}
}

func TestScoreLimit(t *testing.T) {
	for survivors, passes := range map[int]bool{15: true, 16: false} {
		if err := reportScore(io.Discard, 150, make([]mutant, survivors)); (err == nil) != passes {
			t.Errorf("%d survivors of 150: got %v", survivors, err)
		}
	}
}
