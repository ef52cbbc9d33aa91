package daytona_test

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
	"github.com/assize-iac/assize/internal/worker/executor/daytona"
	fake "github.com/assize-iac/assize/internal/worker/executor/daytona/daytonatest"
)

const token = "bootstrap-secret"

// Sandboxes download this binary. As a runner, it exits with 7 if it gets the token, and otherwise hangs.
func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == attempt.Argument {
		var boot attempt.Bootstrap
		if text, _ := os.ReadFile(os.Args[2]); json.Unmarshal(text, &boot) != nil || boot.Token != token {
			time.Sleep(time.Hour)
		}
		os.Exit(7)
	}
	m.Run()
}

type fixture struct {
	*testing.T
	*fake.Server
	backend *daytona.Backend
	sandbox executor.Sandbox
	boot    attempt.Bootstrap
	served  string // file
}

func newFixture(t *testing.T, region string) *fixture {
	t.Parallel()
	f, mux := &fixture{T: t, Server: fake.Start(t), served: "/proc/self/exe"}, http.NewServeMux()
	mux.HandleFunc(executable.Route, func(w http.ResponseWriter, r *http.Request) { http.ServeFile(w, r, f.served) })
	server := httptest.NewTLSServer(mux)
	t.Cleanup(server.Close)
	f.boot = attempt.Bootstrap{Server: server.URL, Token: token, CA: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))}
	f.sandbox = executor.Sandbox{Attempt: "att_1", Run: "run_1", Organisation: "org_1", Phase: "apply", Deadline: time.Now().Add(time.Hour)}
	var err error
	f.backend, err = daytona.New(daytona.Options{URL: f.URL + "/", Key: f.Key + "\n", Region: region})
	f.must(err)
	return f
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) expectError(err error, code api.Code, want string) {
	f.Helper()
	if problem.Code(err) != code || !strings.Contains(fmt.Sprint(err), want) {
		f.Fatalf("got %v (%s), want %q (%s)", err, problem.Code(err), want, code)
	}
}

func (f *fixture) createViaBackend() error {
	return f.backend.Create(f.Context(), f.sandbox, f.boot, func(id string) error { f.sandbox.ID = id; return nil })
}

// provisionUnrecorded creates a sandbox as a server does that dies before it records the ID.
func (f *fixture) provisionUnrecorded() {
	f.expectError(f.backend.Create(f.Context(), f.sandbox, f.boot, func(string) error { return errors.New("crash") }), api.Internal, "crash")
}

func (f *fixture) expectExit(want string) {
	f.Helper()
	if exit, err := f.backend.Wait(f.Context(), f.sandbox); err != nil || !strings.Contains(exit.Reason, want) {
		f.Fatalf("got %+v, %v; want %q", exit, err, want)
	}
}

func (f *fixture) expectDeleted() {
	f.Helper()
	f.must(f.backend.Delete(f.Context(), f.sandbox))
	if f.Count() != 0 {
		f.Fatal("Delete returned while the sandbox exists")
	}
}

func (f *fixture) expectSuccesses(operation string, want int) {
	f.Helper()
	if got := slices.DeleteFunc(f.Traffic(), func(e fake.Exchange) bool { return e.Operation != operation || e.Status >= 300 }); len(got) != want {
		f.Errorf("%s succeeded %d times, want %d", operation, len(got), want)
	}
}

func repeatFault(fault fake.Fault) []fake.Fault { return slices.Repeat([]fake.Fault{fault}, 100) }

func (f *fixture) runLifecycle() {
	f.must(f.createViaBackend())
	f.must(f.createViaBackend())
	f.expectExit("code 7")
	f.expectDeleted()
	f.expectDeleted()
	for _, operation := range []string{"createSandbox", "createSession", "sessionExecuteCommand", "stopSandbox", "deleteSandbox"} {
		f.expectSuccesses(operation, 1)
	}
}

