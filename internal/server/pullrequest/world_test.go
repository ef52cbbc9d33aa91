//go:build integration

package pullrequest_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout/flow"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/server/daemon/daemontest"
	"github.com/assize-iac/assize/internal/server/postgres"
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
	if len(os.Args) > 1 && os.Args[1] == replicaArgument {
		serveReplica()
	}
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") && !strings.HasPrefix(os.Args[1], "_") {
		os.Exit(cli.Run(context.Background(), &cli.Globals{In: os.Stdin, Out: os.Stdout, Err: os.Stderr, Now: time.Now}, os.Args[1:]))
	}
	bin, _ := tooltest.Dir()
	os.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	m.Run()
}

type files = map[string]string

// stackFile defines one resource, whose input is value followed by the output of upstream.
func stackFile(value, upstream string) string {
	var read, suffix string
	if upstream != "" {
		read = fmt.Sprintf("data \"terraform_remote_state\" \"up\" {\n  backend = \"local\"\n  config = { path = \"../%s/terraform.tfstate\" }\n}\n", upstream)
		suffix = "${data.terraform_remote_state.up.outputs.value}"
	}
	return "terraform {\n  backend \"local\" {}\n}\n" + read + `resource "terraform_data" "x" { input = "` + value + suffix + "\" }\n" +
		"output \"value\" { value = terraform_data.x.input }\n"
}

func setNet(value string) files { return files{"net/main.tf": stackFile(value, "")} }
func setDNS(value string) files { return files{"dns/main.tf": stackFile(value, "")} }

const (
	policies = "policies:\n  - path: rules.yaml\n"
	noBad    = "- {id: no-bad, level: deny, type: terraform_data, path: input, op: not_matches, value: bad, message: 'ask @everyone'}\n"
)

// A world is a server with one repository on a fake GitHub. Its stack app reads net, and
// dns stands alone. ann and bob can push.
type world struct {
	*githubtest.Repository
	t          *testing.T
	gh         *githubtest.Server
	server     *daemontest.Server
	settings   daemon.Settings
	api        *client.Client
	store      *postgres.Store
	control    *control.Control
	repository string

	mu      sync.Mutex
	cloud   map[string]string // applied values by stack
	applies []string
	pauses  map[string]chan struct{}
	onApply func(run string, m attempt.Manifest, value string)
}

func newWorld(t *testing.T, extra files, options ...func(*daemon.Settings)) *world {
	return newLoggingWorld(t, slog.New(slog.NewTextHandler(t.Output(), &slog.HandlerOptions{Level: slog.LevelWarn})), extra, options...)
}

func newLoggingWorld(t *testing.T, log *slog.Logger, extra files, options ...func(*daemon.Settings)) *world {
	tooltest.LeaveCheckout(t)
	t.Parallel()
	w := &world{t: t, gh: githubtest.Start(t), cloud: files{"net": "n1", "app": "a1n1", "dns": "d1"}, pauses: map[string]chan struct{}{}}
	engines := []policy.Engine{rules.Engine{}}
	w.server = daemontest.Start(t, daemontest.Options{Log: log, Settings: func(s *daemon.Settings) {
		s.Runs.Capacity, s.Runs.AllowNetwork, s.Runs.Engines, s.Runs.ProviderMirror = 0, w.gh.Host, engines, t.TempDir()
		s.Runs.Poll = 10 * time.Minute
		for _, option := range options {
			option(s)
		}
		w.settings = *s
	}})
	keys, errKeys := artifact.ParseRing(w.server.ArtifactKey)
	artifacts, errTree := artifact.CreateTree(w.settings.Artifacts, keys)
	store, errStore := postgres.Open(t.Context(), w.server.Database)
	api, errAPI := client.New(client.Server{URL: w.server.URL, Token: w.server.Token, CA: w.server.CA})
	w.must(cmp.Or(errKeys, errTree, errStore, errAPI))
	t.Cleanup(func() { store.Close(); _ = artifacts.Close() })
	w.api, w.store, w.control = api, store, control.New(store, artifacts, keys)
	w.control.ConfigureRuns(control.RunOptions{Engines: engines})
	all := files{"assize.yaml": policies, "rules.yaml": noBad, "net/main.tf": stackFile("n1", ""), "app/main.tf": stackFile("a1", "net"), "dns/main.tf": stackFile("d1", "")}
	maps.Copy(all, extra)
	w.Repository, w.repository = w.connectRepository("acme/infra", all)
	if w.settings.Runs.Capacity == 0 {
		var runners sync.WaitGroup
		runners.Go(func() { w.executeAttempts(t.Context(), &runners) })
		t.Cleanup(runners.Wait)
	}
	return w
}

func enablePolling(s *daemon.Settings) { s.Runs.Poll = time.Second }

