package control

import (
	"context"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// PlanDefaultBranch queues a plan of a repository's stack in a rollout of the default branch. That rollout's gate then
// decides whether the plan is applied. It returns the rollout's ID, or "" if the rollout has not begun within the
// duration wait.
func (c *Control) PlanDefaultBranch(ctx context.Context, who identity.Principal, stack string, o api.Operation, wait time.Duration) (id string, _ error) {
	var repository, previous string
	err := c.Update(ctx, func(u *postgres.Update) (err error) {
		repository, previous, err = u.RequestStackPlan(ctx, who, stack, o)
		return err
	})
	if err != nil {
		return "", err
	}
	err = c.awaitTopics(ctx, postgres.SubjectsTopic, repository, wait, func() (bool, error) {
		latest, err := c.Rollouts(ctx, who, postgres.RolloutQuery{Repository: repository, Kind: v1.RolloutPush, Limit: 1})
		if len(latest) > 0 && latest[0].ID != previous {
			id = latest[0].ID
		}
		return id != "", err
	})
	return id, err
}
