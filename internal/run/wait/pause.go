package wait

import (
	"slices"
	"strconv"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The cause of the pause after a restore, and the next step.
const (
	RestoredCause = "the server was restored from a backup, so applies, rollouts and writes to forges are paused"
	RestoredHint  = "a site administrator must review `assize run resume --dry-run`, then run `assize run resume`"
)

// PauseScope names the work that a pause stops.
func PauseScope(p v1.Pause) string {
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

// DescribePause says who paused what, when and why.
func DescribePause(p v1.Pause) string {
	if p.ID == v1.RestorePause {
		return RestoredCause
	}
	text := "the server's operator paused " + PauseScope(p)
	if p.SetBy != "" {
		text = "user " + p.SetBy + " paused " + PauseScope(p) + " at " + p.SetAt.UTC().Format(time.RFC3339)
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
