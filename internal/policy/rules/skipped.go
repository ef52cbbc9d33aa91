package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// maxSkippedShown limits the arguments that the note names.
const maxSkippedShown = 10

// recordSkipped records the unknown arguments of c that pass r only because the rule has unknown: allow. It ignores
// arguments that the configuration does not set, which providers also leave unknown.
func (j *evaluation) recordSkipped(r *Rule, c *plan.Change) {
	unknown, _ := c.AfterUnknown.(map[string]any)
	denying := *r
	denying.AllowUnknown = false
	for _, test := range append(slices.Concat(r.When...), Condition{Path: r.Path}) {
		name := test.Path[0].Key
		if !mark.Any(unknown[name]) {
			continue
		}
		// The plan's configuration omits dynamic blocks, so it may not show that an argument is set. A partly known
		// value proves that it is.
		set, found := j.config().Sets(c, name)
		if found && (set || unknown[name] != true) && len(denying.findViolations(j.plan, evaluatedAttributes(j.plan, c))) > 0 {
			j.skipped = append(j.skipped, c.Address+"."+name)
		}
	}
}

// skippedNote names the skipped arguments that no finding reports.
func (j *evaluation) skippedNote() []string {
	if len(j.skipped) == 0 {
		return nil
	}
	reported := map[string]bool{}
	for _, f := range j.findings {
		reported[f.Address+"."+f.Path] = true
	}
	slices.Sort(j.skipped)
	names := slices.DeleteFunc(slices.Compact(j.skipped), func(name string) bool { return reported[name] })
	if len(names) == 0 {
		return nil
	}
	text := strings.Join(names[:min(len(names), maxSkippedShown)], ", ")
	if len(names) > maxSkippedShown {
		text += fmt.Sprintf(" and %d more", len(names)-maxSkippedShown)
	}
	return []string{"these arguments are unknown until apply and were not checked (unknown: allow); review them in the configuration: " + text}
}
