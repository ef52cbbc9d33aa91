package tidy

import (
	"go/parser"
	"go/token"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// TestPure checks the imports of pure packages. Policy evaluation may take a context.
func TestPure(t *testing.T) {
	got := packageImports(t)
	for pkg := range got {
		if slices.Contains(impurePackages, pkg) {
			continue
		}
		for imp := range got[pkg] {
			if slices.Contains(impure, imp) || imp == "context" && !strings.HasPrefix(pkg, "internal/policy") {
				t.Errorf("%s is pure and imports %s", pkg, imp)
			}
		}
	}
}

func TestHomes(t *testing.T) {
	for pkg, have := range packageImports(t) {
		for imp := range have {
			for prefix, allowed := range homes {
				isModule := strings.Contains(prefix, ".") // covers its packages, unlike a standard package
				if imp != prefix && !(isModule && strings.HasPrefix(imp, strings.TrimSuffix(prefix, "/")+"/")) {
					continue
				}
				if !slices.Contains(strings.Fields(allowed), pkg) {
					t.Errorf("%s imports %s; only %s may", pkg, imp, allowed)
				}
			}
		}
	}
}

// packageImports returns the imports of the non-test files of every package.
func packageImports(t *testing.T) map[string]map[string]bool {
	t.Helper()
	pkgs := map[string]map[string]bool{}
	err := walkGoFiles(func(path string) error {
		if strings.HasSuffix(path, "_test.go") {
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(filepath.Join("..", ".."), filepath.Dir(path))
		if err != nil {
			return err
		}
		rel = filepath.ToSlash(rel)
		if pkgs[rel] == nil {
			pkgs[rel] = map[string]bool{}
		}
		for _, spec := range f.Imports {
			imp, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				return err
			}
			pkgs[rel][imp] = true
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return pkgs
}
