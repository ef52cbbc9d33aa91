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

// newestName is beside the record. Plans of single stacks may run at once, and do not hold its lock.
const newestName = "newest.json"

// A newestPlan records whether the user has turned from a rollout to another stack. It counts even if
// that plan failed or has been applied: an apply without arguments is then as likely a slip.
type newestPlan struct {
	Rollout string `json:"rollout"`
	Outside bool   `json:"outside,omitempty"` // false once the user has returned to the rollout
	Stack   string `json:"stack,omitempty"`   // "" if the command ended before it had selected any
	Saved   bool   `json:"saved,omitempty"`   // as the stack's default plan
}

func writeNewest(root string, n newestPlan) error {
	data, _ := json.Marshal(n) // it has only strings
	return disk.WriteFile(filepath.Join(privatedir.Of(root), newestName), data)
}

// readNewest reports false if nothing was recorded since the rollout began.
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

// NotePlanCommand runs before a plan command selects its stacks, in case it gets no further.
func NotePlanCommand(root string) error {
	last, err := LastRollout(root)
	if err != nil { // an apply without arguments fails too
		return nil
	}
	return writeNewest(root, newestPlan{Rollout: last.ID, Outside: true})
}

// noteNewest runs after a plan of one stack, before the record has its result.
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

// An Ambiguity keeps an apply without arguments from starting: the newest plan is of one stack, and
// older plans that it would apply destroy or replace objects.
type Ambiguity struct {
	Newest     string   // "" if its command failed early
	Saved      bool     // Newest has a plan to apply
	Destroying []string // stacks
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

// FindAmbiguity examines an apply of the resumed rollout (docs/reference/rollouts.md#which-plans-are-applied).
func (r *Rollout) FindAmbiguity(keys []stack.Key) (_ Ambiguity, found bool) {
	root := r.Repository.Config.Root
	newest, recorded := readNewest(root, r.record.state)
	if !recorded { // earlier releases left only the plans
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

// FindAmbiguity examines an apply in the stack's directory, whose plan may be the last rollout's.
func (j *Job) FindAmbiguity() (_ Ambiguity, found bool) {
	last, _ := LastRollout(j.Config.Root) // without one, nothing is pending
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

// NoteChosen records that the user has asked for the resumed rollout, so that it can be resumed again.
func (r *Rollout) NoteChosen() error {
	root := r.Repository.Config.Root
	if !PlannedOutside(root, r.record.state) {
		return nil
	}
	return writeNewest(root, newestPlan{Rollout: r.record.state.ID})
}
