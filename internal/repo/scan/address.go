package scan

import (
	"fmt"
	"slices"

	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/stack"
)

func hasReads(d *directory) bool { return len(d.reads) > 0 }

// stateAddress returns the state that one instance of a data source reads. If that is
// not completely known, it returns patterns of the states that it may be.
func (s scope) stateAddress(r *read) (stack.State, []stack.State) {
	var p location
	workspaces := []string{""}
	if r.kind == "tfe_outputs" {
		p = s.hcpWorkspace(r.organization, r.workspace)
	} else {
		kind, _ := s.evalText(r.backend)
		p, workspaces = newLocation(kind), partial.Strings(s.Eval(r.workspace))
		p.overlayObject(s.Eval(r.config))
	}
	p = p.withEnvironment(s.run.getenv)
	if state := p.stateOf(workspaces[0], s.run.dir); len(workspaces) == 1 && state != (stack.State{}) {
		return state, nil
	}
	return stack.State{}, p.statePatterns(workspaces, s.run.dir)
}

// addReads adds the states that a stack reads, itself or through modules.
func (s scope) addReads(st *stack.Stack, b *stackBuild) {
	through := map[stack.State]string{}
	s.walkModules(hasReads, func(module scope) {
		via := ""
		if module.call != nil {
			via = module.d.path
		}
		for _, r := range module.d.reads {
			for instance, e := range module.instanceScopes(r.repetition) {
				state, patterns := instance.stateAddress(r)
				if state != (stack.State{}) {
					patterns = []stack.State{state}
				}
				st.NamedReads = append(st.NamedReads, stack.NamedRead{Name: r.name, Patterns: patterns})
				if state == (stack.State{}) || e.Maybe && r.forEach != nil {
					block := fmt.Sprintf("%s: data.%s.%s", formatPosition(r.at), r.kind, quotePath(r.name))
					st.PartialReads = append(st.PartialReads, stack.PartialRead{Patterns: patterns, Block: block, Through: via})
					continue
				}
				if first, seen := through[state]; !seen || via < first {
					through[state] = via
				}
				if state.Type == "local" {
					b.recordLocalStates(st.Key, fmt.Sprintf("%s:%d", quotePath(r.at.Filename), r.at.Start.Line), state)
				}
			}
		}
	})
	for state, via := range through {
		st.Reads = append(st.Reads, state)
		if via == "" {
			delete(through, state)
		}
	}
	if len(through) > 0 {
		st.Through = through
	}
	st.PartialReads = slices.CompactFunc(st.PartialReads, func(a, b stack.PartialRead) bool {
		return a.Block == b.Block && slices.Equal(a.Patterns, b.Patterns)
	})
}

// addFallbacks evaluates the reads of other states again in this scope. It sets the Fallback of each of reads to the
// state patterns that the same data block has here.
func (s scope) addFallbacks(reads []stack.PartialRead) {
	var wider stack.Stack
	s.addReads(&wider, &stackBuild{})
	patterns := map[string][]stack.State{}
	for _, r := range wider.PartialReads {
		patterns[r.Block] = append(patterns[r.Block], r.Patterns...)
	}
	for i := range reads {
		reads[i].Fallback = patterns[reads[i].Block]
	}
}

// locateState sets the state of a stack, or patterns for it (docs/concepts/scan.md#state-addresses).
func (p location) locateState(st *stack.Stack, workspace, dir string) {
	st.State, st.StatePatterns = p.storedState(workspace, dir), nil
	if st.State == (stack.State{}) {
		st.StatePatterns = p.statePatterns([]string{workspace}, dir)
	}
	// workspace_key_prefix suggests that the stack has workspaces that the settings do not list
	if workspace == "" && p.values["workspace_key_prefix"] != "" {
		st.StatePatterns = append(st.StatePatterns, p.statePatterns([]string{partial.Hole}, dir)...)
	}
}

// overlayObject adds the config argument of terraform_remote_state.
func (p location) overlayObject(config cty.Value) {
	for _, name := range backendAttributes {
		if !config.Type().IsObjectType() || config.Type().HasAttribute(name) {
			p.setValue(name, partial.Attr(config, name))
		}
	}
	if p.kind != "remote" {
		return
	}
	workspaces := partial.Attr(config, "workspaces")
	if t := workspaces.Type(); t.IsTupleType() || t.IsListType() || t.IsSetType() {
		if blocks := partial.Elements(workspaces); len(blocks) == 1 {
			workspaces = blocks[0].Value
		}
	}
	p.setValue("workspaces.name", partial.Attr(workspaces, "name"))
	p.setValue("workspaces.prefix", partial.Attr(workspaces, "prefix"))
}
