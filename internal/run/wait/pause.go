package wait

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// These messages explain why the server is paused after a restore from a backup, and how to resume it.
const (
	RestoredCause = "the server was restored from a backup, so applies, rollouts and writes to forges are paused"
	RestoredHint  = "a site administrator must review `assize run resume --dry-run`, then run `assize run resume`"
)

// PauseScope names the work that a pause stops, but no project or stack.
func PauseScope(p v1.Pause) string {
	if p.Selection != nil {
		return describeWork(p.LaunchControls) + " of selected stacks"
	}
	return describeWork(p.LaunchControls)
}

func describeWork(p v1.LaunchControls) string {
	var parts []string
	if p.PauseRuns {
		parts = append(parts, "new runs")
	}
	if p.PauseApplies {
		parts = append(parts, "applies")
	}
	if n := len(p.OnlyStacks); n > 0 {
		parts = append(parts, "all but "+problem.Count(n, "stack", "stacks"))
	}
	if n := len(p.Suspended); n > 0 {
		parts = append(parts, "the runs of "+problem.Count(n, "organisation", "organisations"))
	}
	return strings.Join(parts, " and ")
}

// DescribeSelection returns the words that follow "stacks", such as "in project production".
func DescribeSelection(s v1.PauseSelection) string {
	var parts []string
	if s.Project != "" {
		parts = append(parts, "in project "+cmp.Or(s.ProjectName, s.Project))
	}
	if s.Environment != "" {
		parts = append(parts, "in the environment "+strconv.Quote(s.Environment))
	}
	for _, tag := range s.Tags {
		parts = append(parts, "with the tag "+strconv.Quote(tag))
	}
	if s.Pattern != "" {
		parts = append(parts, "matching "+strconv.Quote(s.Pattern))
	}
	return strings.Join(parts, ", ")
}

// DescribePause says who paused what, when and why.
func DescribePause(p v1.Pause) string {
	if p.ID == v1.RestorePause {
		return RestoredCause
	}
	scope := describeWork(p.LaunchControls)
	if p.Selection != nil {
		scope += " of the stacks " + DescribeSelection(*p.Selection)
	}
	text := "the server's operator paused " + scope
	if p.SetBy != "" {
		text = "user " + p.SetBy + " paused " + scope + " at " + p.SetAt.UTC().Format(time.RFC3339)
	}
	return text + quoteReason(p.Reason)
}

// describePauses describes all of the pauses, and how to end them.
func describePauses(pauses []v1.Pause) (message, hint string) {
	var causes, ids []string
	for _, p := range pauses {
		causes, ids = append(causes, DescribePause(p)), append(ids, p.ID)
	}
	hint = "a site administrator can run `assize run resume " + strings.Join(ids, " ") + "`"
	if slices.ContainsFunc(pauses, func(p v1.Pause) bool { return p.Selection != nil }) {
		hint += "; a stack that leaves the selection stays paused"
	}
	if slices.Contains(ids, v1.RestorePause) {
		hint = RestoredHint
	}
	return strings.Join(causes, "; "), hint
}

func quoteReason(reason string) string {
	if reason == "" {
		return ""
	}
	return ": " + strconv.Quote(reason)
}
