package partial

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/zclconf/go-cty/cty"
)

// Visit reports to s.Files the files that an expression reads, and evaluates only the parts that determine their paths.
// Rendering every template would take most of a scan's time.
func (s Scope) Visit(expr hcl.Expression) {
	if node, native := expr.(hclsyntax.Expression); !native {
		s.Eval(expr)
	} else if callsFiles(node) {
		hclsyntax.Walk(node, &visitor{Scope: s})
	}
}

func callsFiles(node hclsyntax.Node) (found bool) {
	hclsyntax.VisitAll(node, func(n hclsyntax.Node) hcl.Diagnostics {
		found = found || fileFunctions[functionName(n)] > 0
		return nil
	})
	return found
}

func functionName(node hclsyntax.Node) string {
	if call, ok := node.(*hclsyntax.FunctionCallExpr); ok {
		return strings.TrimPrefix(call.Name, "core::")
	}
	return ""
}

type visitor struct {
	Scope
	skipping int // depth below a node that was handled as a whole
}

func (v *visitor) Enter(node hclsyntax.Node) hcl.Diagnostics {
	v.Spend(1)
	if v.skipping > 0 || v.handleNode(node) {
		v.skipping++
	}
	return nil
}

func (v *visitor) Exit(hclsyntax.Node) hcl.Diagnostics {
	v.skipping = max(v.skipping-1, 0)
	return nil
}

// handleNode visits a function call, a conditional or a for expression, each of which may read a file or decide which
// of its children are evaluated. It reports false for any other node.
func (s Scope) handleNode(node hclsyntax.Node) bool {
	switch e := node.(type) {
	case *hclsyntax.ConditionalExpr:
		if callsFiles(e) {
			s.visitIf(e.Condition, e.FalseResult, e.TrueResult)
		}
	case *hclsyntax.ForExpr:
		if callsFiles(e) {
			for item := range s.Each(Elements(s.Eval(e.CollExpr))) {
				s.With(e.KeyVar, item.Key).With(e.ValVar, item.Value).visitIf(e.CondExpr, nil, e.KeyExpr, e.ValExpr)
			}
		}
	case *hclsyntax.FunctionCallExpr:
		s.visitCall(e)
	default:
		return false
	}
	return true
}

func (s Scope) visitIf(condition, otherwise hcl.Expression, then ...hcl.Expression) {
	value, known := truthValue(s.Eval(condition))
	if value || !known {
		for _, expr := range then {
			s.Visit(expr)
		}
	}
	if !value {
		s.Visit(otherwise)
	}
}

func (s Scope) visitCall(e *hclsyntax.FunctionCallExpr) {
	args := e.Args
	switch name := functionName(e); {
	case fileFunctions[name] == 0:
		s.catching = s.catching || name == "try" || name == "can"
	case e.ExpandFinal || len(args) == 0 || name == "fileset" || name == "templatestring":
		s.Eval(e)
		return
	default:
		nested := false
		distributeChoices(s.evalAll(args[0]), func(v []cty.Value) cty.Value {
			if file := Strings(v[0])[0]; file != "" {
				s.Files.Use(file, "", e.Range())
				nested = nested || name == "templatefile" && s.mayNest(file)
			}
			return unknown
		})
		args = args[1:]
		if nested {
			s.Eval(e)
			return
		}
	}
	for _, arg := range args {
		s.Visit(arg)
	}
}

// mayNest reports whether a template may itself read files.
func (s Scope) mayNest(name string) bool {
	text, _ := s.Files.Read(name)
	return strings.Contains(name, Hole) || templateMayReadFiles(text)
}
