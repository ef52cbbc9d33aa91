package canary

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/executor/daytona"
)

// Format identifies the version of [Evidence].
const Format = "assize.canary/v1"

// The ways in which a canary submits its change.
const (
	SourceUpload      = "upload"
	SourcePullRequest = "pull_request"
)

// Requirements are the operator's expectations.
type Requirements struct {
	Build      string
	Region     string // the host that the run's attempts must report; "" accepts any host
	Repository string // the owner/name of the repository that the change must come from; "" accepts an uploaded change
}

// Evidence holds a canary's observations. It has no verdict: readers call Validate.
type Evidence struct {
	Format   string    `json:"format"`
	Server   string    `json:"server"`
	Stack    string    `json:"stack"` // the ID of the stack that the canary ran
	Source   string    `json:"source"`
	Nonce    string    `json:"nonce"`
	Started  time.Time `json:"started"`
	Finished time.Time `json:"finished"`

	Configuration string       `json:"configuration,omitempty"`
	PullRequest   *PullRequest `json:"pull_request,omitempty"`

	Reviewed    Observation `json:"reviewed"` // before the approval
	Final       Observation `json:"final"`
	StateBefore State       `json:"state_before"`
	StateAfter  State       `json:"state_after"`
	// DaytonaEmpty says that Daytona itself listed no sandbox with the run's label.
	DaytonaEmpty bool `json:"daytona_empty,omitempty"`
}

// An Observation is a run at one moment.
type Observation struct {
	Run      v1.Run       `json:"run"`
	Attempts []v1.Attempt `json:"attempts"`
}

// A State identifies a state version. It is zero for a stack without state.
type State struct {
	ID      string `json:"id"`
	Lineage string `json:"lineage"`
	Serial  int64  `json:"serial"`
}

// A PullRequest links the nonce commit to its rollout and checks.
type PullRequest struct {
	Repository string  `json:"repository"`
	Number     int     `json:"number"`
	Commit     string  `json:"commit"`
	Rollout    string  `json:"rollout"`
	Checks     []Check `json:"checks"` // the forge's checks that are named assize/apply
}

// A Check is a check as the forge reports it.
type Check struct {
	State forge.CheckState `json:"state"`
	URL   string           `json:"url"`
}

type failures []string

func (f *failures) require(ok bool, format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !ok && !slices.Contains(*f, text) {
		*f = append(*f, text)
	}
}

func (f failures) err() error {
	if len(f) == 0 {
		return nil
	}
	return canaryError("%s", strings.Join(f, "; "))
}

func canaryError(format string, args ...any) error {
	return problem.New(api.Refused, "the canary failed: "+format, args...).WithHint("see docs/operations/canary.md#conditions")
}

// Validate returns an error that lists every unmet condition.
func (e *Evidence) Validate(want Requirements) error {
	if e.Format != Format {
		return problem.New(api.Invalid, "invalid canary evidence: format is %.40q, not %q", e.Format, Format)
	}
	f, r, before, after := e.checkApproval(want), e.Final.Run, e.StateBefore, e.StateAfter
	e.checkRun(&f, e.Final, want)
	f.require(r.ID == e.Reviewed.Run.ID && r.PlanDigest == e.Reviewed.Run.PlanDigest, "the final run or plan is not the reviewed one")
	f.require(r.Status == string(run.StageApplied), "the run is %q, not applied", r.Status)
	f.require(e.Final.applyStarts() == 1, "the apply started %d times", e.Final.applyStarts())
	f.require(e.Final.phaseSucceeded(run.PhaseApply), "no runner executed the apply")
	f.require(after.ID != "" && after.ID == r.StateAfter, "the current state is not the run's result")
	f.require(after.Serial == before.Serial+1, "the state serial went from %d to %d", before.Serial, after.Serial)
	f.require(before.ID == "" || after.Lineage == before.Lineage, "the state lineage changed")
	f.require(e.Final.isCleanedUp(), "a sandbox was not deleted")
	f.require(e.DaytonaEmpty || !e.Final.onDaytona(), "Daytona did not confirm the cleanup")
	if p := e.PullRequest; p != nil {
		f.require(len(p.Checks) == 1, "the commit has %d checks named %s", len(p.Checks), applyCheck)
		for _, c := range p.Checks {
			f.require(c.State == forge.Success, "the check's state is %q", c.State)
			f.require(p.Rollout != "" && strings.HasSuffix(c.URL, "/"+p.Rollout), "the check belongs to another rollout")
		}
	}
	return f.err()
}

// checkApproval checks the conditions for approving the run.
func (e *Evidence) checkApproval(want Requirements) (f failures) {
	r := e.Reviewed.Run
	e.checkRun(&f, e.Reviewed, want)
	f.require(r.Status == string(run.StageNeedsApproval) && e.Reviewed.applyStarts() == 0, "the run did not wait for approval")
	f.require(r.PlanDigest != "" && r.Summary != nil && *r.Summary == api.Summary{Read: r.Summary.Read}, "the plan must change no resources")
	if p := e.PullRequest; p != nil {
		f.require(e.Source == SourcePullRequest && p.Commit != "" && r.Commit == p.Commit, "the run is not for the nonce commit")
		f.require(want.Repository == "" || strings.EqualFold(p.Repository, want.Repository), "the repository is %q, not %q", p.Repository, want.Repository)
	} else {
		f.require(e.Source == SourceUpload && r.Message == title+e.Nonce, "the run is not for the nonce upload")
		f.require(want.Repository == "", "the configuration was uploaded, so the forge was not tested")
	}
	return f
}

func (e *Evidence) checkRun(f *failures, o Observation, want Requirements) {
	f.require(e.Stack != "" && o.Run.Stack == e.Stack, "the run belongs to another stack")
	f.require(o.Run.StateBefore == e.StateBefore.ID, "the run was planned from another state")
	f.require(o.phaseSucceeded(run.PhasePlan) && o.phaseSucceeded(run.PhasePolicy), "no runner executed the plan or policy phase")
	for _, a := range o.Attempts {
		f.require(want.Region == "" || a.Host == want.Region, "the region is %q, not %q", a.Host, want.Region)
		if a.SessionOpened != nil || a.Outcome != "" {
			f.require(want.Build != "" && a.ServerVersion == want.Build, "the server's build is %q, not %q", a.ServerVersion, want.Build)
			f.require(a.RunnerVersion == want.Build, "the runner's build is %q, not %q", a.RunnerVersion, want.Build)
		}
	}
}

func (o Observation) applyStarts() (n int) {
	for _, a := range o.Attempts {
		if a.Granted != nil {
			n++
		}
	}
	return n
}

// phaseSucceeded reports whether a runner reported success in a phase of the run. For the apply phase, the server must
// also have granted the apply.
func (o Observation) phaseSucceeded(phase run.Phase) bool {
	return slices.ContainsFunc(o.Attempts, func(a v1.Attempt) bool {
		return a.Phase == string(phase) && a.Outcome == string(run.OutcomeSucceeded) && (phase != run.PhaseApply || a.Granted != nil)
	})
}

// isCleanedUp reports whether every attempt of the run has ended and its sandbox is removed. An attempt in a GitHub
// Actions job has no sandbox to remove.
func (o Observation) isCleanedUp() bool {
	return !slices.ContainsFunc(o.Attempts, func(a v1.Attempt) bool { return a.Status != "ended" || a.Cleaned == nil && a.Host != forge.Actions })
}

func (o Observation) onDaytona() bool {
	return slices.ContainsFunc(o.Attempts, func(a v1.Attempt) bool { return strings.HasPrefix(a.Host, daytona.HostPrefix) })
}
