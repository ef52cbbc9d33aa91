package commits

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// newlyUnreadable returns the directories that have errors in the commit and none on the default branch.
func (r *selector) newlyUnreadable() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.head.Scan.Faults)), func(dir string) bool {
		_, known := r.base.Scan.Faults[dir]
		return known
	})
}

// selectUnreadable selects the stacks with errors that the graph cannot link to the change. These are the stacks that
// the change has broken from outside their directories, and the broken stacks that may read an affected stack.
func (r *selector) selectUnreadable() {
	for _, dir := range r.newlyUnreadable() {
		for _, k := range r.head.Graph.In(dir) {
			// A stack is not selected if it is broken only because the branch lacks a correction from the default
			// branch.
			if r.via[k.String()] == nil && (!slices.Contains(r.behind, k) || r.head.Changed(repo.ConfigName)) {
				r.via[k.String()] = []api.Via{{Reason: api.ReasonSettings}}
			}
		}
	}
	if !r.base.Config.Settings.Propagate.Dependents.Value && !r.head.Config.Settings.Propagate.Dependents.Value {
		return
	}
	affected := slices.DeleteFunc(slices.Clone(r.head.Scan.Stacks), func(s stack.Stack) bool { return r.via[s.Key.String()] == nil })
	for dir := range r.head.Scan.Faults {
		i := slices.IndexFunc(affected, func(s stack.Stack) bool { return r.head.MayRead(dir, s) })
		for _, k := range r.head.Graph.In(dir) {
			if i >= 0 && r.via[k.String()] == nil {
				r.via[k.String()] = []api.Via{{Reason: api.ReasonReadsState, From: affected[i].Key.String()}}
			}
		}
	}
}

// failUnreadable fails a stack, without a run, if the scan found errors in it. The graph
// may lack its dependencies, so its plan could not be ordered even if the tool accepted it.
func (r *selector) failUnreadable(m *draft, k stack.Key, reportBytes int) {
	problems, unreadable := r.head.Unreadable(k.Path)
	if !unreadable {
		return
	}
	report := diagnostic.Report{Diagnostics: r.head.Diagnose(problems)}.Limit(reportBytes)
	m.Status = api.StackFailed
	m.Unreadable = true
	m.Diagnostics = report.Diagnostics
	m.DiagnosticsOmitted = report.Omitted
	m.Error = "its configuration has errors, so it was not planned"
}
