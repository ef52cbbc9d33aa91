package flow

import (
	"time"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/run"
)

// A Record is the state that a subject stores across its rollouts. Its parts are embedded, so the JSON is flat.
type Record struct {
	DefaultBranch string    `json:"default_branch,omitempty"`
	Resumed       time.Time `json:"resumed,omitzero"`     // after the last restore that the subject has seen
	Propagated    int       `json:"propagated,omitempty"` // applies that other repositories know of

	pullRequestRecord
	commentRecord
	requestRecord
	Approvals
	repositoryRecord

	Push      pushRecord `json:"push,omitzero"`
	Published published  `json:"published,omitzero"`
}

type pullRequestRecord struct {
	PullRequest forge.PullRequest `json:"pull_request,omitzero"`
	EnvBase     string            `json:"env_base,omitempty"` // the base branch, if it is an environment branch
	Read        time.Time         `json:"read,omitzero"`
	Pushers     []string          `json:"pushers,omitempty"` // besides the author; read only with apply.four_eyes

	ChecksBlock   bool          `json:"checks_block,omitempty"` // the gate waits for other checks, which must be polled
	Waiting       *waitingApply `json:"waiting,omitempty"`
	AwaitsRelease bool          `json:"awaits_release,omitempty"` // another subject held one of its stacks
	Intends       []string      `json:"intends,omitempty"`        // keys of the approved stacks that the pull request has yet to apply or merge

	Merge      pendingMerge `json:"merge,omitzero"`
	Renames    bool         `json:"renames,omitempty"` // the merge renames stacks on the server
	MergeSeen  bool         `json:"merge_seen,omitempty"`
	MergeApply bool         `json:"merge_apply,omitempty"` // the merge's apply waits for plans or locks

	AppliedAtMerge []string       `json:"applied_at_merge,omitempty"` // keys of the stacks applied before the merge, which the last rollout may lack
	EarlierMerges  map[string]int `json:"earlier_merges,omitempty"`   // pull requests whose merges are applied first, by key
}

// A commentRecord tells which comments have been answered.
type commentRecord struct {
	LastComment      int64       `json:"last_comment,omitempty"`
	Edited           []int64     `json:"edited,omitempty"`   // comments whose edit has been answered
	Reviewed         []int64     `json:"reviewed,omitempty"` // reviews whose command has been answered
	Recent           []time.Time `json:"recent,omitempty"`   // the times of recent commands, for the rate limit
	Denied           []string    `json:"denied,omitempty"`   // a login for each reply about missing access
	AtlantisAnswered bool        `json:"atlantis_answered,omitempty"`
}

// A requestRecord holds what commands have asked of the next plans.
type requestRecord struct {
	Requested   []string   `json:"requested,omitempty"`    // stacks that plan commands added
	ForkScanned string     `json:"fork_scanned,omitempty"` // the head that a maintainer asked to plan
	Starter     *run.Actor `json:"starter,omitempty"`      // the user who asked for the next rollout

	Operations    map[string]pendingOperation `json:"operations,omitempty"`     // by stack key
	Skips         map[string]v1.StackSkip     `json:"skips,omitempty"`          // by stack key
	Overridden    map[string]string           `json:"overridden,omitempty"`     // the last run with an override, by stack key
	ForceUnlocks  map[string]string           `json:"force_unlocks,omitempty"`  // lock IDs for the next rollout, by stack key
	DeclinedEdits map[string]string           `json:"declined_edits,omitempty"` // digests of the [unappliedEdits] to plan without, by stack key
}

// A repositoryRecord belongs to the subject that polls the repository itself.
type repositoryRecord struct {
	Tip       string    `json:"tip,omitempty"`
	FirstTip  string    `json:"first_tip,omitempty"` // the commit from which the default branch's subject starts
	OnTrial   bool      `json:"on_trial,omitempty"`
	Schedule  string    `json:"schedule,omitempty"`
	NextDrift time.Time `json:"next_drift,omitzero"`

	BranchTips map[string]string `json:"branch_tips,omitempty"` // of the environment branches; "" if one does not exist
	BranchesAt string            `json:"branches_at,omitempty"` // the default branch's commit whose settings list the environment branches
	FirstTips  map[string]string `json:"first_tips,omitempty"`  // the commit from which each environment branch's subject starts
	StatesAt   map[string]string `json:"states_at,omitempty"`   // the tips whose stacks' states are recorded

	MergeGroups map[string]string `json:"merge_groups,omitempty"` // commits that polling has scheduled, by ref
}

// published records what the forge shows, so that only changes are written.
type published struct {
	Replies []string `json:"replies,omitempty"` // not sent yet

	Comment  int64     `json:"comment,omitempty"`
	Body     string    `json:"body,omitempty"` // digest
	At       time.Time `json:"at,omitzero"`
	Headline string    `json:"headline,omitempty"`
	Since    time.Time `json:"since,omitzero"` // when Headline last changed

	Checks map[string]string `json:"checks,omitempty"` // digests by name
	Issues map[string]issue  `json:"issues,omitempty"` // open ones, by stack key

	Commit string   `json:"commit,omitempty"`
	Stacks []string `json:"stacks,omitempty"` // keys that have their own check on Commit

	// What the pull requests with the same commit were last told.
	Announced     string `json:"announced,omitempty"` // digest of the results
	AnnouncedHead string `json:"announced_head,omitempty"`
	Reset         string `json:"reset,omitempty"` // a commit whose checks were made pending, until its other pull requests are told
}
