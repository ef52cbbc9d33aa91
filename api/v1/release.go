package v1

import "time"

// A Release is a merged pull request that has skipped stacks. They are held until it is promoted to them.
type Release struct {
	PullRequest PullRequest `json:"pull_request"`
	Environment string      `json:"environment,omitempty" doc:"that lacks it; a release is listed once for each"`
	Stacks      []string    `json:"stacks" doc:"keys of the held stacks"`
	By          string      `json:"by" doc:"forge login of the user who skipped them"`
	Reason      string      `json:"reason"`
	Merged      time.Time   `json:"merged"`
}

// ListReleases asks for the releases that wait on the branches of an organisation's repositories.
type ListReleases struct {
	Organisation string `path:"organisation" json:"-" doc:"name of the organisation"`
}

// Route returns the method and path.
func (ListReleases) Route() string { return "GET /v1/organisations/{organisation}/releases" }

// WaitingReleases is the response to [ListReleases].
type WaitingReleases struct {
	Items []WaitingRelease `json:"items" doc:"at most 1,000"`
}

// A WaitingRelease is a release with the rollout that can promote it.
type WaitingRelease struct {
	Release
	Repository     string `json:"repository" doc:"id"`
	RepositoryName string `json:"repository_name"`
	Rollout        string `json:"rollout" doc:"id of the branch's latest rollout"`
}
