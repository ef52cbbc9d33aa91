//go:build integration

package dispatch_test

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const workflowPath = ".github/workflows/assize-dispatch.yml"

type claims = map[string]any

// A world is a server with an Actions repository. Tests play its jobs.
type world struct {
	*testing.T
	*githubtest.Actions
	server     *daemontest.Server
	repository *githubtest.Repository
	id         string // of the repository
	pull       int
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	gh := githubtest.Start(t)
	w := &world{T: t, Actions: gh.EnableActions(), repository: gh.Repository("acme/infra")}
	log := slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	w.server = daemontest.Start(t, daemontest.Options{Log: log, Settings: func(s *daemon.Settings) {
		s.Runs.AllowNetwork, s.Runs.ProviderMirror, s.Runs.Poll = gh.Host, t.TempDir(), time.Second
		s.Runs.Actions.WorkflowRef = "acme/*/.github/workflows/assize-*.yml@refs/heads/main"
	}})
	workflow, err := os.ReadFile("../../../actions/workflows/assize-dispatch.yml")
	w.must(err)
	w.repository.Commit("main", map[string]string{workflowPath: string(workflow), "assize.yaml": "environments: {net/: Production, dns/: staging}\nplan_output: summary\n"})
	w.repository.SetRole("ann", "write")
	w.id = gh.Connect(w.newClient(w.server.Token), w.server.Client(t), w.server.URL, w.server.Organisation, "acme/infra", forge.Actions).ID
	return w
}

func (w *world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) expectError(err error, want string) {
	w.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		w.Errorf("got %v, want an error with %q", err, want)
	}
}

func (w *world) newClient(token string) *client.Client {
	c, err := client.New(client.Server{URL: w.server.URL, Token: token, CA: w.server.CA})
	w.must(err)
	return c
}

func (w *world) execSQL(query string) {
	conn, err := pgx.Connect(w.Context(), w.server.Database)
	w.must(err)
	_, err = conn.Exec(w.Context(), query)
	w.must(cmp.Or(err, conn.Close(w.Context())))
}

// openPullRequest opens a pull request that adds stacks.
func (w *world) openPullRequest(stacks ...string) {
	files, branch := map[string]string{}, rand.Text()
	for _, name := range stacks {
		files[name+"/main.tf"] = "terraform {\n  backend \"local\" {}\n}\nresource \"terraform_data\" \"x\" {}\n"
	}
	w.repository.Commit(branch, files)
	w.pull = w.repository.Open("ann", branch)
}

// awaitRollout waits until the JSON of the pull request's rollout contains a text.
func (w *world) awaitRollout(want string) {
	w.Helper()
	c := w.newClient(w.server.Token)
	var text []byte
	testkit.WaitFor(w, want, time.Minute, func() (any, bool) {
		var page v1.Page[v1.Rollout]
		w.must(c.Ask(w.Context(), v1.ListRollouts{Repository: w.id, PullRequest: w.pull}, &page))
		if len(page.Items) > 0 {
			w.must(c.Ask(w.Context(), v1.ShowRollout{Rollout: page.Items[0].ID}, &page.Items[0]))
			text, _ = json.Marshal(page.Items[0])
		}
		return string(text), strings.Contains(string(text), want)
	})
}

// A workflow is a run that the server has started.
type workflow struct {
	*world
	*githubtest.WorkflowRun
}

func (w *world) next() workflow {
	w.Helper()
	select {
	case r := <-w.Started:
		return workflow{w, r}
	case <-time.After(time.Minute):
		w.Fatalf("no workflow was dispatched: %+v", w.repository.Comments(w.pull))
		return workflow{}
	}
}

func (w workflow) callAPI(changes claims, in httpbind.Request, out any) error {
	return w.newClient(w.Token(w.server.URL, changes)).Ask(w.Context(), in, out)
}

func (w workflow) resolveRequest() attempt.Resolve {
	return attempt.Resolve{Dispatch: w.Inputs["dispatch"].(string)}
}

func (w workflow) resolveJobs() (jobs []attempt.Job) {
	w.Helper()
	w.must(w.callAPI(nil, w.resolveRequest(), &jobs))
	return jobs
}

func (w workflow) claimRequest(job attempt.Job, bootstrap identity.Token) attempt.Claim {
	return attempt.Claim{Run: job.Run, Mode: w.Inputs["mode"].(string), Digest: bootstrap.Digest(), Job: "secret of " + job.Run}
}

// startAttempt claims an attempt and returns a function that makes its runner's requests.
func (w workflow) startAttempt(job attempt.Job) func(route string, body any) {
	w.Helper()
	token, session, c := mint.RunToken(), mint.RunToken(), w.server.Client(w.T)
	w.must(w.callAPI(claims{"environment": strings.ToUpper(job.Environment)}, w.claimRequest(job, token), nil))
	send := func(route string, body any) {
		w.Helper()
		method, path, _ := strings.Cut(route, " ")
		text, errText := json.Marshal(body)
		req, err := http.NewRequest(method, w.server.URL+path, strings.NewReader(string(text)))
		w.must(cmp.Or(errText, err))
		req.Header.Set("Authorization", "Bearer "+token.Reveal())
		res, err := c.Do(req)
		w.must(err)
		defer res.Body.Close()
		text, _ = io.ReadAll(res.Body)
		if res.StatusCode >= 300 {
			w.Fatalf("%s: %s", route, text)
		}
	}
	send(attempt.SessionRoute, attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Digest: session.Digest(), ToolDigest: mint.RunToken().Digest()})
	token = session
	return send
}

func (w workflow) runPlan(job attempt.Job) {
	send := w.startAttempt(job)
	send(attempt.PinRoute, attempt.Pin{Name: "tofu", Version: "1.12.0", Digest: "sha256:" + strings.Repeat("0", 64)})
	send("PUT /runner/files/plan", "plan")
	send("PUT /runner/files/dependencies", "dependencies")
	send(attempt.ResultRoute, attempt.Result{Outcome: "succeeded", Changes: true})
}

func (w workflow) runRender(job attempt.Job) {
	send := w.startAttempt(job)
	send("PUT /runner/files/"+string(run.FilePlanJSON), json.RawMessage(`{"format_version": "1.2", "terraform_version": "1.12.0", "planned_values": {}, "resource_changes": [
		{"address": "terraform_data.x", "mode": "managed", "type": "terraform_data", "name": "x", "change": {"actions": ["update"], "before": {"input": 1}, "after": {"input": 2}}}]}`))
	send(attempt.ResultRoute, attempt.Result{Outcome: "succeeded"})
}
