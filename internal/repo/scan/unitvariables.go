package scan

import (
	"maps"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// assignUnit is [scanner.assignVariables] for the root module d of a unit.
func (s *scanner) assignUnit(u *unit, home, d *directory) *assignment {
	given := s.assignVariables(home, u.settings)
	given.inputs = u.Evaluated.Inputs
	own := given.read
	given.read = sync.OnceValue(func() (files []varFile) {
		for _, name := range autoVarFiles(d.extra) {
			files = append(files, s.varFile(path.Join(d.path, name)))
		}
		files = append(append(files, u.generatedVariables()), own()...)
		for _, name := range u.Evaluated.VarFiles {
			files = append(files, s.varFile(name))
		}
		return append(files, u.overriddenVariables())
	})
	return given
}

// generatedVariables returns the values in the generated var files that the tool finds itself.
func (u *unit) generatedVariables() varFile {
	options := map[string][]cty.Value{}
	for _, f := range u.Evaluated.Generate {
		if !tfconfig.IsAutoVarFile(path.Base(f.Path)) {
			continue
		}
		body, _ := tfconfig.Parse([]byte(f.Contents), f.Path) // the tool reports invalid syntax
		if body == nil {
			continue
		}
		for name, expr := range allAttributes(body) {
			options[name] = append(options[name], literalValue(expr))
		}
	}
	return varFileOf(options)
}

// overriddenVariables returns the variable values that a unit's extra_arguments blocks set. Each variable may also be
// unknown, because the block may be for another command, or a var file may take precedence.
func (u *unit) overriddenVariables() varFile {
	options := map[string][]cty.Value{}
	for name, texts := range u.Evaluated.Overridden {
		options[name] = []cty.Value{cty.DynamicVal}
		for _, text := range texts {
			value := cty.StringVal(text)
			if strings.HasPrefix(text, "[") || strings.HasPrefix(text, "{") {
				value = parseValue(text)
			}
			options[name] = append(options[name], value)
		}
	}
	return varFileOf(options)
}

func varFileOf(options map[string][]cty.Value) varFile {
	f := varFile{values: map[string]hcl.Expression{}}
	for name, values := range options {
		f.values[name] = &hclsyntax.LiteralValueExpr{Val: partial.OneOf(values...)}
	}
	return f
}

// withDeclarations returns a generated file that knows the variables and locals of the files around it.
func withDeclarations(generated *directory, roots []*directory) *directory {
	if len(generated.sites) == 0 {
		return generated
	}
	d := *generated
	d.variables, d.locals = map[string]variable{}, map[string]hcl.Expression{}
	for _, other := range append(slices.Clip(roots), generated) {
		maps.Copy(d.variables, other.fullyParsed().variables)
		maps.Copy(d.locals, other.fullyParsed().locals)
	}
	return &d
}
