package github

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
)

// openChange opens a pull request, and reads it until GitHub has caught up.
func openChange(t *testing.T, r *githubtest.Repository, c forge.Client, branch string, files map[string]string) (pr forge.PullRequest) {
	r.Commit(branch, files)
	number := r.Open("author", branch)
	var err error
	for range 3 {
		pr, err = c.PullRequest(t.Context(), number)
	}
	if err != nil {
		t.Fatal(err)
	}
	return pr
}

func TestApprovalDoesNotFollowARebase(t *testing.T) {
	for _, branch := range []string{"topic", "lagging", "fork/topic"} {
		t.Run(branch, func(t *testing.T) {
			_, r, c := openPullRequest(t)
			pr := openChange(t, r, c, branch, map[string]string{"b": "b"})
			r.Review(pr.Number, "early", "APPROVED")
			r.Commit("main", map[string]string{"c": "c"})
			head, want := r.Rebase(branch), ""
			switch branch {
			case "topic":
				head, want = r.Rebase(branch), pr.Head
			case "lagging":
				r.ForgetLastPush()
			}
			r.Review(pr.Number, "late", "APPROVED")

			if got, err := c.Reviews(t.Context(), pr.Number); len(got) != 2 || got[0].Commit != want || got[1].Commit != head {
				t.Errorf("got %+v, %v; want the commits %q and %q", got, err, want, head)
			}
		})
	}
}

func TestApprovalOfAnEarlierCommitCostsNoQuota(t *testing.T) {
	fake, r, c := openPullRequest(t)
	pr := openChange(t, r, c, "topic", map[string]string{"b": "b"})
	r.Review(pr.Number, "ann", "APPROVED")
	r.Commit("topic", map[string]string{"b": "c"})
	for range 2 { // the first read computes mergeability
		if _, err := c.PullRequest(t.Context(), pr.Number); err != nil {
			t.Fatal(err)
		}
	}

	before := fake.Counts().Reads
	got, err := c.Reviews(t.Context(), pr.Number)
	if reads := fake.Counts().Reads - before; reads != 1 || len(got) != 1 || got[0].Commit != pr.Head {
		t.Errorf("got %+v, %v with %d reads", got, err, reads)
	}
}
