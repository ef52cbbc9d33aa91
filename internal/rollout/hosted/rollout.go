// Package hosted holds a rollout on a server: its stored form, its commands, the layers of its gate and its
// verdict. It does no I/O. Package rollout has the rules that it shares with checkouts.
package hosted

import (
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Rollout is a rollout on a server (docs/guides/pull-requests.md).
type Rollout struct {
	v1.Rollout
	Members Members `json:"members"`          // by wave and key; they replace Stacks
	Head    string  `json:"head"`             // of the pull request; after a merge, Commit can differ
	Branch  string  `json:"branch,omitempty"` // the branch that Commit was read from
	Tip     string  `json:"tip"`              // of the default branch when it was last compared
	Archive string  `json:"archive"`          // digest of the archive of the files to plan
	Rules   Rules   `json:"rules"`

	FormerCode string `json:"former_code,omitempty"` // digest of [run.FileFormerCode]

	// For checks.
	BaseArchive string             `json:"base_archive,omitempty"` // digest of [run.FileBase]
	Changed     check.ChangedFiles `json:"changed,omitzero"`
	Ignores     check.Ignores      `json:"ignores,omitzero"`

	EnvBranch EnvBranch `json:"env_branch,omitzero"`
	Links     string    `json:"links,omitempty"` // digest of the repository's linked stacks when it was last compared

	// Whether the head has had the approval and the comment that some stacks need before a plan.
	PlanApproved  bool `json:"plan_approved,omitempty"`
	PlanRequested bool `json:"plan_requested,omitempty"`

	// Hooks is the digest of the default branch's hooks, if Archive has them instead of the commit's.
	Hooks string `json:"hooks,omitempty"`

	// FullArchive is false for the archives of older releases, which lack submodules and LFS files.
	FullArchive bool `json:"full_archive,omitempty"`

	// HeadOnly means that the server cannot or may not merge the base, so a branch that is behind needs an update.
	HeadOnly bool `json:"head_only,omitempty"`
	// Target is the base branch of the pull request when it was last compared.
	Target string `json:"target,omitempty"`
	// Footprint tells which pushes to the base can matter to the pull request.
	Footprint *stack.Footprint `json:"footprint,omitempty"`
	// Automatic means that the rollout plans a head again, although no user has asked for that.
	Automatic bool `json:"automatic,omitempty"`
	// YieldsTo are the pull requests whose applies would outdate its plans, which do not start while there are any.
	YieldsTo []int `json:"yields_to,omitempty"`
	// Repair means that the change only corrects settings or policies that the default branch cannot use.
	Repair bool `json:"repair,omitempty"`

	// Lowered has what the merge needs for each stack, of any branch, whose requirements the change lowers.
	Lowered map[string]require.Set `json:"lowered,omitempty"`
	// Replaced are the removed stacks whose keys now name a directory of instances.
	Replaced []string `json:"replaced,omitempty"`

	// Skipped are the stacks that a drift check leaves out, because pull requests hold them.
	Skipped []string `json:"skipped,omitempty"`
	// AppliedBefore are the stacks that earlier rollouts of the pull request have applied.
	AppliedBefore []string `json:"applied_before,omitempty"`

	// Recorded means that a reply has listed what the rollout applied.
	Recorded bool `json:"recorded,omitempty"`
	// Pushers count as authors of the pull request under apply.four_eyes.
	Pushers []string `json:"pushers,omitempty"`

	// Voided are the users whose approval of the head does not cover all its plans and operations.
	Voided []string `json:"voided,omitempty"`

	// KeepOpen means that no apply has asked for the merge of apply.auto_merge.
	KeepOpen bool `json:"keep_open,omitempty"`

	// Keepers has the objects that the plans destroy and other states hold, as last read. It is by key, or by ID
	// for a stack outside the repository.
	Keepers map[string][]string `json:"keepers,omitempty"`

	// PendingCutovers has the former dependencies of the branch's unapplied changes, by reader, as last read.
	PendingCutovers map[string][]string `json:"pending_cutovers,omitempty"`

	// Reserved are the runs that outlast this rollout, for the next one to keep.
	Reserved []string `json:"reserved,omitempty"`
	// Previous is the rollout before a push, until each of its reserved runs has been kept or ended.
	Previous string `json:"previous,omitempty"`

	// Selected are the keys of the apply in progress, or nil.
	Selected []string `json:"selected"`
	Applies  int      `json:"applies"` // the number of completed applies
	// Stale means that a new rollout replaces this one once its applies have ended.
	Stale      bool             `json:"stale"`
	StaleCause string           `json:"stale_cause,omitempty"`
	Reviews    []problem.Notice `json:"reviews"` // the refusals of the gate's review layer, as last read

	// These replace the fields of Rollout, whose JSON they extend.
	Blockers []problem.Notice `json:"blockers"`
	Refusals []problem.Notice `json:"refusals,omitempty"`

	// Notices are the typed form of those Warnings that code looks for, or that report on a stack's plan.
	Notices []problem.Notice `json:"notices,omitempty"`
	// Typed is false in a record that a release without notices has stored; see [Rollout.DecodeLegacy].
	Typed bool `json:"typed,omitempty"`

	PlanOnly bool `json:"plan_only,omitempty"` // the repository was connected only for plans
}

// Rules are the settings of the default branch that govern a rollout.
type Rules struct {
	// Root has the approvals, code owner review and four eyes of the root settings, for a change without stacks.
	Root require.Set `json:"-"`

	OnMerge     bool `json:"on_merge"`
	Replan      bool `json:"replan"` // apply.from_plan is false
	MaxParallel int  `json:"max_parallel"`
	CrossRepo   bool `json:"cross_repo"`
	DriftIssues bool `json:"drift_issues"`

	UpToDate      bool `json:"up_to_date,omitempty"`
	KeepApprovals bool `json:"keep_approvals,omitempty"`

	AutoMerge   string   `json:"auto_merge,omitempty"` // the merge method; "" is off
	TrustedBots []string `json:"trusted_bots,omitempty"`
	Branches    []string `json:"branches,omitempty"` // names of the environment branches

	BranchStacks map[string][]string `json:"branch_stacks,omitempty"` // the stack patterns of each environment branch, by name
}

// A Member is one stack of a [Rollout].
type Member struct {
	v1.RolloutStack

	// From the commit.
	Tool     api.Tool       `json:"tool"`
	State    stack.State    `json:"state"`
	Upstream []run.Upstream `json:"upstream"`          // the upstream stacks, whether or not the change affects them
	Unit     string         `json:"unit,omitempty"`    // see [stack.Stack.Unit]
	Reads    []string       `json:"reads"`             // keys of the stacks whose state it reads
	Follows  []string       `json:"follows,omitempty"` // keys of the nearest stacks that only after settings put first
	PerMode  []string       `json:"per_mode"`          // variables that may differ between plan and apply

	FormerDependencies []string `json:"former_dependencies,omitempty"` // keys of the stacks that the change takes from its dependencies

	SensitiveReads []string `json:"sensitive_reads,omitempty"` // the outputs that upstream stacks declare sensitive
	CheckSecrets   []string `json:"check_secrets,omitempty"`   // the names of the secrets of the repository's checks
	FormerInputs   []string `json:"former_inputs,omitempty"`   // the inputs of a unit that earlier commits gave a sensitive output

	NewOptions   bool   `json:"new_options,omitempty"`   // the change edits the stack's plan options along with something else
	CommitsState bool   `json:"commits_state,omitempty"` // the change adds or edits its local state file
	Unreadable   bool   `json:"unreadable,omitempty"`    // the scan found errors in the stack or its modules, so it has no run
	SharesState  bool   `json:"shares_state,omitempty"`  // the stack reads another state, or did before the change
	Added        bool   `json:"added,omitempty"`         // the base branch has no stack with its key
	HasHistory   bool   `json:"has_history,omitempty"`   // the base or default branch has, or once had, a stack with this key
	LeavesState  bool   `json:"leaves_state,omitempty"`  // the change gives the stack another state
	RenamedFrom  string `json:"renamed_from,omitempty"`  // its key before an unapplied change of the branch

	// Takeover names the existing server stack that the repository may not use yet. The member then has no run.
	Takeover string `json:"takeover,omitempty"`

	Lowers   require.Set `json:"lowers,omitzero"`   // what the change's own settings no longer require
	Inherits require.Set `json:"inherits,omitzero"` // what its branch's unapplied changes still require

	Moved        []statemove.Entry   `json:"moved,omitempty"`         // the declared moves that name the stack
	DroppedMoves []statemove.Entry   `json:"dropped_moves,omitempty"` // the related entries of [statemove.Select]
	Locations    statemove.Locations `json:"locations,omitzero"`
	// Renames means that the stack succeeds MovedFrom, whose requirements and lock its apply needs too.
	Renames     bool `json:"renames,omitempty"`
	LocksFormer bool `json:"locks_former,omitempty"` // the member runs in the server's stack of MovedFrom

	Ties Ties `json:"ties,omitzero"`

	// Why the plan is refused.
	OnlyChecks  bool `json:"only_checks,omitempty"` // checks block the plan, and no policy does
	OnlySoft    bool `json:"only_soft,omitempty"`   // a linked stack whose run after the merge can be overridden
	Unevaluated bool `json:"unevaluated,omitempty"` // a policy or check has an error

	Starters []run.Actor `json:"starters,omitempty"` // the users who asked for the plan, the latest one last

	// With an operation.
	Archive        string `json:"archive,omitempty"`         // digest of its base commit, if it has one
	OperationDone  bool   `json:"operation_done,omitempty"`  // the subject has noted that the operation was applied
	InheritedEdits string `json:"inherited_edits,omitempty"` // digest of the parts that merged pull requests left unapplied

	Partial *run.PartialOperation `json:"partial,omitempty"` // after a failed apply

	// From the default branch.
	Policies    []run.Policy `json:"policies"`
	MovedFrom   string       `json:"moved_from"`           // the other key that has this stack's state on the default branch
	StateFile   string       `json:"state_file,omitempty"` // the path of the local backend's state on the default branch
	SummaryOnly bool         `json:"summary_only"`

	// stored.go stores these.
	Requires     require.Set `json:"-"`
	AppliedFrom  string      `json:"-"` // its environment branch; "" for the default one
	NeedsSecrets bool        `json:"-"` // its plan would get a secret that is withheld until an approval
	lacksCount   bool        // the member was stored without its own number of approvals

	MinimalRefresh bool          `json:"minimal_refresh,omitempty"`
	KeepFor        time.Duration `json:"keep_for,omitempty"`       // 0 if the scan does not know all its inputs
	KnowsFiles     bool          `json:"knows_files,omitempty"`    // the scan knows every file that the stack reads
	MayReadFiles   bool          `json:"may_read_files,omitempty"` // see [stack.Stack.MayReadFiles]

	Offered     *OfferedPlan `json:"offered,omitempty"`
	PlanStarted time.Time    `json:"plan_started,omitzero"`

	Plans  int `json:"plans"`  // runs started
	Events int `json:"events"` // the number of events of Run, when it was last read

	RunBlockers   []problem.Notice `json:"run_blockers"`         // such as a missing override
	NewOutputs    bool             `json:"new_outputs"`          // dependents must be previewed
	NoChanges     bool             `json:"no_changes,omitempty"` // its plan at most updates the state
	Incomplete    bool             `json:"incomplete,omitempty"` // options leave changes out of its plan
	Replanned     bool             `json:"replanned"`
	Reviewed      string           `json:"reviewed"`                 // the run that a replan is compared with
	Within        map[string]bool  `json:"within,omitempty"`         // by earlier run: whether that run's plan showed every change of this plan
	Spent         bool             `json:"spent,omitempty"`          // the applied changes have been deducted from the approvals
	PlannedAt     int              `json:"planned_at"`               // Rollout.Applies when Run was created
	AppliedAt     int              `json:"applied_at"`               // Rollout.Applies after this stack's apply
	Unlocks       int              `json:"unlocks"`                  // the stack's unlock count when the rollout was created
	FormerUnlocks int              `json:"former_unlocks,omitempty"` // the unlock count of MovedFrom when the rollout was created
	AliasUnlocks  int              `json:"alias_unlocks,omitempty"`  // the total unlock count of the other keys with this state when the rollout was created

	Spared bool `json:"spared,omitempty"` // see [Rollout.SpareReader]

	Wait   *problem.Notice `json:"wait,omitempty"`   // see [Member.SetWait]
	Undoes []int           `json:"undoes,omitempty"` // pull requests whose unmerged applies its plan changes

	Overridden []string  `json:"overridden,omitempty"` // policies whose soft failures are waived
	PlanRead   time.Time `json:"plan_read,omitzero"`   // when a pass first read the plan; the forge cannot have shown it earlier

	PartlyApplied bool `json:"partly_applied,omitempty"` // its apply failed after it may have made changes
	Undecided     bool `json:"undecided,omitempty"`      // its plan failed; it counts as planning until it is failed or deferred
	WasDeferred   bool `json:"was_deferred,omitempty"`   // Run is the first plan of a deferred stack, which no approval covers
}

// predecessors returns the keys of the nearest stacks that are applied before it.
func (m *Member) predecessors() []string { return append(slices.Clip(m.After), m.Follows...) }

// Is reports whether the stack has one of the statuses.
func (m *Member) Is(statuses ...api.StackStatus) bool { return slices.Contains(statuses, m.Status) }

// HasPlan reports whether the stack's run has a plan or a preview that awaits its apply.
func (m *Member) HasPlan() bool { return m.Is(api.StackPlanned, api.StackConditional) }

// FollowsApply reports whether the stack's run was started by an apply, or has waited for one.
func (m *Member) FollowsApply() bool { return m.Replanned || m.WasDeferred }

func (m *Member) isRunning() bool { return m.Is(v1.StackPlanning, api.StackApplying) }

func (m *Member) hasFailed() bool {
	return !m.Status.Good() && !m.isRunning() && m.Status != v1.StackPending
}

// Document returns the public part of r.
func (r *Rollout) Document() v1.Rollout {
	doc := r.Rollout
	doc.Risks = rollout.ListRisks(r.Notices)
	doc.Blockers = problem.Refusals(r.Blockers)
	doc.Refusals = problem.Refusals(r.Refusals)
	doc.Stacks = slices.Grow(doc.Stacks, len(r.Members))
	for _, m := range r.Members {
		s := m.RolloutStack
		s.Operation = withoutImportIDs(s.Operation)
		doc.Stacks = append(doc.Stacks, s)
	}
	return doc
}

// withoutImportIDs removes import IDs. Only the plan shows them, because only it knows which are secret.
func withoutImportIDs(o *api.Operation) *api.Operation {
	if o == nil {
		return nil
	}
	shown := *o
	shown.Imports = nil
	for _, i := range o.Imports {
		shown.Imports = append(shown.Imports, api.Import{Address: i.Address})
	}
	return &shown
}

// Member is short for [Members.Find].
func (r *Rollout) Member(key string) *Member { return r.Members.Find(key) }

// Keys is short for [Members.Keys].
func (r *Rollout) Keys(statuses ...api.StackStatus) []string { return r.Members.Keys(statuses...) }

// Members are the stacks of a rollout. Their methods need nothing else of it.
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

// breaksPolicies reports whether the commit's own policies fail to compile or fail their tests.
func (r *Rollout) breaksPolicies() bool { return r.PolicyChange != nil && r.PolicyChange.Error != "" }

// proposesPolicies reports whether an open pull request changes assize.yaml or a policy.
func (r *Rollout) proposesPolicies() bool {
	return r.PolicyChange != nil && r.Kind == v1.RolloutPullRequest && !r.PullRequest.Merged
}

// Retired reports whether the rollout has been superseded or closed.
func (r *Rollout) Retired() bool {
	return r.Status == v1.RolloutSuperseded || r.Status == v1.RolloutClosed
}

// Busy reports whether the rollout has work in progress.
func (r *Rollout) Busy() bool {
	return r.Status == v1.RolloutPlanning || r.Status == v1.RolloutApplying
}

// A rollout is one stored document, so its stacks share the room for diagnostics and apply results.
const (
	reportsBytes   = 500 << 10
	reportBytesMin = 1 << 10 // per stack
	reportBytesMax = 20 << 10
)

// ReportBytes returns the bytes that each stack of a rollout may store for diagnostics and apply results.
func ReportBytes(stacks int) int {
	return min(max(reportsBytes/max(stacks, 1), reportBytesMin), reportBytesMax)
}

// IsLive reports whether the rollout exists and is neither stale nor retired.
func (r *Rollout) IsLive() bool {
	return r != nil && !r.Stale && !r.Retired()
}

// Observe derives a stack's status from its run.
func (r *Rollout) Observe(m *Member, x *run.Remote) {
	// Only a plan that can be applied can be overridden. A preview's replan will need that.
	// A linked stack has no replan that could stop the merge, so it counts as denied.
	soft := x.Stage == run.StageDenied && x.PolicyStatus() == api.StandsSoftFailed
	reason, report := x.Published(m.SummaryOnly, ReportBytes(len(r.Members)))
	m.Events = len(x.Events)
	m.Error = reason
	m.NoChanges = !x.HasChanges && !x.MovesObjects()
	m.Incomplete = x.Request.IsPartial() || (x.Request.Destroy && !m.Destroys())
	m.Diagnostics = report.Diagnostics
	m.DiagnosticsOmitted = report.Omitted
	m.Apply = report.Apply
	m.Sections = report.Sections
	m.SkipReason = ""
	partial := x.PartialOperation()
	if m.PartlyApplied = partial != nil; m.Operation != nil {
		m.Partial = partial
	}
	if x.IsSkipped() {
		m.SkipReason = run.SkipReason
	}
	onlyRenamed := x.UpdatesState && m.MovedFrom != "" && len(x.Request.Moves) == 0
	switch {
	case x.Stage.Reviewable() && onlyRenamed: // a rename needs no apply; the next plan has the update too
		m.Status = api.StackUnchanged
		m.RunBlockers = nil
	case x.Stage.Reviewable():
		m.Status = api.StackPlanned
	case x.Stage.In(run.StageApplyQueued, run.StageApplying):
		m.Status = api.StackApplying
	case x.Stage == run.StageUncertain:
		m.Status = v1.StackUncertain
	case x.Stage == run.StageApplied:
		if m.Status != api.StackApplied {
			r.Applies++
			m.Status = api.StackApplied
			m.AppliedAt = r.Applies
		}
	case !x.Stage.Final():
		m.Status = v1.StackPlanning
	case x.Stage == run.StageFinished || (soft && !m.Linked):
		m.Status = r.finishedStatus(m, x)
	case x.Stage == run.StageDenied:
		m.Status = api.StackRefused
		m.OnlyChecks = onlyChecksBlock(x.Composition)
		m.Unevaluated = x.PolicyStatus() == api.StandsErrored
		m.OnlySoft = soft
	case x.Stage == run.StageDiscarded && r.Stale && x.Abandoned != "":
		m.Status = api.StackSkipped
		m.Error = "its apply was withdrawn"
	case x.Stage == run.StageDiscarded && m.LockedBy != 0: // the holder changed the state; its release replans
		m.Status = api.StackPlanned
		m.Error = ""
	case x.Rollout.Deferred:
		m.Status = api.StackDeferred
		m.Error = ""
	case r.mayDefer(m, x):
		m.Status = v1.StackPlanning
		m.Undecided = true
	case x.Error == "":
		m.Status = api.StackFailed
		m.Error = "the run was " + string(x.Stage)
	default:
		m.Status = api.StackFailed
	}
	m.observeMoves(x)
}

func (r *Rollout) finishedStatus(m *Member, x *run.Remote) api.StackStatus {
	needsApply := x.HasChanges || x.ChecksNeedOverride() || x.MovesObjects()
	switch {
	case r.Kind == v1.RolloutDrift && x.FoundDrift():
		return api.StackDrifted
	case r.Kind == v1.RolloutDrift || !needsApply:
		return api.StackUnchanged
	case r.Appliable() && !m.Linked:
		return api.StackConditional
	}
	return api.StackPlanned
}
