package v1

import (
	"time"

	"github.com/assize-iac/assize/api"
)

// The kinds of a [Rollout]. Only a pull request's and a [RolloutPush] are ever applied.
const (
	RolloutPullRequest = "pull_request"
	RolloutMergeGroup  = "merge_group"
	RolloutDrift       = "drift"
	RolloutUpstream    = "upstream" // a dependency in another repository was applied
)

// The statuses of a [Rollout].
const (
	RolloutPlanning   = "planning"
	RolloutPlanned    = "planned"
	RolloutApplying   = "applying"
	RolloutApplied    = "applied"
	RolloutFailed     = "failed"
	RolloutSuperseded = "superseded"
	RolloutClosed     = "closed"
)

// The statuses that a [RolloutStack] can have in addition to those of a local rollout.
const (
	StackPending   api.StackStatus = "pending"
	StackPlanning  api.StackStatus = "planning"
	StackUncertain api.StackStatus = "uncertain"
)

// A Rollout is the runs of one commit over the affected stacks of a repository.
type Rollout struct {
	ID                string       `json:"id"`
	Number            int64        `json:"number" doc:"increases with each rollout on the server"`
	URL               string       `json:"url"`
	Repository        string       `json:"repository" doc:"id"`
	RepositoryName    string       `json:"repository_name"`
	Kind              string       `json:"kind" doc:"pull_request, push, merge_group, drift or upstream"`
	Status            string       `json:"status" doc:"planning, planned, applying, applied, failed, superseded or closed"`
	Verdict           string       `json:"verdict" doc:"one line"`
	NextStep          string       `json:"next_step,omitempty"`
	Commit            string       `json:"commit"`
	BaseCommit        string       `json:"base_commit" doc:"of the default branch, which supplies gate settings and policies"`
	MergedWith        string       `json:"merged_with,omitempty" doc:"the base branch's commit, if the plans are of its merge with commit"`
	EnvironmentBranch string       `json:"environment_branch,omitempty" doc:"that the stacks are applied from, unless it is the default branch"`
	PullRequest       *PullRequest `json:"pull_request,omitempty"`
	Created           time.Time    `json:"created"`
	AppliedBy         string       `json:"applied_by,omitempty" doc:"forge login, or for the kind push also a name on the server"`
	Error             string       `json:"error,omitempty" doc:"why no stack could be planned"`
	Warnings          []string     `json:"warnings,omitempty"`
	Risks             []string     `json:"risks,omitempty" doc:"those of the warnings that report a risk of loss"`

	Releases []Release `json:"releases,omitempty" doc:"for the kind push: those that wait for a promotion"`

	ChangesRequestedBy []string `json:"changes_requested_by,omitempty" doc:"logins of the writers whose request for changes stands"`

	ApprovalRule *RuleDecision `json:"approval_rule,omitempty" doc:"set if an approval rule concerns the pull request's author and stacks"`

	Diagnostics        []api.Diagnostic `json:"diagnostics,omitempty" doc:"the errors in the configuration that caused error; empty in lists"`
	DiagnosticsOmitted int              `json:"diagnostics_omitted,omitempty" doc:"beyond the limit; assize stacks prints all"`

	Blockers []api.Refusal      `json:"blockers" doc:"why the gate does not allow the apply; what names the layer"`
	Stacks   []RolloutStack     `json:"stacks" doc:"by wave and key; empty in lists"`
	Removed  []api.RemovedStack `json:"removed,omitempty" doc:"deleted stacks, whose resources still exist"`
	Checks   []NamedCheck       `json:"checks,omitempty"`

	PolicyChange *PolicyChange `json:"policy_change,omitempty" doc:"set if the change edits assize.yaml, policies or exceptions"`

	Dropped []string `json:"dropped,omitempty" doc:"keys of the stacks that had changes at the last approval and are no longer in the rollout"`

	Approvers []Approver    `json:"approvers,omitempty" doc:"kind push: users of the server who have approved these plans"`
	Requests  int           `json:"requests,omitempty" doc:"kind push: applies and approvals that the gate has answered"`
	Refusals  []api.Refusal `json:"refusals,omitempty" doc:"kind push: why the last of them was refused or stopped"`

	Cost *api.Cost `json:"cost,omitempty" doc:"the sum of the stacks' monthly estimates; absent if their currencies differ"`

	Diffs map[string]Diff `json:"diffs,omitempty" doc:"the distinct changes of all stacks, by id; empty in lists"`
}

