package unitrun

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
	ctyjson "github.com/zclconf/go-cty/cty/json"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// Secrets returns the values of the sensitive outputs in given. It adds the texts that functions in
// the unit's configuration compute from these values, as far as Assize can evaluate the functions.
func (u *Unit) Secrets(given Outputs) []any {
	values := given.sensitiveValues()
	if len(values) == 0 {
		return nil
	}
	originals := rootmodule.Strings(values)
	scope := partial.Scope{Budget: &partial.Budget{}, Names: unknownNames{}}.With("dependency", u.dependencyValue(given))
	collect := func(node hclsyntax.Node) hcl.Diagnostics {
		switch node.(type) {
		case *hclsyntax.FunctionCallExpr, *hclsyntax.RelativeTraversalExpr, *hclsyntax.IndexExpr:
		default:
			return nil
		}
		if e := node.(hclsyntax.Expression); u.usesSecret(e, given) {
			text, known := partial.Text(scope.Eval(e))
			// A text that contains a whole secret is not added: the secret in it is masked already, and
			// its other lines are public.
			if known && !secret.IsCommon(text) && !slices.ContainsFunc(originals, func(whole string) bool { return !secret.IsCommon(whole) && strings.Contains(text, whole) }) {
				values = append(values, text)
			}
		}
		return nil
	}
	for _, body := range u.bodies {
		if body != nil {
			_ = hclsyntax.VisitAll(body, collect)
		}
	}
	return values
}

type unknownNames struct{}

func (unknownNames) Resolve(names []string) (cty.Value, int) { return cty.DynamicVal, 1 }

// dependencyValue returns the value of the dependency variable in the unit's configuration.
func (u *Unit) dependencyValue(given Outputs) cty.Value {
	blocks := map[string]cty.Value{}
	for _, d := range u.Dependencies {
		outputs := map[string]cty.Value{}
		for _, dir := range possibleDirs(d) {
			for name, output := range given[dir] {
				var decoded ctyjson.SimpleJSONValue
				text, _ := json.Marshal(output.Value) // decoded JSON always encodes
				outputs[name] = cty.DynamicVal
				if output.Value != nil && output.unknown == nil && decoded.UnmarshalJSON(text) == nil {
					outputs[name] = decoded.Value
				}
			}
		}
		blocks[d.Name] = cty.ObjectVal(map[string]cty.Value{"outputs": cty.ObjectVal(outputs)})
	}
	return cty.ObjectVal(blocks)
}

var (
	declaresProvider = lazy.Regexp(`\bprovider\s+"|\bbackend\s+"`)
	declaresValues   = lazy.Regexp(`\b(resource|module|output|variable)\s+"|\blocals\s*\{`)
)

// GeneratesSecrets reports whether a generate block may carry a sensitive output into the
// state. A block that configures only providers or a backend does not.
func (u *Unit) GeneratesSecrets(given Outputs) bool {
	return slices.ContainsFunc(u.findBlocks("generate"), func(block *hclsyntax.Block) bool {
		contents := block.Body.Attributes["contents"]
		return contents != nil && u.usesSecret(contents.Expr, given) &&
			(hasLiteral(contents.Expr, declaresValues()) || !hasLiteral(contents.Expr, declaresProvider()))
	})
}

func (u *Unit) usesSecret(e hclsyntax.Expression, given Outputs) bool {
	return slices.ContainsFunc(e.Variables(), func(t hcl.Traversal) bool {
		names := partial.Names(t)
		// The reference names one copy of an expanded dependency block: dependency.NAME.KEY.outputs.
		if len(names) > 4 && names[3] == "outputs" && names[2] != "outputs" {
			names = slices.Replace(names, 1, 3, names[1]+"["+strconv.Quote(names[2])+"]")
		}
		return len(names) > 3 && names[0] == "dependency" && u.isSensitive(terragrunt.Ref{Dependency: names[1], Key: names[3]}, given)
	})
}
