//go:build integration

package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/tools/go/packages"
)

// TestOtherPlatforms type-checks the program for Windows and macOS. Compiling its dependencies for both takes minutes.
func TestOtherPlatforms(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	parse := func(files *token.FileSet, name string, source []byte) (*ast.File, error) {
		file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && !strings.HasPrefix(name, root) {
				f.Body = nil
			}
		}
		return file, err
	}

	for system, architecture := range map[string]string{"windows": "amd64", "darwin": "arm64"} {
		program, err := packages.Load(&packages.Config{
			Mode:      packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedTypes | packages.NeedSyntax | packages.NeedModule,
			Env:       append(os.Environ(), "GOOS="+system, "GOARCH="+architecture, "CGO_ENABLED=0"),
			Dir:       root,
			ParseFile: parse,
		}, "./cmd/assize")
		if err != nil {
			t.Fatal(err)
		}

		for p := range packages.Postorder(program) {
			for _, e := range p.Errors {
				if e.Kind != packages.TypeError || p.Module != nil && p.Module.Main { // dependencies have lost their function bodies
					t.Errorf("%s: %v", system, e)
				}
			}
		}
	}
}