func TestLifecycleRecordsNoSecret(t *testing.T) {
	f := newFixture(t, "eu")
	f.runLifecycle()
	for _, e := range f.Traffic() {
		if text := fmt.Sprint(e); strings.Contains(text, f.Key) || strings.Contains(text, token) && e.Operation != "uploadFile" {
			t.Errorf("secret in %s", text)
		}
	}
	const want = `{"autoDeleteInterval":-1,"autoStopInterval":70,"labels":{"assize-attempt":"att_1","assize-organisation":"org_1","assize-phase":"apply","assize-run":"run_1"},` +
		`"name":"assize-att-1","public":false,"snapshot":"daytona-medium","target":"eu"}`
	if got := f.Traffic()[0].Request; got != want {
		t.Errorf("created %s", got)
	}
}

func TestUnrecordedSandbox(t *testing.T) {
	for name, next := range map[string]func(*fixture){
		"adopted": (*fixture).runLifecycle,
		"deleted": (*fixture).expectDeleted,
		"watched": func(f *fixture) { f.expectExit("has no runner") },
		"run deleted": func(f *fixture) {
			f.sandbox.Run = ""
			f.expectDeleted()
		},
		"renamed by a deletion": func(f *fixture) {
			f.Each(func(b *fake.Sandbox) { b.Name, b.State, b.DesiredState = "DESTROYED_x", "destroying", "destroyed" })
			f.expectDeleted()
		},
		"broken": func(f *fixture) {
			f.Each(func(b *fake.Sandbox) { b.State = "error" })
			f.expectError(f.createViaBackend(), api.Unavailable, `state "error"`)
			f.expectDeleted()
		},
		"toolbox URL with credentials": func(f *fixture) {
			f.Each(func(b *fake.Sandbox) { b.ToolboxURL = strings.Replace(b.ToolboxURL, "//", "//user@", 1) })
			f.expectError(f.createViaBackend(), api.Refused, "invalid toolbox URL")
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, "us")
			f.provisionUnrecorded()
			f.expectSuccesses("executeCommand", 0)
			next(f)
		})
	}
}

func TestFailedStartGetsNoToken(t *testing.T) {
	for _, c := range []struct {
		want, region string
		setup        func(*fixture)
	}{
		{"Region not found", "mars", func(*fixture) {}},
		{`"eu" instead of "Europe"`, "Europe", func(*fixture) {}},
		{"wrong SHA-256", "us", func(f *fixture) { f.served = "/bin/sh" }},
		{"404", "us", func(f *fixture) { f.served = "missing" }},
		{"curl: (", "us", func(f *fixture) { f.boot.CA = "" }},
		{"cannot install", "us", func(f *fixture) { f.Inject("executeCommand", fake.Respond(200, `{"result":"no exit code"}`)) }},
		{"quota of (API key)", "us", func(f *fixture) { f.Inject("createSandbox", fake.Respond(403, `{"message":"quota of `+f.Key+`"}`)) }},
	} {
		t.Run(c.want, func(t *testing.T) {
			f := newFixture(t, c.region)
			c.setup(f)
			f.expectError(f.createViaBackend(), api.Refused, c.want)
			f.Each(func(b *fake.Sandbox) {
				if files, _ := filepath.Glob(b.Home + "/*/*"); len(files) > 1 || f.sandbox.ID != b.ID {
					t.Errorf("recorded %q and left %q", f.sandbox.ID, files)
				}
			})
			f.expectDeleted()
			if strings.Contains(fmt.Sprint(f.Traffic()), token) {
				t.Error("the token was sent")
			}
		})
	}
}

func TestOtherSandboxIsNotTouched(t *testing.T) {
	for name, change := range map[string]func(*fake.Sandbox){
		"id":     func(b *fake.Sandbox) { b.ID = "copy" },
		"name":   func(b *fake.Sandbox) { b.Name = "other" },
		"region": func(b *fake.Sandbox) { b.Target = "eu" },
		"label":  func(b *fake.Sandbox) { delete(b.Labels, "assize-run") },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, "us")
			f.provisionUnrecorded()
			f.Each(func(b *fake.Sandbox) { f.sandbox.ID = b.ID; change(b) })
			_, errWait := f.backend.Wait(t.Context(), f.sandbox)
			for _, err := range []error{errWait, f.createViaBackend(), f.backend.Delete(t.Context(), f.sandbox)} {
				f.expectError(err, api.Conflict, "do not match")
			}
			if slices.ContainsFunc(f.Traffic()[1:], func(e fake.Exchange) bool { return e.Method != "GET" }) {
				t.Errorf("changed it: %v", f.Traffic())
			}
		})
	}
}

