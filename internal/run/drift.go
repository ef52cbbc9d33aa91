package run

// A DriftCheck is a plan's drift result (docs/reference/rollouts.md#drift).
type DriftCheck struct {
	Outside     int  // the number of objects that changed outside the configuration
	HasChanges  bool // the tool's exit code reports changes, and the plan does more than read
	RefreshOnly bool // the plan is refresh-only, so HasChanges includes the differences that any refresh produces
}

// Drifted reports whether the infrastructure differs from its configuration. The SQL view
// run_statuses repeats this rule.
func (c DriftCheck) Drifted() bool { return c.Outside > 0 || c.HasChanges && !c.RefreshOnly }

// FoundDrift reports whether the run's plan shows drift.
func (r *Remote) FoundDrift() bool {
	return DriftCheck{Outside: r.Drifted, HasChanges: r.HasChanges, RefreshOnly: r.Request.RefreshOnly}.Drifted()
}
