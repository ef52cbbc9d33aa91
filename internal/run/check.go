package run

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// PhaseCheck runs one check of a remote run (docs/guides/checks.md). A run has one such attempt
// for each check, before its plan phase or after its policy phase.
const PhaseCheck Phase = "check"

// FileCheck is the name under which a runner uploads the result of any check. [Remote.RecordStep] then stores the
// result under a name that is specific to that check.
const FileCheck File = "check"

// The stages of a [Policy] that is a check.
const (
	CheckBeforePlan = "before_plan"
	CheckAfterPlan  = "after_plan"
)

const checkFilePrefix = string(FileCheck) + ":"

// CheckName returns the name of the check whose result the file f holds, and reports whether f is a check's result at
// all.
func (f File) CheckName() (string, bool) { return strings.CutPrefix(string(f), checkFilePrefix) }

// IsCheck reports whether p is a command that a runner executes.
func (p Policy) IsCheck() bool { return p.CheckStage != "" }

// HasCheckResult reports whether the run has stored a result for the check p.
func (r *Remote) HasCheckResult(p Policy) bool { return r.Files[File(checkFilePrefix+p.Name)] != "" }

// NextCheck returns the check that must run before the run can go on.
func (r *Remote) NextCheck() (Policy, bool) {
	stage := CheckBeforePlan
	if r.Rendered {
		stage = CheckAfterPlan
	}
	i := slices.IndexFunc(r.Policies, func(p Policy) bool { return p.CheckStage == stage && !r.HasCheckResult(p) })
	if i < 0 {
		return Policy{}, false
	}
	return r.Policies[i], true
}

// RecordStep records that an attempt of the policy or check phase has succeeded.
func (r *Remote) RecordStep(phase Phase) error {
	if phase == PhasePolicy {
		r.Rendered = true
		return nil
	}
	p, due := r.NextCheck()
	if !due || r.Files[FileCheck] == "" {
		return problem.New(api.Invalid, "the runner did not upload the result of a check")
	}
	r.Files[File(checkFilePrefix+p.Name)] = r.Files[FileCheck]
	delete(r.Files, FileCheck)
	return nil
}
