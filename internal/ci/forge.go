package ci

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Forge is where a job comments. A job cannot come back later, so its methods wait for a busy forge.
type Forge struct {
	Kind, API, Repository string
	Token                 string // "" if the job cannot comment

	client forge.JobClient // nil without a token
}

// connect checks the forge's details and creates its client. It does nothing without a token.
func (f *Forge) connect() (err error) {
	if f.Token == "" {
		return nil
	}
	if f.Kind == "" || f.Repository == "" || f.API == "" {
		return problem.New(api.Invalid, "%s is set, but the forge is unknown", TokenVariable).
			WithHint("pass --api-url, --repository, and --forge with one of %s", kinds.JobNames())
	}
	address, err := url.Parse(f.API)
	if err != nil || !loopback.Secure(address) {
		return problem.New(api.Invalid, "the forge's API must have an https:// URL").WithHint("pass --api-url, or unset %s", TokenVariable)
	}
	f.client, err = kinds.NewJobClient(f.Kind, forge.JobAccess{API: f.API, Repository: f.Repository, Token: f.Token})
	return err
}

// readPatiently repeats a read while the forge is busy.
func readPatiently[K, V any](ctx context.Context, read func(context.Context, K) (V, error), key K) (value V, _ error) {
	err := forgehttp.Retry(ctx, func() (err error) {
		value, err = read(ctx, key)
		return err
	})
	return value, err
}

// findMerges returns the merged pull requests that have added commits.
func (f Forge) findMerges(ctx context.Context, commits []string) (numbers []int, _ error) {
	for _, commit := range commits {
		found, err := readPatiently(ctx, f.client.MergedBy, commit)
		if err != nil {
			return nil, err
		}
		for _, n := range found {
			if !slices.Contains(numbers, n) {
				numbers = append(numbers, n)
			}
		}
	}
	return numbers, nil
}

// saveComment updates the token's own comment that starts with marker. If there is none, create adds it. Each try lists
// the comments again, so a write whose response was lost is not made twice.
func (f Forge) saveComment(ctx context.Context, number int, marker, text string, create bool) error {
	body := marker + "\n" + text
	return forgehttp.Retry(ctx, func() error {
		comments, err := f.client.Comments(ctx, number)
		if err != nil {
			return err
		}
		for _, c := range comments {
			if (c.Own || c.MayBeOwn) && strings.HasPrefix(c.Body, marker) {
				return f.client.EditComment(ctx, number, c.ID, body)
			}
		}
		if create {
			_, err = f.client.CreateComment(ctx, number, body)
		}
		return err
	})
}