// A Diff is one distinct change, which any number of resources and stacks can share.
type Diff struct {
	Kinds       []string `json:"kinds" doc:"such as destroy, replace, update, create, import, move, drift, check or output; the main one first"`
	Rows        []string `json:"rows,omitempty" doc:"each starts with +, -, ! for a changed value, # for a note, or a space"`
	RowsOmitted int      `json:"rows_omitted,omitempty" doc:"beyond the limit; the run has all"`

	Cause *api.Cause `json:"cause,omitempty" doc:"set if some or all of the change is inherited, or may be; the rows mark the paths"`

	Layout []RowLayout `json:"layout,omitempty" doc:"one for each row; absent if the rows were stored without a layout"`
}

// A RowLayout locates the parts of a row of a [Diff], so that no reader has to search its text.
type RowLayout struct {
	Indent int `json:"indent,omitempty" doc:"bytes of indentation, after the row's first four"`
	Key    int `json:"key,omitempty" doc:"bytes of the attribute's name, which follows the indentation"`
	Old    int `json:"old,omitempty" doc:"bytes of the old value, in a row that has two values"`

	OldMark string `json:"old_mark,omitempty" doc:"unknown or sensitive, if the old value is only that placeholder"`
	NewMark string `json:"new_mark,omitempty" doc:"unknown or sensitive, if the last value is only that placeholder"`

	Forces       bool `json:"forces,omitempty" doc:"the row's only note says that the change forces a replacement"`
	ValuesHidden bool `json:"values_hidden,omitempty" doc:"the row stands for the values that plan_output hides"`
}

// A FindingLayout locates the parts of a line in [RolloutStack.Findings], so that no reader has to
// search its text. A finding reads "LABEL RULE SOURCE ADDRESS: MESSAGE", and its address may be missing.
type FindingLayout struct {
	Label   string `json:"label" doc:"DENY, OVERRIDDEN, WARN, EXCEPTED, ERROR or NOTE"`
	Rule    int    `json:"rule,omitempty" doc:"bytes of the rule's name"`
	Source  int    `json:"source,omitempty" doc:"bytes of the policy in its parentheses; absent if the line has no parts"`
	Address int    `json:"address,omitempty" doc:"bytes of the resource's address"`

	Overridable string `json:"overridable,omitempty" doc:"the path of the policy, if an override can lift this denial"`
}

// A StackReview summarises one stack's plan for reviewers.
type StackReview struct {
	Changes       ChangeList `json:"changes"`
	Difference    ChangeList `json:"difference,omitzero" doc:"from the reviewed preview"`
	SinceApproval ChangeList `json:"since_approval,omitzero"`
	ToolText      string     `json:"tool_text,omitempty" doc:"the plan as the tool printed it, if it is short; otherwise see the run's log"`
}

// A ChangeList names the resources of one stack that have each [Diff].
type ChangeList struct {
	Listed  []DiffUse      `json:"listed,omitempty"`
	Omitted map[string]int `json:"omitted,omitempty" doc:"changes beyond the limit, by kind; the run has all"`
}

// A DiffUse names the resources that have one [Diff].
type DiffUse struct {
	Diff      string   `json:"diff" doc:"key in the rollout's diffs"`
	Addresses []string `json:"addresses"`
}

// A PullRequest is the pull request of a rollout.
type PullRequest struct {
	Number int    `json:"number"`
	Title  string `json:"title"`
	URL    string `json:"url"`
	Author string `json:"author"`
	Merged bool   `json:"merged"`
}

