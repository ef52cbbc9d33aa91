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
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// In a preview, Terragrunt gets placeholders for unknown outputs. This file tells the errors
// that a placeholder can cause from the errors that the real plan would have too.

var (
	listedError  = lazy.Regexp(`(?m)^\* ([^:\n]+):(\d+),(\d+)-[\d,]+: ([^;\n]*)`) // Terragrunt lists only the first error of a file
	printedError = lazy.Regexp(`(?m)^terragrunt: Error: (.*)\nterragrunt: +on (.+) line (\d+)`)
)

// MayHaveCaused reports whether the placeholders for unknown outputs can explain every error in a failure of Terragrunt.
func (f *Forecast) MayHaveCaused(failure *Failure) bool {
	if !f.HasPlaceholders() {
		return false
	}
	if len(failure.Hooks) > 0 {
		return f.HooksGetPlaceholders()
	}
	output := DropConsequences(failure.Output)
	listed, printed := listedError().FindAllStringSubmatch(output, -1), printedError().FindAllStringSubmatch(output, -1)
	if len(listed)+len(printed) == 0 { // Terragrunt gives no position if inputs is not an object
		return strings.Contains(output, "cannot unmarshal") && slices.ContainsFunc(f.unit.AnyInput, f.isUnknown)
	}
	return !slices.ContainsFunc(listed, func(m []string) bool { return !f.reachesError(m[4], m[1], m[2], m[3]) }) &&
		!slices.ContainsFunc(printed, func(m []string) bool { return !f.reachesError(m[1], m[2], m[3], "") })
}

// reachesError reports whether the placeholder for an unknown output may reach the
// expression at an error's position. column may be "".
func (f *Forecast) reachesError(summary, file, line, column string) bool {
	if summary == "Unknown variable" || summary == "Call to unknown function" {
		return false
	}
	if !filepath.IsAbs(file) {
		file = filepath.Join(f.unit.absolutePath(f.unit.Dir), file)
	}
	rel, _ := filepath.Rel(f.unit.root, disk.RealPath(file)) // Rel cannot fail, because both paths are absolute
	body := parseBody(os.DirFS(f.unit.root), filepath.ToSlash(rel))
	if body == nil { // the file has JSON syntax or is a template, so it cannot be traced
		return true
	}
	var at hcl.Pos
	at.Line, _ = strconv.Atoi(line)
	at.Column, _ = strconv.Atoi(column)
	t := tracer{Forecast: f, body: body, seen: map[string]bool{}}
	var suspects, conditions []hclsyntax.Expression
	suspect := func(e hclsyntax.Expression) {
		if at.Column > 0 { // with a column, only the innermost expression counts, and it is visited last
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
				suspects = nil // the error lies within the object, so only the item on the error's line is a suspect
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

// covers reports whether a source range contains a position. If the position's column is 0, only the line is compared.
func covers(r hcl.Range, at hcl.Pos) bool {
	return at.Line >= r.Start.Line && at.Line <= r.End.Line &&
		(at.Column == 0 || (at.Line > r.Start.Line || at.Column >= r.Start.Column) && (at.Line < r.End.Line || at.Column < r.End.Column))
}

// A tracer follows the references of expressions in one file.
type tracer struct {
	*Forecast
	body  *hclsyntax.Body
	loops []*hclsyntax.ForExpr // the for expressions around the error
	seen  map[string]bool      // the locals and loop variables that were already followed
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

// readsUnknown reports whether the unit uses an unknown output through a dependency block in
// a file from read_terragrunt_config.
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
