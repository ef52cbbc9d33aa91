//go:build integration

package compat

import (
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// TestGoAPI covers the exported declarations under api/, including JSON field names and constant values.
func TestGoAPI(t *testing.T) {
	verifySurface(t, "goapi.txt", func(s *session, f facts) {
		trackSources(s.t)
		out, err := exec.Command("go", "list", "-C", *source, "-export", "-f", "{{.ImportPath}} {{.Export}}", "./api/...").Output()
		must(s.t, err)
		for line := range strings.Lines(string(out)) {
			path, export, _ := strings.Cut(strings.TrimSpace(line), " ")
			open := func(string) (io.ReadCloser, error) { return os.Open(export) }
			pkg, err := importer.ForCompiler(token.NewFileSet(), "gc", open).Import(path)
			must(s.t, err)
			f.add("package %s", path)
			for _, name := range pkg.Scope().Names() {
				if token.IsExported(name) {
					addDeclaration(f, pkg.Name()+"."+name, pkg.Scope().Lookup(name))
				}
			}
		}
	})
}

// trackSources lists the source directories, so that a change invalidates this package's cached test
// result. The cache does not see the files that go build reads in a child process.
func trackSources(t *testing.T) {
	for _, dir := range []string{"api", "cmd", "internal"} {
		must(t, filepath.WalkDir(filepath.Join(*source, dir), func(_ string, _ fs.DirEntry, err error) error { return err }))
	}
}

func addDeclaration(f facts, name string, obj types.Object) {
	switch obj := obj.(type) {
	case *types.Const:
		if strings.HasSuffix(name, "Format") { // the version that is written may rise
			f.add("%s const %s", name, typeString(obj.Type()))
		} else {
			f.add("%s const %s = %s", name, typeString(obj.Type()), obj.Val().ExactString())
		}
	case *types.TypeName:
		addType(f, name, obj.Type())
	default:
		f.add("%s %s", name, typeString(obj.Type()))
	}
}

func addType(f facts, name string, t types.Type) {
	for prefix, receiver := range map[string]types.Type{"": t, "*": types.NewPointer(t)} {
		for m := range types.NewMethodSet(receiver).Methods() {
			if m.Obj().Exported() {
				f.add("%s%s.%s %s", prefix, name, m.Obj().Name(), typeString(m.Type()))
			}
		}
	}
	fields, ok := t.Underlying().(*types.Struct)
	if !ok {
		f.add("%s type %s", name, typeString(t.Underlying()))
		return
	}
	f.add("%s type struct", name)
	if types.Comparable(t) {
		f.add("%s is comparable", name)
	}
	for i := range fields.NumFields() {
		if field := fields.Field(i); field.Exported() {
			f.add("%s.%s %s %s", name, field.Name(), typeString(field.Type()), reflect.StructTag(fields.Tag(i)).Get("json"))
		}
	}
}

// typeString omits parameter names and the names of internal packages, which callers cannot depend on.
func typeString(t types.Type) string {
	switch t := t.(type) {
	case *types.Signature:
		params := typeString(t.Params())
		if t.Variadic() {
			params += "..."
		}
		return "func(" + params + ") (" + typeString(t.Results()) + ")"
	case *types.Tuple:
		var all []string
		for v := range t.Variables() {
			all = append(all, typeString(v.Type()))
		}
		return strings.Join(all, ", ")
	}
	return types.TypeString(t, func(p *types.Package) string {
		if strings.Contains(p.Path(), "/internal/") {
			return "internal"
		}
		return p.Name()
	})
}
