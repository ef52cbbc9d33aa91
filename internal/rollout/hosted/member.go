package hosted

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Member is one stack of a [Rollout]. Its fields are grouped by their lifetime, so put a new field into the group
// whose comment fits. The groups are embedded, because releases store a member as one flat JSON object.
type Member struct {
	v1.RolloutStack

	run.StackInputs
	ScanFacts
	Basis
	Requirements
	Preparation
	HoldFacts
	UnlockCounts
	CurrentRun
	LastResult
	History

	Ties Ties `json:"ties,omitzero"`

	// objectors requested changes of a merged pull request whose change of the stack is pending. Each pass of a branch sets them.
	objectors []string

	lacksCount bool // an older release stored the stack without its own number of required approvals
}

// ScanFacts are what the scan of the rollout's commit has found out about a stack. They last as long as the rollout.
type ScanFacts struct {
	Tool  api.Tool    `json:"tool"`
	State stack.State `json:"state"`
	Unit  string      `json:"unit,omitempty"` // a unit's Terragrunt configuration; see [stack.Stack.Unit]
	Reads []string    `json:"reads"`          // keys of the stacks whose state it reads
	// Follows has the keys of the nearest stacks that go first only because of an after setting, and not because
	// of a dependency.
	Follows  []string `json:"follows,omitempty"`
	Promoted bool     `json:"promoted,omitempty"` // the stack takes part in the order of environments

	PerMode []string `json:"per_mode"` // variables that may differ between plan and apply

	// FormerDependencies are the keys of the stacks that the change removes from this stack's dependencies.
	FormerDependencies []string `json:"former_dependencies,omitempty"`
	// DroppedMoves are the moves between stacks that concern this stack besides its declared ones, such as dropped moves
	// and further moves of the same objects; see [statemove.Select].
	DroppedMoves []statemove.Entry `json:"dropped_moves,omitempty"`

	// NewOptions means that the change edits the options with which the stack is planned, and also makes other edits.
	NewOptions   bool `json:"new_options,omitempty"`
	CommitsState bool `json:"commits_state,omitempty"` // the change adds or edits the stack's local state file
	SharesState  bool `json:"shares_state,omitempty"`  // the stack reads another state, or did before the change
	Added        bool `json:"added,omitempty"`         // the base branch has no stack with this key
	LeavesState  bool `json:"leaves_state,omitempty"`  // the change gives the stack another state
	KnowsFiles   bool `json:"knows_files,omitempty"`   // the scan knows every file that the stack reads
	// MayReadFiles means that an argument which may be a path has an unknown value; see [stack.Stack.MayReadFiles].
	MayReadFiles bool `json:"may_read_files,omitempty"`

	Lowers require.Set         `json:"lowers,omitzero"` // the stack's requirements that the change's own settings drop
	Inputs approvalrule.Inputs `json:"inputs,omitzero"`

	StateFile      string `json:"state_file,omitempty"` // the path of the local backend's state on the default branch
	MinimalRefresh bool   `json:"minimal_refresh,omitempty"`
}

// A Basis is what a stack's plan and policy results depend on, besides its commit. If a later scan finds another
// basis, the rollout is stale, and no later commit keeps the plan.
type Basis struct {
	Policies    []run.Policy `json:"policies"`
	SummaryOnly bool         `json:"summary_only"`
	Unreadable  bool         `json:"unreadable,omitempty"` // the scan found errors in the stack or its modules, so it has no run

	MovedFrom string `json:"moved_from"` // the other key that has this stack's state on the default branch
	// Renames means that the change renames the stack, whose former key is MovedFrom. The stack's apply also needs the
	// requirements and the lock of that former key.
	Renames bool `json:"renames,omitempty"`

	// Takeover names a stack that already exists on the server, and that the repository needs permission to take over.
	// Until the repository has that permission, no run is started for this stack.
	Takeover string `json:"takeover,omitempty"`
}

