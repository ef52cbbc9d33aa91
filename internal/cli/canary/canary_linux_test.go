//go:build integration

package canary_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli"
	"github.com/assize-iac/assize/internal/cli/canary"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/job"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

func TestMain(m *testing.M) {
	if code, handled := sandbox.Main(os.Args[1:]); handled {
		os.Exit(code)
	}
	if len(os.Args) > 1 && os.Args[1] == attempt.Argument {
		os.Exit(job.Main())
	}
	if providerhost.IsRequested() {
		os.Exit(providerhost.Main())
	}
	bin, _ := tooltest.Dir()
	os.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	m.Run()
}

// runAssize requires an exit code and a part of the output, and returns standard output.
func runAssize(t *testing.T, args string, code int, want string) string {
	t.Helper()
	var out, log strings.Builder
	got := cli.Run(t.Context(), &cli.Globals{Out: &out, Err: &log, Now: time.Now}, strings.Fields(args))
	if got != code || !strings.Contains(out.String()+log.String(), want) || code != 0 && out.Len() > 0 {
		t.Fatalf("%s: exit code %d, want %d and %q:\n%s%s", args, got, code, want, &log, &out)
	}
	return out.String()
}

type fixture struct {
	*daemontest.Server
	api    *client.Client
	github *githubtest.Server
}

func TestCanary(t *testing.T) {
	f := fixture{github: githubtest.Start(t)}
	f.Server = daemontest.Start(t, daemontest.Options{Settings: func(s *daemon.Settings) {
		s.Runs.AllowNetwork, s.Runs.ProviderMirror, s.Runs.DefaultMode = f.github.Host, t.TempDir(), "remote"
		s.Runs.Poll = time.Hour // polling would hide a lost webhook
	}})
	for name, value := range map[string]string{"HOME": t.TempDir(), "ASSIZE_SERVER_URL": f.URL, "ASSIZE_API_KEY": f.Token, "ASSIZE_CA": f.CA} {
		t.Setenv(name, value)
	}
	var err error
	f.api, err = client.New(client.Server{URL: f.URL, Token: f.Token, CA: f.CA})
	testkit.Must(t, err)
	t.Run("pull request", f.pullRequest)
	t.Run("upload", f.upload)
}

func (f fixture) pullRequest(t *testing.T) {
	r := f.github.Repository("acme/infra")
	r.Commit("main", map[string]string{"canary/main.tf": "terraform {\n  backend \"local\" {}\n}\n"})
	id := f.github.Connect(f.api, f.Client(t), f.URL, f.Organisation, r.Name, "").ID
	var graph v1.RepositoryGraph
	for ; len(graph.Stacks) == 0; time.Sleep(50 * time.Millisecond) {
		testkit.Must(t, f.api.Ask(t.Context(), v1.ShowRepositoryGraph{Repository: id}, &graph))
	}
	command := "server canary --timeout 3m " + graph.Stacks[0].StackName
	runAssize(t, command+" --repository acme/infra", 1, canary.TokenVariable)
	t.Setenv(canary.TokenVariable, r.EnableAuthor("bot"))
	runAssize(t, command+" --repository acme/infra", 0, `"source": "pull_request"`)
	document := runAssize(t, command+" --repository acme/infra", 0, `"serial": 2`) // the first has released its lock
	if left, _ := filepath.Glob(r.Dir + "/refs/heads/*"); len(left) != 1 {
		t.Errorf("want only main, got %q", left)
	}
	runAssize(t, command, 3, "would replace its configuration")
	testConditions(t, document)
}

func (f fixture) upload(t *testing.T) {
	for _, args := range []string{"stack create dark", "stack set dark --auto-apply --working-directory a/b", "stack create public",
		"organisation create other", "stack create dark --organisation other", "run pause --except default/dark --new-runs"} {
		runAssize(t, args, 0, "")
	}
	t.Setenv("ASSIZE_ORGANISATION", "default")
	runAssize(t, "server canary dark", 3, "paused")
	runAssize(t, "run pause --except dark", 0, "")
	runAssize(t, "server canary public", 3, "paused")
	runAssize(t, "server canary other/dark", 3, "paused")

	runAssize(t, "server canary dark --region daytona/eu", 3, `not "daytona/eu"`)
	runAssize(t, "run list dark", 0, "discarded")
	file := filepath.Join(t.TempDir(), "canary.json")
	document := runAssize(t, "server canary dark", 0, `"source": "upload"`)
	testkit.Must(t, os.WriteFile(file, []byte(document), 0o600))
	runAssize(t, "server canary --verify "+file, 0, "no forge was tested")
	runAssize(t, "server canary --repository acme/infra --verify "+file, 3, "the forge was not tested")
	runAssize(t, "server canary --build abc --verify "+file, 3, `not "abc"`)
	runAssize(t, "server canary --region= --verify "+file, 1, "must not be empty")
	runAssize(t, "server canary --verify "+os.DevNull, 1, "invalid canary evidence")

	stack := decodeEvidence(t, document).Stack
	giveUpAt(t, leakySandboxes{f.api}, stack, "the deletion of the sandboxes")
	runAssize(t, "run pause --except dark --applies", 0, "")
	giveUpAt(t, f.api, stack, "apply_queued")
	runAssize(t, "run list dark", 0, "canceled")
}

