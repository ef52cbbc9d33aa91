// Package jobtest has the contract of [forge.JobClient], and fakes of the forges that only CI jobs use.
package jobtest

import (
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

// A Repository lets the contract act as people do.
type Repository interface {
	// Propose opens a pull request, and returns its number and the whole ID of its head.
	Propose() (number int, head string)
	Comment(number int, by, body string)
	// Land merges a pull request, and returns the new commit of its target branch.
	Land(number int) (commit string)
}

// CheckClient checks all that a CI job assumes of its client. newClient returns that of a new job. The repository must
// be private, and have a user named reviewer. others is the number of that user's comments that precede the job's, to fill pages.
func CheckClient(t T, newClient func() forge.JobClient, r Repository, others int) {
	ctx := t.Context()
	if private, err := newClient().IsPrivate(ctx); err != nil || !private {
		t.Errorf("the repository is not private: %v", err)
	}
	number, head := r.Propose()
	p, err := newClient().PullRequest(ctx, number)
	if err != nil || p.Number != number || !forge.IsCommit(head, p.Head) || !p.Open || p.Merged {
		t.Errorf("open pull request with the head %s: %+v, %v", head, p, err)
	}
	if numbers, err := newClient().MergedBy(ctx, head); err != nil || len(numbers) > 0 {
		t.Errorf("the head of an open pull request is merged by %v, %v", numbers, err)
	}
	if _, err := newClient().PullRequest(ctx, 999); !errors.Is(err, forge.ErrNotFound) {
		t.Errorf("missing pull request: got %v, want ErrNotFound", err)
	}

	for range others {
		r.Comment(number, "reviewer", "Looks good")
	}
	checkComments(t, newClient, r, number)

	commit := r.Land(number)
	p, err = newClient().PullRequest(ctx, number)
	if err != nil || !forge.IsCommit(head, p.Head) || p.Open || !p.Merged {
		t.Errorf("merged pull request with the head %s: %+v, %v", head, p, err)
	}
	if numbers, err := newClient().MergedBy(ctx, commit); err != nil || !slices.Equal(numbers, []int{number}) {
		t.Errorf("the merge commit is merged by %v, %v", numbers, err)
	}
	if numbers, err := newClient().MergedBy(ctx, strings.Repeat("d", 40)); err != nil || len(numbers) > 0 {
		t.Errorf("an unknown commit is merged by %v, %v", numbers, err)
	}
}

// checkComments expects a later job to find both of an earlier one's comments, with their hidden lines, and no imitation.
func checkComments(t T, newClient func() forge.JobClient, r Repository, number int) {
	ctx := t.Context()
	hidden := []string{"<!-- assize:ci %3A.+dev -->\n<!-- assize:shown A+/= -->\n", "<!-- assize:ci %3A.+prod -->\n<!-- assize:shown B -->\n"}
	r.Comment(number, "reviewer", hidden[0]+"An imitation")
	var ids []int64
	for _, start := range hidden {
		id, err := newClient().CreateComment(ctx, number, start+"Planned")
		if err != nil {
			t.Fatalf("create a comment: %v", err)
		}
		ids = append(ids, id)
	}
	if err := newClient().EditComment(ctx, number, ids[1], hidden[1]+"Denied"); err != nil {
		t.Errorf("edit a comment: %v", err)
	}
	if err := newClient().EditComment(ctx, number, 999_999, "Denied"); !errors.Is(err, forge.ErrNotFound) {
		t.Errorf("edit a missing comment: got %v, want ErrNotFound", err)
	}

	comments, err := newClient().Comments(ctx, number)
	own := slices.DeleteFunc(comments, func(c forge.Comment) bool { return !c.Own })
	if err != nil || len(own) != len(hidden) {
		t.Fatalf("own comments: %+v, %v", own, err)
	}
	for i, verdict := range []string{"Planned", "Denied"} {
		if c := own[i]; c.ID != ids[i] || !strings.HasPrefix(c.Body, hidden[i]) || !strings.HasSuffix(c.Body, verdict) {
			t.Errorf("own comment %d: got %+v, want %q and %s", ids[i], c, hidden[i], verdict)
		}
	}
}
