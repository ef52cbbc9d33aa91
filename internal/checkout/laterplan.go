package checkout

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file tells an apply without arguments which plans the user's last plan command showed
// (docs/reference/rollouts.md#which-plans-are-applied).

// laterPlanName is the file that holds a [LaterPlan]. It is separate from the rollout's record, because plans of
// single stacks may run concurrently, without the record's lock.
const laterPlanName = "newest.json"

// A LaterPlan describes the user's last plan command, if that command did not make the last rollout. It counts
// even if it failed or has been applied.
type LaterPlan struct {
	Rollout string `json:"rollout"`           // the ID of the last rollout at that time, or ""
	Started bool   `json:"outside,omitempty"` // a plan command has started; earlier releases could write a file without one
	Stack   string `json:"stack,omitempty"`   // the planned stack; "" if the command ended before it selected a stack
	Saved   bool   `json:"saved,omitempty"`   // the plan was saved in the stack's default location

	Unfinished bool `json:"unfinished,omitempty"` // an apply of that plan has started, and has not succeeded
}

func laterPlanFile(cfg repo.Config) string {
	return filepath.Join(privatedir.Of(cfg.Root), cfg.PlanOwner.FileName(laterPlanName))
}

func (p LaterPlan) write(cfg repo.Config) error {
	if _, err := privatedir.Create(cfg.Root); err != nil {
		return err
	}
	data, _ := json.Marshal(p) // cannot fail: a LaterPlan holds only plain values
	return disk.WriteFile(laterPlanFile(cfg), data)
}

// forgetLaterPlan records that a new rollout is the last plan.
func forgetLaterPlan(cfg repo.Config) error {
	if err := os.Remove(laterPlanFile(cfg)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return disk.WriteError(laterPlanFile(cfg), err)
	}
	return nil
}

// ReadLaterPlan returns the last plan command. found is false if the last rollout is the last plan, or nothing was planned.
func ReadLaterPlan(cfg repo.Config) (p LaterPlan, found bool) {
	data, err := privatedir.ReadFile(cfg.Root, cfg.PlanOwner.FileName(laterPlanName))
	if errors.Is(err, fs.ErrNotExist) {
		return LaterPlan{}, false
	}
	if json.Unmarshal(data, &p) != nil { // a damaged file still shows that there was a later plan
		return LaterPlan{Started: true}, true
	}

	last, _ := LastRollout(cfg) // if the last rollout cannot be read, treat it as empty
	isPlanned := last.Kind == api.RolloutPlan || last.Kind == api.RolloutDestroy
	if isPlanned && p.Rollout != last.ID { // earlier releases kept the file when they planned a rollout
		return LaterPlan{}, false
	}
	return p, p.Started || p.Stack != ""
}

// hasPlanRecords reports whether an apply without arguments could find any plan.
func hasPlanRecords(cfg repo.Config, last api.Rollout) bool {
	return last.ID != "" || disk.Exists(laterPlanFile(cfg))
}

// NotePlanCommand records that all saved plans are now earlier ones. Call it before a plan command selects its
// stacks, so that a command which fails early is recorded too.
func NotePlanCommand(cfg repo.Config) error {
	last, _ := LastRollout(cfg) // if the last rollout cannot be read, treat it as empty
	if !hasPlanRecords(cfg, last) {
		return nil
	}
	return LaterPlan{Rollout: last.ID, Started: true}.write(cfg)
}

// noteLaterPlan records a single stack's plan as the last plan.
func (j *Job) noteLaterPlan(o PlanOptions, r PlanResult) error {
	last, _ := LastRollout(j.Config) // if the last rollout cannot be read, treat it as empty
	later := LaterPlan{Rollout: last.ID, Started: true, Stack: j.Key.String(), Saved: r.Saved && o.File == ""}
	needsRecord := later.Saved && j.Key.Path != "." // an apply at the root selects the root's stack anyway
	if !needsRecord && !hasPlanRecords(j.Config, last) {
		return nil
	}
	return later.write(j.Config)
}

// noteApply records whether an apply of the last plan is unfinished. Without that, a failed apply, which uses up
// its plan too, could not be told from a successful one.
func (j *Job) noteApply(o ApplyOptions, unfinished bool) {
	later, _ := ReadLaterPlan(j.Config)
	if later.Stack != j.Key.String() || !later.Saved || o.File != "" {
		return
	}
	later.Unfinished = unfinished
	if err := later.write(j.Config); err != nil {
		j.warn("cannot record the apply of the last plan: " + err.Error())
	}
}

// HasWork reports whether the plan is still saved, or its apply has not succeeded.
func (p LaterPlan) HasWork(cfg repo.Config) bool {
	k, err := stack.ParseKey(p.Stack)
	return p.Unfinished || err == nil && hasPlanFile(cfg, k)
}

// CheckRolloutWorkspace refuses a saved plan if the last rollout has work for its stack in another workspace. The user
// has then most likely followed the rollout's hint without setting TF_WORKSPACE.
func (j *Job) CheckRolloutWorkspace() error {
	last, _ := LastRollout(j.Config) // if the last rollout cannot be read, treat it as empty
	recorded := rollout.Find(&last, j.Key)
	saved, err := j.SavedRun("") // the apply reports a plan that cannot be read
	planned := saved.Warrant.Binding.Workspace
	isStray := rollout.Unfinished(recorded) && recorded.Workspace != "" && recorded.Workspace != planned
	if err != nil || !isStray {
		return nil
	}
	return problem.New(api.Stale, "the last plan of %s is for the workspace %q, but the rollout is for %q", j.Key, planned, recorded.Workspace).
		WithRefusal("workspace").
		WithHint("repeat that plan with TF_WORKSPACE=%s; to apply it as it is, name the stack", problem.ShellWord(recorded.Workspace))
}
