package v1

// ListRollouts lists rollouts, newest first.
type ListRollouts struct {
	Organisation string `query:"organisation" json:"-" doc:"name of the organisation; required without repository"`
	Repository   string `query:"repository" json:"-" doc:"id of a repository"`
	PullRequest  int    `query:"pull_request" json:"-" max:"2000000000"`
	Status       string `query:"status" json:"-"`
	Kind         string `query:"kind" json:"-"`
	Commit       string `query:"commit" json:"-"`
	Paging
}

// Route returns the method and path.
func (ListRollouts) Route() string { return "GET /v1/rollouts" }

// ShowRollout gets a rollout.
type ShowRollout struct {
	Rollout string `path:"rollout" json:"-" doc:"id of the rollout"`
}

// Route returns the method and path.
func (ShowRollout) Route() string { return "GET /v1/rollouts/{rollout}" }

// RerunRollout queues a new rollout that supersedes this one.
type RerunRollout struct {
	Rollout string `path:"rollout" json:"-" doc:"id of the rollout"`
}

// Route returns the method and path.
func (RerunRollout) Route() string { return "POST /v1/rollouts/{rollout}/rerun" }

// UnlockRollout queues the release of a pull request's locks.
type UnlockRollout struct {
	Rollout string   `path:"rollout" json:"-" doc:"id of the pull request's latest rollout"`
	Stacks  []string `json:"stacks,omitempty" doc:"keys; omit for all"`
	Reason  string   `json:"reason,omitempty" max:"8000"`
}

// Route returns the method and path.
func (UnlockRollout) Route() string { return "POST /v1/rollouts/{rollout}/unlock" }

// SetRolloutCheck records a [NamedCheck].
type SetRolloutCheck struct {
	Rollout string `path:"rollout" json:"-" doc:"id of the rollout"`
	Key     string `json:"key" max:"4096" doc:"of the stack"`
	Name    string `json:"name"`
	Status  string `json:"status" doc:"pass, warn or fail"`
	Summary string `json:"summary,omitempty" max:"8000"`
	URL     string `json:"url,omitempty" max:"500"`
	Details string `json:"details,omitempty" max:"40000" doc:"plain text of up to 10,000 characters"`
}

// Route returns the method and path.
func (SetRolloutCheck) Route() string { return "POST /v1/rollouts/{rollout}/checks" }

// StartDrift queues a drift rollout of a repository's default branch.
type StartDrift struct {
	Repository string `path:"repository" json:"-" doc:"id of the repository"`
}

// Route returns the method and path.
func (StartDrift) Route() string { return "POST /v1/repositories/{repository}/drift" }

// ShowRepositoryGraph gets the graph and stacks of a repository's default branch.
type ShowRepositoryGraph struct {
	Repository string `path:"repository" json:"-" doc:"id of the repository"`
	Ref        string `query:"ref" json:"-" doc:"7 to 40 digits of one of the last 100 planned commits; omit for the default branch"`
	Guards     bool   `query:"guards" json:"-" doc:"also list each stack's lock and pause, and whether it has a state"`
}

// Route returns the method and path.
func (ShowRepositoryGraph) Route() string { return "GET /v1/repositories/{repository}/graph" }

// ListModules lists the modules that connected repositories use.
type ListModules struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
	Search       string `query:"q" json:"-" doc:"part of the module's key"`
	Paging
}

// Route returns the method and path.
func (ListModules) Route() string { return "GET /v1/organisations/{organisation}/modules" }