// Requirements are the branches' conditions for a stack's plan and apply. They can change while the plan stays
// valid, so [Rollout.Rebase] replaces them.
type Requirements struct {
	// The following three fields are encoded and decoded by the methods in stored.go.
	Requires     require.Set `json:"-"`
	AppliedFrom  string      `json:"-"` // the stack's environment branch; "" for the default branch
	NeedsSecrets bool        `json:"-"` // the stack's plan would get a secret that is withheld until an approval

	WithheldSecrets []run.WithheldSecret `json:"withheld_secrets,omitempty"` // the reason for NeedsSecrets, unless all secrets are withheld

	Inherits require.Set `json:"inherits,omitzero"` // the requirements that the branch's unapplied changes still impose
	// Uninherited holds the stack's requirements (Requires) without those that it inherits from the branch's unapplied
	// changes (Inherits). It is nil if the stack inherits nothing.
	Uninherited *require.Set `json:"uninherited,omitempty"`

	HasHistory bool `json:"has_history,omitempty"` // the base or default branch has, or once had, a stack with this key
	// KeepFor is how long later commits may keep the stack's plan. It is 0 if the scan does not know all inputs of the stack.
	KeepFor time.Duration `json:"keep_for,omitempty"`
}

// A Preparation is what the server adds to a scanned stack for its runs. It lasts as long as the rollout.
type Preparation struct {
	Upstream     []run.Upstream `json:"upstream"`                // the upstream stacks, whether or not the change affects them
	CheckSecrets []string       `json:"check_secrets,omitempty"` // the names of the secrets of the repository's checks
	Starters     []run.Actor    `json:"starters,omitempty"`      // the users who asked for the plan, the latest one last
	LocksFormer  bool           `json:"locks_former,omitempty"`  // the stack's runs use the server's stack for the former key MovedFrom

	Pushes []string `json:"pushes,omitempty"` // in a branch's rollout, the pushes that have changed the stack; nil for any

	// RenamedFrom is the stack's former key, if a change on the branch has renamed the stack and is not applied yet.
	RenamedFrom string `json:"renamed_from,omitempty"`
	// Archive is the digest of the files to plan if they are not the rollout's, as for a deleted stack.
	Archive string `json:"archive,omitempty"`
	// InheritedEdits is the digest of the imports and state removals that the stack takes over from merged pull
	// requests, which left them unapplied.
	InheritedEdits string `json:"inherited_edits,omitempty"`
}

// UnlockCounts say how often a stack had been unlocked when the rollout began, plus the rollout's own unlocks. A
// higher count on the server means that another pull request or branch has held the stack since.
type UnlockCounts struct {
	Unlocks       int `json:"unlocks"`
	FormerUnlocks int `json:"former_unlocks,omitempty"` // of the key MovedFrom
	AliasUnlocks  int `json:"alias_unlocks,omitempty"`  // the total of the other keys with this stack's state
}

// A CurrentRun holds what is true only of a stack's latest run, or of the time before its first run.
// [Rollout.StartPlan] replaces it.
type CurrentRun struct {
	Offered *OfferedPlan `json:"offered,omitempty"`
	// Spared means that the stack is not planned, because another pull request holds its lock; see [Rollout.SpareReader].
	Spared bool `json:"spared,omitempty"`

	PlanStarted time.Time `json:"plan_started,omitzero"`
	PlannedAt   int       `json:"planned_at"` // the rollout's count of completed applies (Rollout.Applies) when the run was created
	Replanned   bool      `json:"replanned"`
	Reviewed    string    `json:"reviewed"`               // the run that a replan is compared with
	WasDeferred bool      `json:"was_deferred,omitempty"` // the run is the first plan of a deferred stack, which no approval covers

	Events int `json:"events"` // the number of the run's events, when it was last read
	// RunBlockers are the reasons why the run cannot be applied, such as a missing override.
	RunBlockers []problem.Notice `json:"run_blockers"`
	// OnlySoft means that only soft-mandatory policy failures deny a plan that cannot itself be applied: a preview, or
	// a linked stack's plan. The failures can be overridden in the stack's later run.
	OnlySoft bool `json:"only_soft,omitempty"`
	// Within says, for each earlier run by ID, whether that run's plan showed every change of the current plan.
	Within map[string]bool `json:"within,omitempty"`

	Narrowed bool `json:"narrowed,omitempty"` // the run has the targets of [Member.ListHoldTargets]

	Granted bool `json:"granted,omitempty"` // the run's apply has started
	// Spent means that the stack's applied changes have been marked as used in the existing approvals, so that those
	// approvals cannot authorise the same changes again.
	Spent bool `json:"spent,omitempty"`

	Canceled bool `json:"canceled,omitempty"` // a user has cancelled the run
	// CancelledBy is the login of the user whose comment has cancelled the stack's plan or apply. It is cleared if the run ends by itself first.
	CancelledBy string `json:"cancelled_by,omitempty"`
}

