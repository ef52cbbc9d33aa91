package scan

import (
	"io/fs"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Reading describes one stack's reads of other states.
type Reading struct {
	Reads []Read   // ordered by module directory, then by position in the source
	Links []string // links on the way to its local modules, relative to the root
}

// A Read is one block of a stack, or of a local module that it calls, that reads
// states.
type Read struct {
	Module   string // the directory of the module that contains the block, relative to the root
	Block    string // data or ephemeral
	Kind     string // terraform_remote_state or tfe_outputs
	Name     string
	Position string // file:line:column

	// States holds the states that the block reads, by each.key, or under "" without for_each. A zero State means that
	// the code does not determine which state is read.
	States map[string]stack.State
	// Each is true if the block has for_each.
	Each bool

	// Defaults is the source text of the block's defaults argument, or "".
	Defaults string
	// JSON is true if Defaults uses the tools' JSON syntax.
	JSON bool
}

// Reads finds the data sources with which the stack that has the settings e reads other states, as tool would see them.
// It parses only the directories of the stack and its local modules, and identifies states as [Scan] does.
func Reads(files fs.FS, e settings.Effective, tool string) (Reading, error) {
	s := &scanner{Options: Options{Tool: tool}, tree: &tree{files: files, verbatim: true}, read: map[reading]*directory{}}
	d := s.readOnce(e.Path)
	r, modules := Reading{}, append([]*directory{d}, s.reachedFresh(d)...)
	root := s.evaluateStack(d, tool, s.resolveTarget(e).Workspace, s.assignVariables(d, e))
	states := root.statesByBlock()
	s.visitVariableSources(root, func(_ *moduleCall, resolved *resolvedCall) {
		if resolved != nil {
			modules, r.Links = s.appendCalled(modules, resolved, tool), append(r.Links, resolved.via...)
		}
	})
	for _, m := range modules {
		if len(m.problems) > 0 {
			return Reading{}, m.problems[0]
		}
		r.Links = append(r.Links, m.through...)
		for _, block := range m.reads {
			found, err := s.describeRead(m, block, states)
			if err != nil {
				return Reading{}, err
			}
			r.Reads = append(r.Reads, found)
		}
	}
	slices.Sort(r.Links)
	r.Links = slices.Compact(r.Links)
	slices.SortStableFunc(r.Reads, func(a, b Read) int { return strings.Compare(a.Module, b.Module) })
	return r, nil
}

// reachedFresh returns the local modules that d calls, transitively.
func (s *scanner) reachedFresh(d *directory) (all []*directory) {
	for next := []*directory{d}; len(next) > 0; next = next[1:] {
		for _, callee := range next[0].calledModules() {
			if s.read[reading{callee, s.Tool}] == nil {
				m := s.readOnce(callee)
				all, next = append(all, m), append(next, m)
			}
		}
	}
	return all
}

// describeRead describes a block of module m.
func (s *scanner) describeRead(m *directory, block *read, states map[*read]map[string]stack.State) (r Read, err error) {
	r = Read{Module: m.path, Block: block.block, Kind: block.kind, Name: block.name, Position: formatPosition(block.at), Each: block.forEach != nil}
	var instantiated bool
	if r.States, instantiated = states[block]; !instantiated {
		r.States = map[string]stack.State{}
	}
	r.Defaults, r.JSON, err = s.sourceText(block.defaults)
	return r, err
}

// statesByBlock returns the states that each data block reads, by each.key. A preview overrides a block for all
// instances of its module and of its count at once. A block's entry is therefore nil if those instances read different
// states, or if anything about them is uncertain.
func (s scope) statesByBlock() map[*read]map[string]stack.State {
	all := map[*read]map[string]stack.State{}
	s.walkModules(hasReads, func(module scope) {
		for _, r := range module.d.reads {
			if _, seen := all[r]; !seen {
				all[r] = map[string]stack.State{}
			}
			for instance, e := range module.instanceScopes(r.repetition) {
				key, certain := "", true
				if r.forEach != nil {
					key, certain = partial.Text(e.Key)
					certain = certain && !e.Maybe
				}
				state, _ := instance.stateAddress(r)
				if other, seen := all[r][key]; all[r] == nil || !certain || state == (stack.State{}) || seen && other != state {
					all[r] = nil
					break
				}
				all[r][key] = state
			}
		}
	})
	return all
}

// sourceText returns the source of an expression, and whether that is of the JSON syntax.
func (s *scanner) sourceText(expr hcl.Expression) (text string, isJSON bool, err error) {
	if expr == nil {
		return "", false, nil
	}
	at := expr.Range()
	data, _, err := s.tree.readFile(at.Filename)
	if err == nil && at.End.Byte > len(data) {
		err = problem.New(api.Unavailable, "%s changed while it was being read", quotePath(at.Filename))
	}
	if err != nil {
		return "", false, err
	}
	return string(at.SliceBytes(data)), strings.HasSuffix(at.Filename, ".json"), nil
}
