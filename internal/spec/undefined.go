package spec

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/format"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"github.com/assize-iac/assize/internal/spec/schema"
)

// sections are the CUE definitions, such as #Resource, in which a provider's package groups its types and functions.
var sections = []string{"#Data", "#Ephemeral", "#Function", "#Resource"}

// undefinedHint suggests a correction for an undefined selector, such as the misspelt type in
// $random.#Resource.random_pett.
func (s *source) undefinedHint(e errors.Error) string {
	const nothing = "the field does not exist; check the spelling"
	var sel *ast.SelectorExpr
	// Try every position: for an error in an interpolation, the first position is that of the whole string.
	for _, p := range errors.Positions(e) {
		sel = cmp.Or(sel, s.selectorAt(p))
	}
	if sel == nil || s.found == nil {
		return nothing
	}
	base, _ := format.Node(sel.X)
	of := string(base)
	word, _, _ := ast.LabelName(sel.Sel)
	switch section := of[strings.LastIndex(of, ".")+1:]; {
	case slices.Contains(sections, section):
		for _, other := range sections {
			if slices.Contains(s.found.typeNames(other), word) {
				return word + " is in " + other + ", not in " + section + ": write " + strings.TrimSuffix(of, section) + other + "." + word
			}
		}
		return "no imported provider has " + word + " in " + section + meantOr(word, s.found.typeNames(section))
	case slices.Contains(sections, word):
		return "declare the provider first: write $random: " + of + ".#Provider, then use $random." + word
	case strings.HasPrefix(word, "#"):
		return of + " has no definition " + word + meantOr(word, s.found.definitionNames())
	}
	if at := slices.Index(e.Path(), of); at > 0 {
		return "the name is shadowed: here " + of + " refers to " + strings.Join(e.Path()[:at+1], ".") +
			" itself; rename one of the two fields"
	}
	for _, i := range s.found.items {
		if i.String() == of {
			return i.typ + " has no attribute " + word + meantOr(word, s.found.readableFields(i))
		}
	}
	return nothing
}

// selectorAt returns the selector whose last element is at a position.
func (s *source) selectorAt(at token.Pos) *ast.SelectorExpr {
	if !at.IsValid() || s.isGenerated(at.Filename()) {
		return nil
	}
	f, err := parser.ParseFile(at.Filename(), s.Files[s.absolutePath(at.Filename())])
	if err != nil {
		return nil
	}
	var found *ast.SelectorExpr
	ast.Walk(f, func(n ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok && sel.Sel.Pos().Offset() == at.Offset() {
			found = sel
		}
		return true
	}, nil)
	return found
}

// declaresName reports whether a loop or a condition in the package declares a field of this name, and
// whether a file of it imports a package by that name.
func (s *source) declaresName(name string) (declared, imported bool) {
	for _, file := range s.filesIn(s.Dir) {
		f, err := parser.ParseFile(file, s.Files[file])
		if err != nil || f.PackageName() != Package {
			continue
		}
		for spec := range f.ImportSpecs() {
			path, _ := literal.Unquote(spec.Path.Value)
			imported = imported || importName(spec, path) == name
		}
		for _, d := range f.Decls {
			if c, ok := d.(*ast.Comprehension); ok {
				declared = declared || hasField(c.Value, name)
			}
		}
	}
	return declared, imported
}

// importName returns the name under which a file imports a package.
func importName(spec *ast.ImportSpec, path string) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	return path[strings.LastIndexAny(path, "/:")+1:]
}

// hasField reports whether a struct has a field of this name.
func hasField(value ast.Expr, name string) bool {
	st, ok := value.(*ast.StructLit)
	return ok && slices.ContainsFunc(st.Elts, func(d ast.Decl) bool {
		field, ok := d.(*ast.Field)
		if !ok {
			return false
		}
		label, _, err := ast.LabelName(field.Label)
		return err == nil && label == name
	})
}

// definitionNames returns the selectors that may follow a provider or the tool's functions package.
func (f *surveyResult) definitionNames() []string {
	names := slices.Clone(sections)
	for name := range f.tools.Functions {
		names = append(names, "#"+name)
	}
	return slices.Sorted(slices.Values(names))
}

// typeNames returns the sorted names that any provider has in a section, such as #Resource or #Function.
func (f *surveyResult) typeNames(section string) []string {
	var names []string
	for _, p := range f.tools.Providers {
		of := map[string]map[string]*schema.Schema{"#Resource": p.Resources, "#Data": p.Data, "#Ephemeral": p.Ephemeral}[section]
		names = append(names, slices.Collect(maps.Keys(of))...)
		if section == "#Function" {
			names = append(names, slices.Collect(maps.Keys(p.Functions))...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// readableFields returns the names of all attributes and blocks of a resource.
func (f *surveyResult) readableFields(i entity) []string {
	s := f.tools.schemaOf(i.kind, i.typ)
	if s == nil {
		return nil
	}
	names := slices.Collect(maps.Keys(s.Block.Attributes))
	return slices.Sorted(slices.Values(append(names, slices.Collect(maps.Keys(s.Block.Blocks))...)))
}
