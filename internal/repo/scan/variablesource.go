package scan

import (
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/stack"
)

// This file follows module sources that use variables, and so can differ between stacks (docs/concepts/scan.md#modules).

func hasVariableSource(d *directory) bool {
	return slices.ContainsFunc(d.calls, func(c *moduleCall) bool { return c.variable })
}

// resolveVariableSource returns nil if the source is constant, unknown or outside the repository.
func (s *scanner) resolveVariableSource(caller scope, call *moduleCall) *resolvedCall {
	if !call.variable || caller.Exhausted() {
		return nil
	}
	source, known := caller.evalText(call.source)
	if !known {
		return nil
	}
	resolved, _ := s.resolveSource(caller, call, source)
	return resolved
}

// visitVariableSources visits each module call whose source uses variables. resolved is nil if the scan cannot follow
// the source.
func (s *scanner) visitVariableSources(root scope, visit func(call *moduleCall, resolved *resolvedCall)) {
	root.walkModules(hasVariableSource, func(caller scope) {
		for _, call := range caller.d.calls {
			if call.variable {
				visit(call, s.resolveVariableSource(caller, call))
			}
		}
	})
}

// followVariableSources adds to a stack the module calls whose sources use variables. It returns modules, extended by
// the local modules that those calls lead to.
func (s *scanner) followVariableSources(evaluate func() scope, modules []*directory, st *stack.Stack, b *stackBuild) []*directory {
	s.visitVariableSources(evaluate(), func(_ *moduleCall, resolved *resolvedCall) {
		if resolved != nil && !slices.Contains(st.Calls, resolved.Call) {
			st.Calls = append(slices.Clip(st.Calls), resolved.Call)
			st.Inputs = append(st.Inputs, resolved.via...)
			modules = s.appendCalled(modules, resolved, st.Tool)
		}
	})

	// The plan may get variable values from outside the repository. Evaluate the sources again without those variables,
	// and warn about each source that is then unknown.
	certain := evaluate()
	fromRepository := certain.run.variable
	certain.run.variable = func(name string, declaration map[string]hcl.Expression) cty.Value {
		if s.setExternally(certain.run.files, name) {
			return cty.DynamicVal
		}
		return fromRepository(name, declaration)
	}
	s.visitVariableSources(certain, func(call *moduleCall, resolved *resolvedCall) {
		if resolved == nil {
			b.addWarnings(stack.UnknownModule, formatPosition(call.at)+": the source of module "+quotePath(call.name)+
				" is not constant, so its changes are not detected; list its directory under watch")
		}
	})
	return modules
}

// appendCalled adds a local module and those that it calls, each once.
func (s *scanner) appendCalled(modules []*directory, call *resolvedCall, tool string) []*directory {
	if call.dir == "" {
		return modules
	}
	called := s.readAs(call.dir, tool)
	for _, m := range append(s.reachedModules(called, tool), called) {
		if !slices.Contains(modules, m) {
			modules = append(modules, m)
		}
	}
	return modules
}
