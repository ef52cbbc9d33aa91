//go:build integration

package main

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

const toyCode = `package toy

func allows(approved, locked bool) bool { return approved && !locked }
`

const toyTests = `package toy

import "testing"

func TestApproval(t *testing.T) {
	if !allows(true, false) || allows(false, false) {
		t.Fail()
	}
}

func TestBroken(t *testing.T) { t.Fail() }
`

func TestMeasureTests(t *testing.T) {
	toy := scope{root: t.TempDir(), files: []string{"toy/*.go"}, packages: []string{"./toy"}}
	if err := os.CopyFS(toy.root, fstest.MapFS{
		"go.mod":          {Data: []byte("module example\n")},
		"toy/toy.go":      {Data: []byte(toyCode)},
		"toy/toy_test.go": {Data: []byte(toyTests)},
	}); err != nil {
		t.Fatal(err)
	}

	var out strings.Builder
	err := measureTests(t.Context(), &out, toy, selection{count: 100})
	if err == nil || !strings.Contains(err.Error(), "fail without a mutant") {
		t.Errorf("with a failing test: got %v", err)
	}

	toy.skip = "TestBroken"
	err = measureTests(t.Context(), &out, toy, selection{count: 100})
	const want = "caught 6 of 7 mutants (85.7%).\ntoy/toy.go:3:62+7:true\n\treplace !locked with true\n"
	if err == nil || !strings.HasSuffix(out.String(), want) {
		t.Errorf("got %v and:\n%s\nwant an error and:\n%s", err, &out, want)
	}
}
