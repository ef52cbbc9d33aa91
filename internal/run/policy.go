package run

import "github.com/assize-iac/assize/api"

// A Policy is one entry of a run's policy snapshot. It yields exactly one verdict.
type Policy struct {
	Name        string          `json:"name"`  // the verdict's path; unique in the snapshot
	Scope       string          `json:"scope"` // organisation, project or stack
	Enforcement api.Enforcement `json:"enforcement"`
	// ForbidAutoOverride refuses the override that -auto-approve makes without asking.
	ForbidAutoOverride bool `json:"forbid_auto_override,omitempty"`
}
