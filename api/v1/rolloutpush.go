package v1

// RolloutPush is the kind of a [Rollout] that plans the changes on the default branch that no pull request has
// applied.
const RolloutPush = "push"

// HeldByDefaultBranch takes the place of a pull request's number while a [RolloutPush] holds a stack.
const HeldByDefaultBranch = -1

// An Approver is a user of the server who has approved a [RolloutPush].
type Approver struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

// ApplyRollout queues an apply of the default branch. The gate's decision appears in the rollout's refusals once
// its request count has increased.
type ApplyRollout struct {
	Rollout string   `path:"rollout" json:"-" doc:"id of the latest rollout of the kind push"`
	Stacks  []string `json:"stacks,omitempty" doc:"keys; omit for all"`

	Releases     []int    `json:"releases,omitempty" doc:"numbers of the pull requests to promote; without them, held stacks are left out"`
	Environments []string `json:"environments,omitempty" doc:"names; omit for all"`
}

// Route returns the method and path.
func (ApplyRollout) Route() string { return "POST /v1/rollouts/{rollout}/apply" }

// ApproveRollout queues a user's approval of the default branch's plans.
type ApproveRollout struct {
	Rollout string `path:"rollout" json:"-" doc:"id of the latest rollout of the kind push"`
}

// Route returns the method and path.
func (ApproveRollout) Route() string { return "POST /v1/rollouts/{rollout}/approve" }
