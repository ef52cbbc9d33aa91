package rollout

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/problem"
)

// A PipelineRecord says what CI has applied of a branch (docs/guides/ci.md#after-the-merge).
type PipelineRecord struct {
	Applied string `json:"applied"` // the last commit that was fully applied
	Started string `json:"started"` // the last commit whose apply has started
	Rollout string `json:"rollout"` // of that apply
	Ended   bool   `json:"ended"`   // that apply is complete
	// Touched lists the stacks of the applies since Applied. After a revert, no diff shows them.
	Touched []string `json:"touched,omitempty"`
}

// PipelineFacts relate a job's commit to its branch and record.
type PipelineFacts struct {
	Record PipelineRecord
	Commit string

	OnBranch        bool // Commit is in the branch's history
	StartedOnBranch bool // and so is Record.Started, unless that history was rewritten
	HasStarted      bool // Commit contains Record.Started
	HasApplied      bool // Commit contains Record.Applied
}

// CheckOrder refuses a job that could undo newer work.
func (f PipelineFacts) CheckOrder() error {
	switch {
	case !f.OnBranch:
		return problem.New(api.Stale, "commit %.8s is not on the branch", f.Commit).WithHint("run the pipeline of the branch's newest commit")
	case f.StartedOnBranch && !f.HasStarted:
		return problem.New(api.Stale, "the newer commit %.8s has started to apply, and this older pipeline would undo it", f.Record.Started).
			WithHint("that pipeline includes these changes; if it failed, run it again")
	}
	return nil
}

// Base returns the commit to compare with, or "" if every stack must be planned.
func (f PipelineFacts) Base() string {
	if !f.HasApplied {
		return ""
	}
	return f.Record.Applied
}

// CheckApply decides about the plans of a rollout, which were made when the record was seen.
// done means that an earlier attempt of the job has applied them all.
func (f PipelineFacts) CheckApply(id string, seen PipelineRecord) (done bool, _ error) {
	if f.Record.Rollout == id && f.Record.Ended {
		return true, nil
	}
	if err := f.CheckOrder(); err != nil {
		return false, err
	}

	const hint = "run the plan job again, and then the apply job"
	switch {
	case f.Record.Rollout == id:
		return false, problem.New(api.Stale, "an earlier attempt has started to apply these plans").WithHint(hint)
	case f.Record.Rollout != seen.Rollout || f.Record.Ended != seen.Ended:
		return false, problem.New(api.Stale, "the pipeline of commit %.8s has applied since these plans were made", f.Record.Started).WithHint(hint)
	}
	return false, nil
}

// Start returns the record to store before the first change of a rollout.
func (r PipelineRecord) Start(commit, id string, keys []string) PipelineRecord {
	touched := slices.Concat(r.Touched, keys)
	slices.Sort(touched)
	return PipelineRecord{Applied: r.Applied, Started: commit, Rollout: id, Touched: slices.Compact(touched)}
}

// End returns the record to store once every stack of the rollout is applied.
func (r PipelineRecord) End() PipelineRecord {
	return PipelineRecord{Applied: r.Started, Started: r.Started, Rollout: r.Rollout, Ended: true}
}
