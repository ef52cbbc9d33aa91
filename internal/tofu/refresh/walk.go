package refresh

import (
	"errors"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A modulePath names one instance of a module, or several instances if some instance keys are left open.
type modulePath struct {
	calls []string // the names of the module calls, starting at the root module
	// keys holds the instance keys of the leading module calls in calls. A call without a key stands for all its
	// instances.
	keys []string
}

func parseModulePath(address string) (p modulePath, err error) {
	if address == "" {
		return p, nil
	}
	steps, diags := hclsyntax.ParseTraversalAbs([]byte(address), "", hcl.InitialPos)
	if diags.HasErrors() {
		return p, errors.New("the plan has an invalid module address")
	}

	isName := true // in an address, the names of calls alternate with the word "module"
	for _, step := range steps[1:] {
		switch s := step.(type) {
		case hcl.TraverseAttr:
			if isName {
				p.calls, p.keys = append(p.calls, s.Name), append(p.keys, "")
			}
			isName = !isName
		case hcl.TraverseIndex:
			if len(p.keys) > 0 {
				p.keys[len(p.keys)-1] = s.Key.GoString()
			}
		}
	}
	return p, nil
}

func (p modulePath) module() string { return strings.Join(p.calls, ".") }

func (p modulePath) parent() (_ modulePath, call string) {
	last := len(p.calls) - 1
	return modulePath{p.calls[:last], p.keys[:min(last, len(p.keys))]}, p.calls[last]
}

func (p modulePath) child(call string) modulePath {
	return modulePath{append(slices.Clip(p.calls), call), p.keys}
}

type visit struct{ module, keys, name string }

func (p modulePath) visitOf(name string) visit {
	return visit{p.module(), strings.Join(p.keys, "\n"), name}
}

// setup is the name of a pseudo-block for everything that all blocks of a module depend on: the module's
// providers, its imports and the meta-arguments of its call.
const setup = "(setup)"

var metaArguments = []string{"count", "for_each", "depends_on", "providers", "lifecycle"}

// A walk collects everything that some blocks refer to, directly or not.
type walk struct {
	graph   *tfconfig.Graph
	reached map[visit]bool
}

func (w *walk) reach(at modulePath, block string) {
	if v := at.visitOf(block); !w.reached[v] {
		w.reached[v] = true
		w.followBlock(at, block)
	}
}

// followBlock marks everything that a block refers to as reached. It does not mark the block itself, because a
// change to one instance of a resource does not depend on the other instances.
func (w *walk) followBlock(at modulePath, block string) {
	w.reach(at, setup)
	variable, isVariable := strings.CutPrefix(block, "var.")
	switch {
	case block == setup:
		for _, name := range w.graph.Blocks(at.module()) {
			if name == "import" || strings.HasPrefix(name, "provider.") {
				w.followArguments(at, name, func(argument string) bool { return name != "import" || argument != "to" })
			}
		}
		w.followCall(at, metaArguments...)
	case isVariable:
		w.followCall(at, variable)
	case strings.HasPrefix(block, "module."): // a reference to a whole module, as in depends_on, reaches all its blocks
		child := at.child(strings.TrimPrefix(block, "module."))
		for _, name := range w.graph.Blocks(child.module()) {
			w.reach(child, name)
		}
	default:
		w.followArguments(at, block, func(string) bool { return true })
	}
}

// followCall finds the module block that calls the given module, and follows the references in the named arguments of
// that block.
func (w *walk) followCall(at modulePath, arguments ...string) {
	if len(at.calls) > 0 {
		parent, call := at.parent()
		w.followArguments(parent, "module."+call, func(argument string) bool { return slices.Contains(arguments, argument) })
	}
}

func (w *walk) followArguments(at modulePath, block string, matches func(argument string) bool) {
	declarations, _ := w.graph.Declarations(at.module(), block)
	for _, d := range declarations {
		if !matches(d.Argument) {
			continue
		}
		for _, r := range d.References {
			w.followReference(at, r)
		}
	}
}

func (w *walk) followReference(at modulePath, r tfconfig.Reference) {
	block, _ := r.Target()
	if call, isModule := strings.CutPrefix(block, "module."); isModule {
		child := at.child(call)
		output := "output." + w.graph.Attribute(at.module(), r)
		if _, found := w.graph.Declarations(child.module(), output); found {
			w.reach(at, setup)
			w.reach(child, output)
			return
		}
	}
	w.reach(at, block)
}

func (w *walk) hasReached(at modulePath, name string) bool {
	for known := range len(at.keys) + 1 {
		if w.reached[modulePath{at.calls, at.keys[:known]}.visitOf(name)] {
			return true
		}
	}
	return false
}
