package pullrequest

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/forge/kinds"
)

func TestSlowRepositoriesLeaveWorkers(t *testing.T) {
	var busy []string
	for i, want := range []int{8, 3, 1} {
		repository := fmt.Sprint("repository-", i)
		before := len(busy)
		for len(busy) < workers && !slices.Contains(listSaturated(busy), repository) {
			busy = append(busy, repository)
		}
		if got := len(busy) - before; got != want {
			t.Errorf("%s has %d workers, want %d", repository, got, want)
		}
	}
}

func TestGateReusesNoRead(t *testing.T) {
	var state atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/api/v4/projects/1":
			fmt.Fprint(w, `{}`)
		case "/api/v4/projects/1/merge_requests/1":
			fmt.Fprintf(w, `{"id": 1, "iid": 1, "sha": "abc", "state": %q, "detailed_merge_status": "not_approved"}`, state.Load())
		default:
			fmt.Fprint(w, `[]`)
		}
	}))
	defer server.Close()
	kind, err := kinds.Find(forge.GitLab)
	if err != nil {
		t.Fatal(err)
	}
	host, err := kind.NewHost(forge.Connection{URL: server.URL}, forge.Credentials{Token: "token"}, http.DefaultTransport)
	if err != nil {
		t.Fatal(err)
	}
	p := &pass{client: host.Client(forge.Repository{RemoteID: 1})}
	ctx, end := forgehttp.BeginPass(t.Context(), "infra")
	defer end()

	state.Store("opened")
	if p.state.PullRequest, err = p.client.PullRequest(ctx, 1); err != nil {
		t.Fatal(err)
	}
	state.Store("merged")
	if err := p.confirmUnmerged(ctx); err == nil {
		t.Error("the pass has missed a merge")
	}
	state.Store("opened")
	if facts, err := p.readMergeFacts(ctx, nil, false); err != nil || len(facts.Status.Unmet) == 0 {
		t.Errorf("the pass has missed an unmet rule: %+v, %v", facts, err)
	}
}