func (w *world) connectRepository(name string, content files) (*githubtest.Repository, string) {
	r := w.gh.Repository(name)
	r.Commit("main", content)
	r.SetRole("ann", "write")
	r.SetRole("bob", "write")
	id := w.gh.Connect(w.api, w.server.Client(w.t), w.server.URL, w.server.Organisation, name, forge.Sandbox).ID
	w.waitUntil("the first scan", func() (any, bool) {
		g := mustCall[v1.RepositoryGraph](w, v1.ShowRepositoryGraph{Repository: id})
		return g.Error, g.Commit != ""
	})
	return r, id
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func mustCall[T any](w *world, request httpbind.Request) (out T) {
	w.t.Helper()
	w.must(w.api.Ask(w.t.Context(), request, &out))
	return out
}

func (w *world) sendRequest(request httpbind.Request) error {
	return w.api.Ask(w.t.Context(), request, nil)
}

func (w *world) waitUntil(what string, check func() (got any, done bool)) {
	w.t.Helper()
	// Shorter than the poll interval, so that a missing wake-up fails the test.
	testkit.WaitFor(w.t, what, 4*time.Minute, check)
}

// A pull is a pull request by ann.
type pull struct {
	*world
	number       int
	branch, head string
	replies      int // that the test has read
}

func (w *world) openPull(branch string, changes files) *pull {
	p := &pull{world: w, branch: branch}
	p.pushChanges(changes)
	p.number = w.Open("ann", branch)
	return p
}

func (p *pull) pushChanges(changes files) { p.head = p.Commit(p.branch, changes) }

func (p *pull) forcePush(changes files) {
	p.head = p.Commit(p.branch+"-"+p.head, changes)
	p.Reset(p.branch, p.head)
}

// readComments returns the sticky comments and the replies, without the notifications.
func (p *pull) readComments() (sticky, replies []string) {
	for _, c := range p.Comments(p.number) {
		if strings.HasPrefix(c.Body, report.StickyMarker) {
			sticky = append(sticky, c.Body)
		} else if c.Author == githubtest.Bot && !flow.IsNotification(c.Body) {
			replies = append(replies, c.Body)
		}
	}
	return sticky, replies
}

// containsAll also finds a part whose paths or commands are code spans in text.
func containsAll(text string, parts []string) bool {
	text += strings.ReplaceAll(text, "`", "")
	return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
}

// awaitComment waits until the one sticky comment is about the head and has all parts.
func (p *pull) awaitComment(parts ...string) (body string) {
	p.t.Helper()
	parts = append(parts, fmt.Sprintf("%.8s", p.head))
	p.waitUntil(fmt.Sprintf("a comment with %q", parts), func() (any, bool) {
		sticky, replies := p.readComments()
		body = strings.Join(sticky, "\n")
		return append(sticky, replies...), len(sticky) == 1 && containsAll(body, parts)
	})
	return body
}

// expectReply checks the next reply.
func (p *pull) expectReply(parts ...string) {
	p.t.Helper()
	p.waitUntil(fmt.Sprintf("reply %d with %q", p.replies, parts), func() (any, bool) {
		sticky, replies := p.readComments()
		return append(sticky, replies...), len(replies) > p.replies
	})
	if _, replies := p.readComments(); !containsAll(replies[p.replies], parts) {
		p.t.Fatalf("got the reply %q, want %q", replies[p.replies], parts)
	}
	p.replies++
}

// readNotifications returns the closing comments of applies, and the reports of plans.
func (p *pull) readNotifications() (bodies []string) {
	for _, c := range p.Comments(p.number) {
		if c.Author == githubtest.Bot && flow.IsNotification(c.Body) {
			bodies = append(bodies, c.Body)
		}
	}
	return bodies
}

// awaitNotification waits until a notification has all parts.
func (p *pull) awaitNotification(parts ...string) {
	p.t.Helper()
	p.waitUntil(fmt.Sprintf("a notification with %q", parts), func() (any, bool) {
		return p.Comments(p.number), slices.ContainsFunc(p.readNotifications(), func(body string) bool { return containsAll(body, parts) })
	})
}

// postComment comments, and checks the reply if one is given.
func (p *pull) postComment(login, body string, reply ...string) {
	p.t.Helper()
	p.Comment(p.number, login, body)
	if len(reply) > 0 {
		p.expectReply(reply...)
	}
}

func (p *pull) awaitChecks(plan, apply forge.CheckState) {
	p.t.Helper()
	p.waitUntil(fmt.Sprint("checks ", plan, " ", apply), func() (any, bool) {
		got := []githubtest.Check{p.Check(p.head, "assize/plan"), p.Check(p.head, "assize/apply")}
		return got, got[0].State == string(plan) && got[1].State == string(apply)
	})
}

func (p *pull) listRollouts() []v1.Rollout {
	return mustCall[v1.Page[v1.Rollout]](p.world, v1.ListRollouts{Repository: p.repository, PullRequest: p.number}).Items
}

func (p *pull) latestRollout() v1.Rollout {
	return mustCall[v1.Rollout](p.world, v1.ShowRollout{Rollout: p.listRollouts()[0].ID})
}

// expectApplied checks every apply so far, in order.
func (w *world) expectApplied(want ...string) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	if !slices.Equal(w.applies, want) {
		w.t.Fatalf("applied %q, want %q", w.applies, want)
	}
}

// awaitIdle waits until no lock is held and no run is left, except the default branch's plans.
func (w *world) awaitIdle() {
	w.t.Helper()
	w.waitUntil("no locks and no runs", func() (any, bool) {
		locks, _, _, err := w.store.RolloutGauges(context.Background())
		w.must(err)
		runs := w.queryCount(`SELECT count(*) FROM runs WHERE ended_at IS NULL AND NOT (stage IN ('needs_approval', 'needs_override')
			AND rollout IN (SELECT rollout FROM rollout_subjects WHERE name = 'push'))`)
		return []any{locks, runs}, locks+runs == 0
	})
}
