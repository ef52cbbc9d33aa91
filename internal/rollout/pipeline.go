package rollout

import (
	"cmp"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A PipelineRecord says what CI has applied of a branch (docs/reference/ci.md#the-record).
type PipelineRecord struct {
	Started string                   `json:"started"` // the newest commit whose apply has started
	Rollout string                   `json:"rollout"` // the ID of the last apply's rollout
	Stacks  map[string]StackProgress `json:"stacks,omitzero"`
	Retired []string                 `json:"retired,omitempty"` // the keys most recently removed from Stacks, which a pipeline's patterns may still name

	// Earlier releases wrote the following fields instead of Stacks.
	Applied string   `json:"applied"`           // the last commit that was fully applied
	Ended   bool     `json:"ended"`             // the last apply is complete
	Touched []string `json:"touched,omitempty"` // the stacks of the applies since Applied
}

// StackProgress is one stack's entry in a [PipelineRecord].
type StackProgress struct {
	Applied string   `json:"applied,omitempty"` // the last commit that left the stack nothing to do
	Started string   `json:"started,omitempty"` // the commit of the last apply job that selected the stack
	Rollout string   `json:"rollout,omitempty"` // the last rollout that started to change the stack
	Applies int      `json:"applies,omitempty"` // how many attempts have started to change it; a repeated job has the same rollout
	Pending bool     `json:"pending,omitempty"` // the stack needs a plan even if no diff shows that, as after a revert
	Unsaved []string `json:"unsaved,omitempty"` // IDs of the states that an apply could not write
	Unended bool     `json:"unended,omitempty"` // the job of Rollout has not recorded its end, so it is running or was killed

	// The entry of a deleted stack stays until its state is empty (docs/reference/ci.md#deleted-stacks).
	Existed   string `json:"existed,omitempty"`   // once an apply starts for a commit without the stack: the commit of the apply before it
	Destroyed bool   `json:"destroyed,omitempty"` // a manual run has emptied the deleted stack's state
}

// IsNew reports whether the stack awaits a plan, and no pipeline has ever changed it.
func (p StackProgress) IsNew() bool { return p.Pending && p.Rollout == "" }

// isTouchedSince reports whether a job has started to change the stack since an earlier version of its entry.
func (p StackProgress) isTouchedSince(earlier StackProgress) bool {
	return p.Rollout != earlier.Rollout || p.Applies != earlier.Applies
}

// retiredMax limits [PipelineRecord.Retired].
const retiredMax = 200

// Of returns a stack's entry, whether or not the record lists it.
func (r PipelineRecord) Of(key string) StackProgress {
	if r.Stacks == nil {
		return StackProgress{Applied: r.Applied, Started: r.Started, Rollout: r.Rollout, Pending: slices.Contains(r.Touched, key)}
	}
	if progress, listed := r.Stacks[key]; listed {
		return progress
	}
	// The commit r.Started did not have the stack, so the stack is new and needs a plan.
	return StackProgress{Applied: r.Started, Started: r.Started, Pending: true}
}

// Keys returns the stacks that the record lists, sorted.
func (r PipelineRecord) Keys() []string {
	return sortedSet(slices.AppendSeq(slices.Clone(r.Touched), maps.Keys(r.Stacks)))
}

// Commits returns the commits that the record names.
func (r PipelineRecord) Commits() []string {
	commits := []string{r.Applied, r.Started}
	for _, progress := range r.Stacks {
		commits = append(commits, progress.Applied, progress.Started, progress.Existed)
	}
	return sortedSet(commits)
}

// Edit returns a copy of the record in which change has been made to the entries of keys.
func (r PipelineRecord) Edit(keys []string, change func(*StackProgress)) PipelineRecord {
	next := PipelineRecord{Started: r.Started, Rollout: r.Rollout, Retired: r.Retired, Stacks: map[string]StackProgress{}}
	maps.Copy(next.Stacks, r.Stacks)
	for _, key := range keys {
		progress := r.Of(key)
		progress.Unsaved = slices.Clone(progress.Unsaved)
		change(&progress)
		next.Stacks[key] = progress
	}
	return next
}

// A CommitPosition says where a commit lies in the Git history, relative to the commit that a CI job runs on.
type CommitPosition int

// The positions.
const (
	OffBranch CommitPosition = iota // the commit does not exist, or is no longer on the branch because its history was rewritten
	Contained                       // the commit is the CI job's own commit, or an ancestor of it
	Newer
)

// PipelineFacts say where a CI job's commit lies relative to its branch, and to the commits in the stored record of
// earlier applies.
type PipelineFacts struct {
	Record    PipelineRecord
	Commit    string
	OnBranch  bool                      // Commit is in the branch's history
	Positions map[string]CommitPosition // the position of each commit that the record names
}

// PipelineWork is the task that a plan job passes to its apply job. In the sequence Branch, Selected, Planned, Ready
// and Changing, each list is a subset of the previous list, except that a destroy selects deleted stacks.
type PipelineWork struct {
	Branch   []string `json:"branch"`   // all stacks of the branch
	Selected []string `json:"selected"` // the stacks that the job is responsible for
	Planned  []string `json:"planned"`
	Ready    []string `json:"ready"` // the planned stacks that have not failed and are not held back
	Changing []string `json:"changing"`

	Outdated   []string `json:"outdated"`         // the dependents of Changing, which need a plan after the apply
	Incomplete bool     `json:"incomplete"`       // some stacks could not be read, so the list in Branch may be incomplete
	Forced     bool     `json:"forced,omitempty"` // the stacks were planned whether or not they had changed

	Released  []string `json:"released,omitempty"`   // deleted stacks whose entries can now be removed from the pipeline's record
	DestroyAt string   `json:"destroy_at,omitempty"` // for a destroy of deleted stacks: the last commit that had them
}

// Base returns the commit to compare a stack with, or "" if there is none.
func (f PipelineFacts) Base(key string) string {
	applied := f.Record.Of(key).Applied
	switch f.Positions[applied] {
	case Contained:
		return applied
	case Newer:
		return f.Commit
	}
	return ""
}

// CheckOrder refuses a job that could undo newer work on one of its stacks.
func (f PipelineFacts) CheckOrder(selected []string) error {
	const hint = "run the pipeline of the branch's newest commit"
	if !f.OnBranch {
		return problem.New(api.Stale, "commit %.8s is not on the branch", f.Commit).
			WithRefusal("outdated_pipeline").
			WithHint(hint)
	}
	for _, key := range selected {
		if started := f.Record.Of(key).Started; f.Positions[started] == Newer {
			return problem.New(api.Stale, "a job of the newer commit %.8s has taken over %s, and this older pipeline would undo it", started, key).
				WithRefusal("outdated_pipeline").
				WithHint("if anything is left, " + hint)
		}
	}
	return nil
}

// ListMissing returns the record's stacks that the job's commit no longer has. branch lists the stacks that it has.
func (f PipelineFacts) ListMissing(branch []string) []string {
	return slices.DeleteFunc(f.Record.Keys(), func(key string) bool {
		existed := cmp.Or(f.Record.Of(key).Existed, f.Record.Started)
		isNewerThanJob := f.Positions[existed] == Newer
		return isNewerThanJob || slices.Contains(branch, key)
	})
}

// Start returns the record to store before the first change of the rollout id. seen is the record as it was when the
// rollout was planned.
func (f PipelineFacts) Start(id string, seen PipelineRecord, w PipelineWork) PipelineRecord {
	r := f.Record.Edit(slices.Concat(f.Record.Keys(), w.Branch), func(*StackProgress) {})
	r.Rollout = id
	isNewest := f.Positions[r.Started] != Newer
	if isNewest {
		r = r.noteBranch(f.Commit, w.Branch)
	}

	r = r.startWork(id, f.Commit, w)
	maps.DeleteFunc(r.Stacks, func(key string, p StackProgress) bool {
		if _, listed := f.Record.Stacks[key]; !listed && !isNewest && f.Record.Stacks != nil {
			return true // a newer job has removed the stack from the record, so do not add it again
		}
		// Drop a deleted stack's entry only if no apply has touched the stack since the plan job found its state empty.
		// Such an apply may have filled the state again.
		isUntouched := !p.isTouchedSince(seen.Of(key)) && len(p.Unsaved) == 0
		return slices.Contains(w.Released, key) && p.Existed != "" && isUntouched
	})
	return r.noteRetired(w.Released)
}

// noteRetired returns the record with the deleted stacks in released added to Retired, if their entries have been
// removed.
func (r PipelineRecord) noteRetired(released []string) PipelineRecord {
	var retired []string
	for _, key := range slices.Concat(r.Retired, released) {
		if _, listed := r.Stacks[key]; !listed && !slices.Contains(retired, key) {
			retired = append(retired, key)
		}
	}
	r.Retired = retired[max(0, len(retired)-retiredMax):]
	return r
}

// noteBranch returns the record as it is once the apply of a newer commit has started. branch lists the stacks of that
// commit.
func (r PipelineRecord) noteBranch(commit string, branch []string) PipelineRecord {
	missing := slices.DeleteFunc(r.Keys(), func(key string) bool { return slices.Contains(branch, key) })
	next := r.Edit(missing, func(p *StackProgress) { p.Existed = cmp.Or(p.Existed, r.Started) })
	next.Started = commit
	return next.Edit(branch, func(p *StackProgress) {
		if p.Existed != "" { // the deleted stack is back, perhaps with the same files and an empty state
			p.Existed, p.Destroyed, p.Pending = "", false, true
		}
	})
}

func (r PipelineRecord) startWork(id, commit string, w PipelineWork) PipelineRecord {
	r = r.Edit(w.Selected, func(p *StackProgress) { p.Started = commit })
	r = r.Finish(commit, slices.DeleteFunc(slices.Clone(w.Selected), func(key string) bool { return slices.Contains(w.Planned, key) }))
	r = r.Edit(slices.Concat(w.Planned, w.Outdated), func(p *StackProgress) { p.Pending = true })
	return r.Edit(w.Changing, func(p *StackProgress) {
		p.Rollout = id
		p.Applies++
		p.Unended = true
	})
}

// Finish returns the record with the stacks in keys marked as fully applied at commit. It skips a stack that a newer
// job has started.
func (r PipelineRecord) Finish(commit string, keys []string) PipelineRecord {
	return r.Edit(keys, func(p *StackProgress) {
		if p.Started == commit { // a different commit in Started means that a newer job has taken the stack over
			p.Applied = commit
			p.Pending = false
		}
	})
}

// FinishWork is [PipelineRecord.Finish] for the stacks that an apply job has finished.
func (r PipelineRecord) FinishWork(commit string, w PipelineWork, finished []string) PipelineRecord {
	r = r.Finish(commit, finished)
	r = r.Edit(slices.Concat(w.Changing, finished), func(p *StackProgress) { p.Unended = false })
	if w.DestroyAt == "" {
		return r
	}
	// Mark as destroyed only the stacks whose destroy had changes. A destroy without changes may have been skipped, as
	// Terragrunt does with an excluded unit.
	destroyed := slices.DeleteFunc(slices.Clone(finished), func(key string) bool { return !slices.Contains(w.Changing, key) })
	return r.Edit(destroyed, func(p *StackProgress) { p.Destroyed = p.Existed != "" })
}