// A KeptPlan is a plan that later pushes have not affected.
type KeptPlan struct {
	Commit     string    `json:"commit" doc:"that it was made for"`
	Planned    time.Time `json:"planned"`
	AgeSeconds int       `json:"age_seconds" doc:"when this rollout took it"`
}

// A RolloutStack is one stack of a rollout. Its texts contain no sensitive values.
type RolloutStack struct {
	Key         string          `json:"key"`
	Stack       string          `json:"stack" doc:"id"`
	StackName   string          `json:"stack_name"`
	Wave        int             `json:"wave" doc:"from 0"`
	Environment string          `json:"environment"`
	Reasons     []api.Reason    `json:"reasons"`
	After       []string        `json:"after,omitempty" doc:"keys of its nearest dependencies in the rollout"`
	Status      api.StackStatus `json:"status" doc:"see docs/reference/pull-requests.md#statuses"`
	Run         string          `json:"run,omitempty" doc:"id of its latest run"`
	RunURL      string          `json:"run_url,omitempty"`
	Error       string          `json:"error,omitempty"`

	EnvironmentOrder int      `json:"environment_order,omitempty" doc:"position of its environment in the list of assize.yaml, from 1"`
	PromotedFrom     []string `json:"promoted_from,omitempty" doc:"keys of the stacks of its component in earlier environments that the change also affects"`

	SkipReason   string `json:"skip_reason,omitempty" doc:"why an unchanged stack was not planned"`
	RunCancelled bool   `json:"run_cancelled,omitempty" doc:"it has failed because a user cancelled its run"`
	GateRefused  bool   `json:"gate_refused,omitempty" doc:"in the report of a CI job: it has failed because the gate refused it"`

	Skip *StackSkip `json:"skip,omitempty" doc:"set if the pull request leaves it unapplied"`
	Kept *KeptPlan  `json:"kept,omitempty" doc:"set if its plan was made for an earlier commit"`

	Linked  bool   `json:"linked,omitempty" doc:"a linked stack, which the rollout only plans; see docs/reference/vcs.md"`
	Waiting string `json:"waiting,omitempty" doc:"why no agent takes its run"`

	Operation *api.Operation  `json:"operation,omitempty" doc:"what comments have asked of its plan"`
	Moves     []api.StateMove `json:"moves,omitempty" doc:"of objects between it and other stacks"`

	Summary       *api.Summary    `json:"summary,omitempty"`
	OutputChanges int             `json:"output_changes,omitempty" doc:"outputs that the plan adds, changes or removes"`
	Changes       []PlannedChange `json:"changes,omitempty" doc:"at most 200, destructive ones first"`
	Findings      []string        `json:"findings,omitempty" doc:"denials first"`
	Plan          string          `json:"plan,omitempty" doc:"shortened text; omitted with plan_output: summary"`
	Difference    string          `json:"difference,omitempty" doc:"how the real plan exceeds the reviewed preview"`
	SinceApproval string          `json:"since_approval,omitempty" doc:"how the plan differs from the last approved one"`
	ApprovalNote  string          `json:"approval_note,omitempty" doc:"what the comparison with the last approved plan leaves open; it does not affect the gate"`

	Causes *api.CauseCounts `json:"causes,omitempty" doc:"its changed resources, by cause"`

	Review          *StackReview `json:"review,omitempty"`
	ChangesOmitted  int          `json:"changes_omitted,omitempty" doc:"beyond the limit of changes"`
	FindingsOmitted int          `json:"findings_omitted,omitempty" doc:"beyond the limit; the run has all"`

	FindingLayout []FindingLayout `json:"finding_layout,omitempty" doc:"one for each of findings; absent if the findings were stored without a layout"`

	Diagnostics        []api.Diagnostic `json:"diagnostics,omitempty" doc:"errors first"`
	DiagnosticsOmitted int              `json:"diagnostics_omitted,omitempty" doc:"beyond the limit; the log has all"`
	Apply              *api.ApplyResult `json:"apply,omitempty" doc:"set once an apply has ended"`

	Cost     *api.Cost         `json:"cost,omitempty" doc:"its monthly estimate, if a check makes one"`
	Sections []api.HookSection `json:"sections,omitempty" doc:"text from its hooks"`

	Behind   bool  `json:"behind,omitempty" doc:"the default branch has newer changes to the stack"`
	LockedBy int   `json:"locked_by,omitempty" doc:"another pull request that holds the stack; -1 is an apply of the default branch"`
	Overlaps []int `json:"overlaps,omitempty" doc:"other open pull requests that change the same resources"`
}