func TestDeletionNeedsProof(t *testing.T) {
	missing := fake.Respond(404, `{"message":"Cannot GET"}`)
	for name, faults := range map[string]map[string]fake.Fault{
		"accepted without effect": {"deleteSandbox": fake.Respond(200, "{}")},
		"forbidden":               {"deleteSandbox": fake.Respond(403, `{"message":"no"}`)},
		"proxy error page":        {"getSandbox": fake.Respond(404, "<html>")},
		"empty document":          {"getSandbox": fake.Respond(200, "{}")},
		"still listed":            {"getSandbox": missing},
		"wrong URL":               {"getSandbox": missing, "listSandboxes": missing},
		"no list":                 {"getSandbox": missing, "listSandboxes": fake.Respond(200, "{}")},
		"partial list":            {"getSandbox": missing, "listSandboxes": fake.Respond(200, `{"items":[],"nextCursor":"2"}`)},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, "us")
			f.provisionUnrecorded()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			for operation, fault := range faults {
				f.Inject(operation, append([]fake.Fault{fault}, repeatFault(func(w http.ResponseWriter, apply func()) { cancel(); fault(w, apply) })...)...)
			}
			if f.backend.Delete(ctx, f.sandbox) == nil {
				t.Fatal("Delete succeeded")
			}
			for operation := range faults {
				f.Inject(operation)
			}
			f.expectDeleted()
		})
	}
}

func TestWaitStopsAndKeepsTheSandbox(t *testing.T) {
	for want, end := range map[string]func(*fixture){
		"was killed":      func(f *fixture) { f.Each((*fake.Sandbox).Kill) },
		"time limit":      func(f *fixture) { f.sandbox.Deadline = time.Now().Add(-time.Hour) },
		`state "stopped"`: func(f *fixture) { f.Each(func(b *fake.Sandbox) { b.State, b.DesiredState = "stopping", "stopped" }) },
	} {
		t.Run(want, func(t *testing.T) {
			f := newFixture(t, "us")
			f.boot.Token = "hang"
			f.must(f.createViaBackend())
			end(f)
			f.expectExit(want)
			f.expectExit(`state "stopped"`)
			for run, want := range map[string]bool{"run_1": true, "run_2": false} {
				if got, err := f.backend.HasSandbox(t.Context(), run); got != want || err != nil {
					t.Errorf("HasSandbox(%s) = %t, %v", run, got, err)
				}
			}
		})
	}
}

func TestInvalidSettings(t *testing.T) {
	for want, o := range map[string]daytona.Options{
		"--daytona-url":      {URL: "http://daytona.test", Key: "k", Region: "us"},
		"--daytona-region":   {Key: "k"},
		"--daytona-snapshot": {Key: "k", Region: "us", Snapshot: "a b"},
		daytona.KeyVariable:  {Region: "us"},
	} {
		if _, err := daytona.New(o); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want an error about %s", err, want)
		}
	}
	if daytona.CheckPlatform("linux", "amd64") != nil || daytona.CheckPlatform("linux", "arm64") == nil || daytona.CheckPlatform("darwin", "amd64") == nil {
		t.Error("exactly linux/amd64 must be accepted")
	}
}

func TestCanceledCreateRecordsItsSandbox(t *testing.T) {
	f := newFixture(t, "us")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := f.backend.Create(ctx, f.sandbox, f.boot, func(id string) error { f.sandbox.ID = id; return nil }); err == nil || f.sandbox.ID == "" {
		t.Fatalf("got %v and the ID %q", err, f.sandbox.ID)
	}
	f.expectDeleted()
}
