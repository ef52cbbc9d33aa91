// Package tidy checks properties of the source tree that no compiler checks.
// It holds tests only.
package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// fileLinesMax is about what can be read in one sitting.
const fileLinesMax = 600

// bannedFiles are names that say what kind of Go a file holds rather than what
// it is about.
var bannedFiles = regexp.MustCompile(`^(util|utils|helper|helpers|common|misc|types|interfaces|constants|service|manager)\.go$`)

// todo matches a marker of unfinished work and the issue it may name.
var todo = regexp.MustCompile(`\b(TODO|FIXME|XXX)\b(\(#\d+\))?`)

func TestTidy(t *testing.T) {
	docs := map[string]int{} // directory: files with a package comment
	err := walkGoFiles(func(path string) error {
		fset := token.NewFileSet()
		f, err := parser.ParseFile(fset, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		if ast.IsGenerated(f) {
			return nil
		}
		at := func(p token.Pos) int { return fset.Position(p).Line }
		test := strings.HasSuffix(path, "_test.go")
		if !test {
			docs[filepath.Dir(path)] += 0
			if f.Doc != nil {
				docs[filepath.Dir(path)]++
			}
			if n := at(f.FileEnd); n > fileLinesMax {
				t.Errorf("%s: %d lines, want at most %d", path, n, fileLinesMax)
			}
			if bannedFiles.MatchString(filepath.Base(path)) {
				t.Errorf("%s: name the file after its subject", path)
			}
		}
		for _, group := range f.Comments {
			for _, m := range todo.FindAllStringSubmatch(group.Text(), -1) {
				if m[2] == "" {
					t.Errorf("%s:%d: %s without an issue, write %s(#123)", path, at(group.Pos()), m[1], m[1])
				}
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	for dir, n := range docs {
		if n != 1 {
			t.Errorf("%s: %d files have a package comment, want exactly one", dir, n)
		}
	}
}

// walkGoFiles calls fn for every Go file of the module.
func walkGoFiles(fn func(path string) error) error {
	root := filepath.Join("..", "..")
	return filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		name := d.Name()
		if d.IsDir() {
			if path == root {
				return nil
			}
			_, err := os.Stat(filepath.Join(path, "go.mod")) // a module of its own, such as a pinned tool
			if err == nil || name == "testdata" || name == "node_modules" || strings.HasPrefix(name, ".") {
				return filepath.SkipDir
			}
			return nil
		}
		if filepath.Ext(name) != ".go" {
			return nil
		}
		return fn(path)
	})
}
