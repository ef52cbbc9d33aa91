package pullrequest

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
)

// readPushers returns the users, other than the author, who have pushed to a pull request, if apply.four_eyes
// treats them as authors. It keeps the known ones, which a forge may forget.
func (p *pass) readPushers(ctx context.Context, pr forge.PullRequest, known []string) ([]string, error) {
	if !p.rollout.Rules.FourEyes {
		return nil, nil
	}
	logins, err := p.client.Pushers(ctx, pr.Number)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(rollout.Union(known, logins), func(login string) bool { return login == "" || strings.EqualFold(login, pr.Author) }), nil
}

// withoutReviewsBy drops the reviews of some users.
func withoutReviewsBy(logins []string, reviews []forge.Review) []forge.Review {
	return slices.DeleteFunc(slices.Clone(reviews), func(review forge.Review) bool {
		return slices.ContainsFunc(logins, func(login string) bool { return strings.EqualFold(login, review.Author) })
	})
}
