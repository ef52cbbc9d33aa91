package checkout

import (
	"encoding/json"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// newestName is the file, beside the rollout's record, that describes the newest plan. It is a separate file
// because plans of single stacks may run concurrently, without the record's lock.
const newestName = "newest.json"

// A newestPlan records whether the user's latest plan was outside the last rollout. That plan counts even if
// it failed or has been applied, because an apply without arguments is then just as likely to be a mistake.
type newestPlan struct {
	Rollout string `json:"rollout"`
	// Outside is set if the latest plan is outside the rollout; false again once the user has returned to the rollout.
	Outside bool   `json:"outside,omitempty"`
	Stack   string `json:"stack,omitempty"` // the planned stack; "" if the command ended before it selected a stack
	Saved   bool   `json:"saved,omitempty"` // the plan was saved in the stack's default location
}

func writeNewest(root string, n newestPlan) error {
	data, _ := json.Marshal(n) // cannot fail: a newestPlan holds only plain values
	return disk.WriteFile(filepath.Join(privatedir.Of(root), newestName), data)
}

// readNewest returns the description of the newest plan. ok is false if no plan was recorded since the last rollout began.
func readNewest(root string, last api.Rollout) (n newestPlan, ok bool) {
	data, err := privatedir.ReadFile(root, newestName)
	if err != nil || json.Unmarshal(data, &n) != nil || n.Rollout != last.ID {
		return newestPlan{}, false
	}
	return n, true
}

// PlannedOutside reports whether the newest plan is not part of the rollout's work.
func PlannedOutside(root string, last api.Rollout) bool {
	n, _ := readNewest(root, last)
	return n.Outside
}

// NotePlanCommand records that the newest plan is outside the last rollout. Call it before a plan command
// selects its stacks, so that a command which fails early is recorded too.
func NotePlanCommand(root string) error {
	last, err := LastRollout(root)
	if err != nil { // without a readable rollout, an apply without arguments fails anyway
		return nil
	}
	return writeNewest(root, newestPlan{Rollout: last.ID, Outside: true})
}

// noteNewest records a single stack's plan as the newest plan. Call it before the rollout's record gets the plan's result.
func (j *Job) noteNewest(o PlanOptions, r PlanResult) error {
	last, err := LastRollout(j.Config.Root)
	if err != nil {
		return nil
	}

	result, destroying := rollout.Find(&last, j.Key), last.Kind == api.RolloutDestroy
	isPartial := len(o.Flags.Targets)+len(o.Flags.Exclude) > 0 || o.Flags.RefreshOnly
	hasWork := result.Status != "" && (rollout.Unfinished(result) || destroying)

	return writeNewest(j.Config.Root, newestPlan{Rollout: last.ID, Stack: j.Key.String(), Saved: r.Saved && o.File == "",
		Outside: !hasWork || o.File != "" || isPartial || o.Flags.Destroy != destroying})
}

// An Ambiguity keeps an apply without arguments from starting. The user last planned a single stack, but the
// apply would also run older plans that destroy or replace objects.
type Ambiguity struct {
	Newest     string   // the stack that was planned last; "" if that plan command failed early
	Saved      bool     // the stack Newest has a saved plan to apply
	Destroying []string // the stacks whose older plans destroy or replace objects
	Objects    int
}

func (a *Ambiguity) add(k stack.Key, s api.Summary) {
	if s.Destroy+s.Replace > 0 && (k.String() != a.Newest || !a.Saved) {
		a.Destroying, a.Objects = append(a.Destroying, k.String()), a.Objects+max(s.Destroy, s.Replace)
	}
}

func newAmbiguity(root string, newest newestPlan) Ambiguity {
	k, err := stack.ParseKey(newest.Stack)
	return Ambiguity{Newest: newest.Stack, Saved: newest.Saved && err == nil && hasPlanFile(root, k)}
}

// FindAmbiguity reports whether an apply of the resumed rollout without arguments would run destructive plans
// that the user may not mean (docs/reference/rollouts.md#which-plans-are-applied).
func (r *Rollout) FindAmbiguity(keys []stack.Key) (_ Ambiguity, found bool) {
	root := r.Repository.Config.Root
	newest, recorded := readNewest(root, r.record.state)
	if !recorded { // earlier releases did not record the newest plan, so look at the saved plans
		for _, k := range r.PlannedSince() {
			newest = newestPlan{Outside: true, Stack: k.String(), Saved: true}
		}
	}
	if !newest.Outside {
		return Ambiguity{}, false
	}

	a := newAmbiguity(root, newest)
	for _, k := range keys {
		if j, err := r.Driver.Open(r.Repository.Config, k, settings.Apply); err == nil && r.Unfinished(k) {
			w, _ := j.pendingWarrant(r.record.findResult(k))
			a.add(k, w.Summary)
		}
	}
	return a, a.Objects > 0
}

// FindAmbiguity reports whether an apply in the stack's directory would run a destructive plan of the last
// rollout, although the user has since planned something else.
func (j *Job) FindAmbiguity() (_ Ambiguity, found bool) {
	last, _ := LastRollout(j.Config.Root) // if the last rollout cannot be read, treat it as empty
	newest, _ := readNewest(j.Config.Root, last)
	a := newAmbiguity(j.Config.Root, newest)
	if !newest.Outside {
		return a, false
	}

	if saved, err := j.SavedRun(""); err == nil && saved.Warrant.Run == rollout.Find(&last, j.Key).Run {
		a.add(j.Key, saved.Warrant.Summary)
	}
	return a, a.Objects > 0
}

// NoteChosen records that the user has explicitly chosen the resumed rollout, so that a later apply without
// arguments can resume it too.
func (r *Rollout) NoteChosen() error {
	root := r.Repository.Config.Root
	if !PlannedOutside(root, r.record.state) {
		return nil
	}
	return writeNewest(root, newestPlan{Rollout: r.record.state.ID})
}