// A LastResult is what the server has last read of a stack's runs. It outlasts the start of a replan, so that the
// earlier plan still counts until the new run is read.
type LastResult struct {
	// PlanRead is when the server first read the finished plan. The forge cannot have shown the plan to reviewers any earlier.
	PlanRead   time.Time `json:"plan_read,omitzero"`
	NewOutputs bool      `json:"new_outputs"`          // the plan changes outputs, so dependents must be previewed
	NoChanges  bool      `json:"no_changes,omitempty"` // the plan does no more than update the state
	Incomplete bool      `json:"incomplete,omitempty"` // options such as -target leave changes out of the plan
	// Undoes lists the unmerged pull requests whose applied changes the plan would undo or alter.
	Undoes []int `json:"undoes,omitempty"`

	// Outline summarises, for the approval rules, the plan of the run whose ID is in Outlined.
	Outline  *approvalrule.Outline `json:"outline,omitempty"`
	Outlined string                `json:"outlined,omitempty"`
	BasePlan BasePlan              `json:"base_plan,omitzero"`

	OnlyChecks  bool     `json:"only_checks,omitempty"` // checks block the plan, and no policy does
	Unevaluated bool     `json:"unevaluated,omitempty"` // a policy or check has an error
	Overridden  []string `json:"overridden,omitempty"`  // policies whose soft failures are waived
	// Undecided means that the plan has failed, but the stack may still be deferred. Until that is decided, its status
	// is planning.
	Undecided bool `json:"undecided,omitempty"`

	Wait *problem.Notice `json:"wait,omitempty"` // why the run waits; see [Member.SetWait]

	PartlyApplied bool                  `json:"partly_applied,omitempty"` // the apply failed, and may have made changes
	Partial       *run.PartialOperation `json:"partial,omitempty"`        // the progress of the stack's operation, if its apply failed
}

// A History is what all runs of a stack in one rollout add up to.
type History struct {
	Plans     int `json:"plans"`      // the number of runs that were started for the stack
	AppliedAt int `json:"applied_at"` // the rollout's count of completed applies (Rollout.Applies) just after this stack was applied
	// OperationDone means that the record of the pull request or branch has noted that the operation was applied.
	OperationDone bool `json:"operation_done,omitempty"`

	HoldsEnded bool `json:"holds_ended,omitempty"` // the branch has ended the holds that the rollout has shipped
}

// predecessors returns the keys of the nearest stacks that a dependency or an after setting puts before this stack.
func (m *Member) predecessors() []string { return append(slices.Clip(m.After), m.Follows...) }

// Is reports whether the stack has one of the statuses.
func (m *Member) Is(statuses ...api.StackStatus) bool { return slices.Contains(statuses, m.Status) }

// HasPlan reports whether the stack's run has a plan or a preview that awaits its apply.
func (m *Member) HasPlan() bool { return m.Is(api.StackPlanned, api.StackConditional) }

// PlansDestroy reports whether the stack's plan destroys or replaces an object.
func (m *Member) PlansDestroy() bool { return m.Summary != nil && m.Summary.Destroy > 0 }

// FollowsApply reports whether the stack's run is a replan that an apply started, or a deferred plan that waited for an apply.
func (m *Member) FollowsApply() bool { return m.Replanned || m.WasDeferred }

func (m *Member) isRunning() bool { return m.Is(v1.StackPlanning, api.StackApplying) }

func (m *Member) hasFailed() bool {
	return !m.Status.Good() && !m.isRunning() && m.Status != v1.StackPending
}

// Members are the stacks of a rollout. The methods of Members need no other part of the rollout.
type Members []*Member

// Find returns the stack with a key, or nil.
func (members Members) Find(key string) *Member {
	if i := slices.IndexFunc(members, func(m *Member) bool { return m.Key == key }); i >= 0 {
		return members[i]
	}
	return nil
}

// Keys returns the keys of the stacks with one of the statuses, or of all stacks.
func (members Members) Keys(statuses ...api.StackStatus) []string {
	return members.matchingKeys(func(m *Member) bool { return len(statuses) == 0 || m.Is(statuses...) })
}

func (members Members) matchingKeys(match func(*Member) bool) []string { return keysOf(members, match) }

func keysOf(members []*Member, match func(*Member) bool) []string {
	keys := []string{}
	for _, m := range members {
		if match(m) {
			keys = append(keys, m.Key)
		}
	}
	return keys
}