// giveUpAt ends a canary's time while it waits for something that will not happen.
func giveUpAt(t *testing.T, api canary.Client, stack, awaited string) {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	c := canary.Canary{API: api, Stack: stack, Want: canary.Requirements{Build: executable.Build()}, Progress: func(step string) {
		if strings.Contains(step, awaited) {
			cancel()
		}
	}}
	if e, err := c.Run(ctx); e != nil || !strings.Contains(fmt.Sprint(err), awaited) {
		t.Fatalf("got %v, want a timeout at %s", err, awaited)
	}
}

type leakySandboxes struct{ *client.Client }

func (c leakySandboxes) Ask(ctx context.Context, in httpbind.Request, out any) error {
	err := c.Client.Ask(ctx, in, out)
	if all, ok := out.(*v1.Attempts); ok && len(all.Items) > 0 {
		all.Items[0].Cleaned = nil
	}
	return err
}

func decodeEvidence(t *testing.T, document string) (e *canary.Evidence) {
	testkit.Must(t, json.Unmarshal([]byte(document), &e))
	return e
}

// testConditions changes one observation of a real canary at a time.
func testConditions(t *testing.T, document string) {
	e := decodeEvidence(t, document)
	want := canary.Requirements{Build: executable.Build(), Region: e.Final.Attempts[0].Host, Repository: "acme/infra"}
	testkit.Must(t, e.Validate(want))
	for message, change := range map[string]func(){
		"format is":                func() { e.Format = "" },
		"not applied":              func() { e.Final.Run.Status = "uncertain" },
		"another stack":            func() { e.Final.Run.Stack = "other" },
		"not the reviewed one":     func() { e.Final.Run.PlanDigest = "other" },
		"did not wait":             func() { e.Reviewed = e.Final },
		"change no resources":      func() { e.Reviewed.Run.Summary.Destroy = 1 },
		"server's build":           func() { e.Final.Attempts[2].ServerVersion = "old" },
		"runner's build":           func() { e.Final.Attempts[1].RunnerVersion = "" },
		`region is "before"`:       func() { e.Reviewed.Attempts[0].Host = "before" },
		`region is "after"`:        func() { e.Final.Attempts[2].Host = "after" },
		"started 0 times":          func() { e.Final.Attempts[2].Granted = nil },
		"started 2 times":          func() { e.Final.Attempts = append(e.Final.Attempts, e.Final.Attempts[2]) },
		"executed the apply":       func() { e.Final.Attempts[2].Outcome = "" },
		"executed the plan":        func() { e.Reviewed.Attempts = nil },
		"from 1 to 1":              func() { e.StateAfter.Serial-- },
		"from 1 to 3":              func() { e.StateAfter.Serial++ },
		"lineage":                  func() { e.StateAfter.Lineage = "other" },
		"from another state":       func() { e.StateBefore.ID = "other" },
		"not the run's result":     func() { e.StateAfter.ID = "other" },
		"not deleted":              func() { e.Final.Attempts[1].Cleaned = nil },
		"Daytona did not confirm":  func() { e.Final.Attempts[0].Host = "daytona/us" },
		"not for the nonce commit": func() { e.PullRequest.Commit = "other" },
		"not for the nonce upload": func() { e.PullRequest = nil },
		"repository is":            func() { e.PullRequest.Repository = "acme/other" },
		"has 0 checks":             func() { e.PullRequest.Checks = nil },
		"has 2 checks":             func() { e.PullRequest.Checks = append(e.PullRequest.Checks, e.PullRequest.Checks...) },
		`state is "neutral"`:       func() { e.PullRequest.Checks[0].State = "neutral" },
		"another rollout":          func() { e.PullRequest.Rollout = "other" },
		"no runner executed":       func() { *e = canary.Evidence{Format: canary.Format} },
	} {
		e = decodeEvidence(t, document)
		change()
		if err := e.Validate(want); !strings.Contains(fmt.Sprint(err), message) {
			t.Errorf("got %v, want %q", err, message)
		}
	}
}
