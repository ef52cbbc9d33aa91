//go:build integration

package gitlab

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/forge/gitlabtest"
)

type gateFacts struct {
	Head    string
	Reviews []forge.Review
	Writers map[string]bool
	Status  forge.MergeStatus
}

func (w world) readGateFacts(ctx context.Context, t *testing.T) gateFacts {
	pr, err := w.PullRequest(ctx, 1)
	check(t, err)
	facts := gateFacts{Head: pr.Head, Writers: map[string]bool{}}
	facts.Reviews, err = w.Reviews(ctx, 1)
	check(t, err)
	for _, login := range []string{"ann", "bob"} {
		facts.Writers[login], err = w.CanPush(ctx, login)
		check(t, err)
	}
	facts.Status, err = w.MergeStatus(ctx, pr)
	check(t, err)
	return facts
}

// TestNothingRememberedIsStale compares a client that has read every earlier state with one that has read nothing.
func TestNothingRememberedIsStale(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.fake.AddMembers("acme", gitlabtest.Developer, "ann", "bob")
	random := rand.New(rand.NewPCG(1, 2))
	ctx, _ := forgehttp.BeginPass(t.Context(), "infra")
	for step := range 40 {
		login := []string{"ann", "bob"}[random.IntN(2)]
		switch random.IntN(8) {
		case 0:
			w.project.Commit("topic", map[string]string{"a": fmt.Sprint("v", step)})
		case 1:
			w.project.RunPipeline(1, map[string]string{"test": []string{"success", "failed"}[random.IntN(2)]})
		case 2:
			w.fake.AddMembers("acme", gitlabtest.Reporter, login)
		case 3:
			w.fake.AddMembers("acme", gitlabtest.Developer, login)
		default:
			w.project.Review(1, login, []string{"APPROVED", "APPROVED", "CHANGES_REQUESTED", ""}[random.IntN(4)])
		}

		if random.IntN(2) == 0 {
			forgehttp.ExpireReads(ctx)
		} else {
			ctx, _ = forgehttp.BeginPass(t.Context(), "infra")
		}
		fresh := w
		fresh.restart(t)
		if got, want := w.readGateFacts(ctx, t), fresh.readGateFacts(t.Context(), t); !reflect.DeepEqual(got, want) {
			t.Fatalf("step %d: read %+v, want %+v", step, got, want)
		}
	}
}

func TestObjectionBeforeANewApproval(t *testing.T) {
	w := newWorld(t)
	ctx, _ := forgehttp.BeginPass(t.Context(), "infra")
	_, err := w.PullRequest(ctx, 1)
	check(t, err)
	w.project.Review(1, "bob", "CHANGES_REQUESTED")
	w.project.Review(1, "ann", "APPROVED")
	reviews, err := w.Reviews(ctx, 1)
	if len(reviews) != 2 || reviews[1].State != forge.ChangesRequested {
		t.Errorf("reviews = %+v, %v", reviews, err)
	}
}

func TestLoginPassesToAnotherUser(t *testing.T) {
	w := newWorld(t)
	w.fake.AddMembers("acme", gitlabtest.Reporter, "ann")
	c := w.Client.(client)
	maintainer, err := c.findUser(t.Context(), "assize")
	check(t, err)
	c.userIDs.set("ann", maintainer)
	if canPush, err := c.CanPush(t.Context(), "ann"); canPush || err != nil {
		t.Errorf("CanPush = %v, %v for the former owner of a login", canPush, err)
	}
}

func TestDisabledWebhookIsEnabled(t *testing.T) {
	w := newWorld(t)
	c := w.Client.(client)
	statuses := make(chan int, 1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(<-statuses) }))
	defer server.Close()
	_, err := c.Subscribe(t.Context(), c.repository, server.URL, "")
	check(t, err)

	w.project.DisableHooks()
	for _, status := range []int{http.StatusServiceUnavailable, http.StatusOK} {
		statuses <- status
		hook, err := c.Subscribe(t.Context(), c.repository, server.URL, server.URL)
		if err != nil || hook.Disabled != (status != http.StatusOK) {
			t.Errorf("after status %d: %+v, %v", status, hook, err)
		}
	}
}

func TestOnlyOwnUnfinishedPipelineIsIgnored(t *testing.T) {
	h := &host{connection: forge.Connection{Account: "assize"}}
	for _, c := range []struct{ user, source, status, want string }{
		{"assize", "external", "pending", ""},
		{"assize", "external", "running", ""},
		{"assize", "external", "failed", "abc"},
		{"assize", "push", "pending", "abc"},
		{"jenkins", "external", "pending", "abc"},
	} {
		const body = `{"object_kind": "pipeline", "user": {"username": %q}, "object_attributes": {"sha": "abc", "source": %q, "status": %q}}`
		if e, err := h.Event(nil, fmt.Appendf(nil, body, c.user, c.source, c.status)); err != nil || e.Checked != c.want {
			t.Errorf("%+v: %+v, %v", c, e, err)
		}
	}
}

func TestPassesKeepTheFreePlansLimits(t *testing.T) {
	w := newWorld(t)
	w.fake.SetLimits(gitlabtest.FreePlan())
	var err error
	for passes := 0; err == nil && passes < 300; passes++ {
		ctx, end := forgehttp.BeginPass(t.Context(), "infra")
		_, err = w.Comments(ctx, 1)
		end()
	}
	if _, isLimited := forgehttp.ResumeTime(err); !isLimited {
		t.Errorf("the last error is %v", err)
	}
	for _, r := range w.fake.Requests("assize") {
		if r.Refused {
			t.Fatalf("GitLab refused %+v", r)
		}
	}
}
