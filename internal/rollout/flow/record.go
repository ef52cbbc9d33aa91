package flow

import (
	"time"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

// A Record is what the server stores about a pull request, branch, merge group or drift check between processing
// passes, across its rollouts. Releases have stored it as one flat JSON object, so most of its structs are embedded.
// Their unexported fields last for one pass.
type Record struct {
	DefaultBranch string `json:"default_branch,omitempty"`
	Private       bool   `json:"private,omitempty"` // the last fetch found the repository to be private; stored because a pass may scan without a fetch
	// When the server resumed work after being restored from a backup, for the last restore that this record has been
	// repaired for.
	Resumed    time.Time `json:"resumed,omitzero"`
	Propagated int       `json:"propagated,omitempty"` // the number of the rollout's applies whose dependents in other repositories have been told to plan

	pullRequestRecord

	// These are the parts of the record. Any decision may read a part's fields, but only the part's own methods write them.
	// A part has no pointer to the [State], so its methods take the rollout and the facts that they need as arguments.
	Gate
	Inbox
	Requests
	Reviews
	Poller
	Push      Branch    `json:"push,omitzero"`
	Issues    Issues    `json:"branch_issues,omitzero"`
	Published Publisher `json:"published,omitzero"`
}

// A pullRequestRecord holds the pull request as last read from the forge, and what passes have concluded about it.
type pullRequestRecord struct {
	PullRequest forge.PullRequest `json:"pull_request,omitzero"`
	EnvBase     string            `json:"env_base,omitempty"` // the name of the pull request's base branch, if that is an environment branch
	Read        time.Time         `json:"read,omitzero"`      // when the pull request was last read from the forge

	ChecksBlock bool     `json:"checks_block,omitempty"` // the gate waits for other tools' checks, which must be polled because no webhook reports them
	Intends     []string `json:"intends,omitempty"`      // the keys of the approved stacks that the pull request has yet to apply or merge

	Renames   bool `json:"renames,omitempty"`    // merging the pull request renames stacks on the server
	MergeSeen bool `json:"merge_seen,omitempty"` // [State.ObserveMerge] has handled the pull request's merge

	LeftoversReported bool `json:"leftovers_reported,omitempty"` // the stacks that were applied but not merged have been handed to their branches since the close

	OwnersAtMerge hosted.PolicyOwners `json:"owners_at_merge,omitzero"` // the policy owners of the default branch before the merge

	AppliedAtMerge []string       `json:"applied_at_merge,omitempty"` // the keys of the stacks that were applied before the merge; the last rollout may not have them all
	EarlierMerges  map[string]int `json:"earlier_merges,omitempty"`   // by stack key, the number of a pull request that was merged earlier and must apply the stack first
}