// A StackSkip is the request to merge a pull request without applying one of its stacks.
type StackSkip struct {
	By     string `json:"by" doc:"login on the forge"`
	Reason string `json:"reason"`
	Via    string `json:"via,omitempty" doc:"key of the skipped stack that it depends on"`

	Release int `json:"release,omitempty" doc:"for the kind push: number of the oldest pull request that it is held for"`
}

// A PlannedChange is one resource that a plan changes, or that has drifted.
type PlannedChange struct {
	Address string `json:"address"`
	Action  string `json:"action"`

	Cause *api.Cause `json:"cause,omitempty" doc:"of a resource's change"`
}

// A NamedCheck is the result of an external tool for one stack at one commit.
type NamedCheck struct {
	Key     string `json:"key"`
	Name    string `json:"name"`
	Status  string `json:"status" doc:"pass, warn or fail"`
	Summary string `json:"summary,omitempty"`
	URL     string `json:"url,omitempty"`
	Details string `json:"details,omitempty" doc:"plain text; set for at most 50 checks, failures first"`
}

// A RepositoryGraph is the dependency graph of a repository's default branch.
type RepositoryGraph struct {
	Commit string            `json:"commit" doc:"empty until the first scan"`
	Error  string            `json:"error,omitempty" doc:"why the last synchronisation failed"`
	Graph  api.Graph         `json:"graph"`
	Stacks []RepositoryStack `json:"stacks"`
	Guards []StackGuard      `json:"guards,omitempty" doc:"only on request"`
}

// A StackGuard is what a checkout must respect before it applies a stack of a connected repository.
type StackGuard struct {
	Key      string       `json:"key" doc:"empty for every stack that is not listed"`
	HasState bool         `json:"has_state,omitempty" doc:"the server holds its state"`
	Lock     *api.Refusal `json:"lock,omitempty" doc:"set if a pull request, a run or another user holds it"`
	Hold     *api.Refusal `json:"hold,omitempty" doc:"set if it is held for a release"`
	Pause    *api.Refusal `json:"pause,omitempty" doc:"set if its applies are paused"`

	PolicySet     string `json:"policy_set,omitempty" doc:"one of the mandatory policy sets that cover it"`
	NeedsApproval bool   `json:"needs_approval,omitempty" doc:"its runs need approvals"`
}

// A RepositoryStack links a stack key to a stack on the server.
type RepositoryStack struct {
	Key       string `json:"key"`
	Stack     string `json:"stack" doc:"id"`
	StackName string `json:"stack_name"`
	LockedBy  int    `json:"locked_by,omitempty" doc:"number of the pull request that holds it; -1 is an apply of the default branch"`
	Drifted   bool   `json:"drifted"`
}

// A Module is a module with the stacks that use it on default branches.
type Module struct {
	Key       string           `json:"key" doc:"its source without a version; owner/repo//path for a local module"`
	Kind      string           `json:"kind" doc:"local, git, registry or archive"`
	Consumers []ModuleConsumer `json:"consumers"`
}

// A ModuleConsumer is a stack that uses a module, directly or through other modules.
type ModuleConsumer struct {
	Repository     string `json:"repository" doc:"id"`
	RepositoryName string `json:"repository_name"`
	Key            string `json:"key"`
	Ref            string `json:"ref,omitempty" doc:"the version that it asks for"`
}
