package run

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// sharedMax limits the shared objects that a run stores, and the stacks that it stores for each object.
const sharedMax = 20

// SharedObjects are the cloud objects that a plan imports or destroys although another stack
// managed them when it was checked (docs/reference/explorer.md#objects-managed-twice).
type SharedObjects struct {
	Listed []SharedObject `json:"listed,omitempty"`
	Count  int            `json:"count"`

	Destroys bool `json:"destroys,omitempty"` // the plan destroys one of the objects, so the run is not applied automatically
}

// A SharedObject is one of the [SharedObjects].
type SharedObject struct {
	Address string   `json:"address"`
	Action  string   `json:"action"` // import, destroy or replace
	Stacks  []string `json:"stacks"` // the IDs of the other stacks that manage the object
}

// Add records a cloud object that the plan imports or destroys although another stack manages it.
func (s *SharedObjects) Add(o SharedObject) {
	s.Count++
	s.Destroys = s.Destroys || o.Action != "import"
	if len(s.Listed) < sharedMax {
		o.Stacks = o.Stacks[:min(len(o.Stacks), sharedMax)]
		s.Listed = append(s.Listed, o)
	}
}

// Stacks returns the IDs of the other stacks that manage the listed objects.
func (s SharedObjects) Stacks() []string {
	var ids []string
	for _, o := range s.Listed {
		ids = append(ids, o.Stacks...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// Summary returns the first line of the warning about objects that several stacks manage.
func (s SharedObjects) Summary() string {
	return "The plan imports or destroys " + problem.Count(s.Count, "object", "objects") + " that another stack manages"
}

// Advice returns the last line of the warning about objects that several stacks manage, which says how to fix that.
func (SharedObjects) Advice() string {
	return "Keep each object in one stack. A removed block releases an object without destroying it."
}

// Warnings returns one warning that lists the shared objects, or nil if there are none. names maps stack IDs to names;
// a stack that it lacks is only counted.
func (s SharedObjects) Warnings(names map[string]string) []api.Diagnostic {
	if s.Count == 0 {
		return nil
	}
	var lines []string
	for _, o := range s.Listed {
		var managers []string
		for _, id := range o.Stacks {
			if names[id] != "" {
				managers = append(managers, names[id])
			}
		}
		if hidden := len(o.Stacks) - len(managers); hidden > 0 {
			managers = append(managers, problem.Count(hidden, "other stack", "other stacks"))
		}
		lines = append(lines, fmt.Sprintf("%s %s: also managed by %s", o.Action, o.Address, strings.Join(managers, ", ")))
	}
	if more := s.Count - len(s.Listed); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}
	detail := strings.Join(append(lines, s.Advice()), "\n")
	return []api.Diagnostic{{Severity: api.SeverityWarning, Step: diagnostic.StepPlan, Summary: s.Summary(), Detail: detail}}
}

// publicWarnings returns the warning about shared objects without the other stacks' names, because anyone who can read
// the repository sees it.
func (s SharedObjects) publicWarnings(summaryOnly bool) []api.Diagnostic {
	warnings := s.Warnings(nil)
	if summaryOnly && len(warnings) > 0 { // omit the addresses, because their instance keys are values
		warnings[0].Detail = "The run lists them."
	}
	return warnings
}

// Diagnostics returns the run's errors and warnings, followed by the warning from [SharedObjects.Warnings].
func (r *Remote) Diagnostics(names map[string]string) []api.Diagnostic {
	return slices.Concat(r.Report.Diagnostics, r.Shared.Warnings(names))
}
