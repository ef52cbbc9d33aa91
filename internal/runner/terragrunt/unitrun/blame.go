package unitrun

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// This file distinguishes the errors that a placeholder can cause from those that the real plan has too.

var (
	listedError  = lazy.Regexp(`(?m)^\* ([^:\n]+):(\d+),(\d+)-[\d,]+: ([^;\n]*)`) // only the first error of a file
	printedError = lazy.Regexp(`(?m)^terragrunt: Error: (.*)\nterragrunt: +on (.+) line (\d+)`)
)

// MayHaveCaused reports whether a placeholder can be the cause of every error of a failure.
func (f *Forecast) MayHaveCaused(failure *Failure) bool {
	if !f.HasPlaceholders() {
		return false
	}
	if len(failure.Hooks) > 0 {
		return f.HooksGetPlaceholders()
	}
	output := DropConsequences(failure.Output)
	listed, printed := listedError().FindAllStringSubmatch(output, -1), printedError().FindAllStringSubmatch(output, -1)
	if len(listed)+len(printed) == 0 { // Terragrunt gives no position if inputs is no object
		return strings.Contains(output, "cannot unmarshal") && slices.ContainsFunc(f.unit.AnyInput, f.isUnknown)
	}
	return !slices.ContainsFunc(listed, func(m []string) bool { return !f.reachesError(m[4], m[1], m[2], m[3]) }) &&
		!slices.ContainsFunc(printed, func(m []string) bool { return !f.reachesError(m[1], m[2], m[3], "") })
}

// reachesError reports whether a placeholder may reach the expression of an error. column may be "".
func (f *Forecast) reachesError(summary, file, line, column string) bool {
	if summary == "Unknown variable" || summary == "Call to unknown function" {
		return false
	}
	if !filepath.IsAbs(file) {
		file = filepath.Join(f.unit.absolutePath(f.unit.Dir), file)
	}
	rel, _ := filepath.Rel(f.unit.root, resolveLinks(file)) // both are absolute
	body := parseBody(os.DirFS(f.unit.root), filepath.ToSlash(rel))
	if body == nil { // JSON syntax, or a template
		return true
	}
	var at hcl.Pos
	at.Line, _ = strconv.Atoi(line)
	at.Column, _ = strconv.Atoi(column)
	t := tracer{Forecast: f, body: body, seen: map[string]bool{}}
	var suspects, conditions []hclsyntax.Expression
	suspect := func(e hclsyntax.Expression) {
		if at.Column > 0 { // the visit goes inwards
			suspects = nil
		}
		suspects = append(suspects, e)
	}
	_ = hclsyntax.VisitAll(body, func(node hclsyntax.Node) hcl.Diagnostics {
		if !covers(node.Range(), at) {
			return nil
		}
		switch n := node.(type) {
		case *hclsyntax.Attribute:
			suspect(n.Expr)
		case *hclsyntax.ObjectConsExpr:
			if at.Line > n.SrcRange.Start.Line && at.Line < n.SrcRange.End.Line {
				suspects = nil // the line is one of its items
			}
			for _, item := range n.Items {
				// An error about the object itself has the position of its brace.
				if covers(hcl.RangeBetween(item.KeyExpr.Range(), item.ValueExpr.Range()), at) {
					suspect(item.ValueExpr)
					suspects = append(suspects, item.KeyExpr)
				}
			}
		case *hclsyntax.FunctionCallExpr:
			isArgument := n.NameRange.Start.Line == at.Line && n.NameRange.Start.Column == at.Column
			if summary == "Error in function call" || summary == "Invalid function argument" && !isArgument {
				suspect(n)
			}
		case *hclsyntax.ScopeTraversalExpr:
			if summary == "Unsupported attribute" {
				suspect(n)
			}
		case *hclsyntax.ConditionalExpr:
			conditions = append(conditions, n.Condition)
		case *hclsyntax.ForExpr:
			t.loops = append(t.loops, n)
			if n.CondExpr != nil {
				conditions = append(conditions, n.CondExpr)
			}
		}
		return nil
	})
	return slices.ContainsFunc(append(suspects, conditions...), t.mayBeUnknown)
}

// covers reports whether a range has a position, or its line if the column is 0.
func covers(r hcl.Range, at hcl.Pos) bool {
	return at.Line >= r.Start.Line && at.Line <= r.End.Line &&
		(at.Column == 0 || (at.Line > r.Start.Line || at.Column >= r.Start.Column) && (at.Line < r.End.Line || at.Column < r.End.Column))
}

// A tracer follows the references of expressions in one file.
type tracer struct {
	*Forecast
	body  *hclsyntax.Body
	loops []*hclsyntax.ForExpr // around the error
	seen  map[string]bool      // locals and loop variables
}

func (t *tracer) mayBeUnknown(e hclsyntax.Expression) bool {
	reads := false
	_ = hclsyntax.VisitAll(e, func(node hclsyntax.Node) hcl.Diagnostics {
		call, ok := node.(*hclsyntax.FunctionCallExpr)
		reads = reads || ok && call.Name == "read_terragrunt_config"
		return nil
	})
	return reads && t.readsUnknown() || slices.ContainsFunc(e.Variables(), t.refersToUnknown)
}

// readsUnknown reports whether the dependency block of a file that is read has an unknown output.
func (t *tracer) readsUnknown() bool {
	return slices.ContainsFunc(t.unit.Refs(), func(ref terragrunt.Ref) bool { return strings.Contains(ref.Dependency, "#") && t.isUnknown(ref) })
}

func (t *tracer) refersToUnknown(reference hcl.Traversal) bool {
	step := func(i int) (name string) {
		if i < len(reference) {
			name, _ = stepKey(reference[i]).(string)
		}
		return name
	}
	root := reference.RootName()
	if root == "dependency" {
		return slices.ContainsFunc(t.unit.Dependencies, func(d terragrunt.Dependency) bool {
			label := d.Name[strings.LastIndex(d.Name, "#")+1:]
			return d.Name != "" && (step(1) == "" || step(1) == label) && t.isUnknown(terragrunt.Ref{Dependency: d.Name, Key: step(3)})
		})
	}
	if root == "include" {
		return step(1) != "locals" && step(2) != "locals" || t.readsUnknown()
	}
	if t.seen[root+"."+step(1)] {
		return false
	}
	t.seen[root+"."+step(1)] = true
	var sources []hclsyntax.Expression
	for _, loop := range t.loops {
		if root == loop.KeyVar || root == loop.ValVar {
			sources = append(sources, loop.CollExpr)
		}
	}
	for _, block := range t.body.Blocks {
		for name, local := range block.Body.Attributes {
			if root == "local" && block.Type == "locals" && (step(1) == "" || step(1) == name) {
				sources = append(sources, local.Expr)
			}
		}
	}
	return slices.ContainsFunc(sources, t.mayBeUnknown)
}
