//go:build integration

package job

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/fstest"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/gate"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner/terragrunt/unitrun"
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/support/confine"
	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/support/tooltest"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/providerhost/providerhosttest"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/attempt/archive"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

func TestMain(m *testing.M) {
	if code, ok := sandbox.Main(os.Args[1:]); ok {
		os.Exit(code)
	}
	if unitrun.IsShim(os.Args) {
		os.Exit(unitrun.RunShim(os.Args))
	}
	if len(os.Args) > 1 && os.Args[1] == confine.Argument {
		os.Exit(confine.Child(map[string]confine.Work{spec.Work: spec.Evaluate}))
	}
	if len(os.Args) > 1 && os.Args[1] == attempt.Argument {
		os.Exit(Main())
	}
	providerhosttest.ServeIfRequested()
	if providerhost.IsRequested() {
		os.Exit(providerhost.Main())
	}
	bin, _ := tooltest.Dir()
	os.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	m.Run()
}

var toolDigests tofu.Digests

// A fakeServer drives real runners and tools in real sandboxes, and injects faults.
type fakeServer struct {
	attempt.Manifest
	t         *testing.T
	boot      attempt.Bootstrap
	sandboxes *sandbox.Local
	job       *Host // executes the phases instead of a sandbox
	applyOnly []attempt.Variable

	mu       sync.Mutex
	stored   map[string][]byte // files, providers, and states by stack
	schemas  map[string][]byte // by provider digest
	chunks   []string
	result   attempt.Result
	grants   int
	cancelOn string                  // log text
	fault    func(*http.Request) int // a status to respond with, or 0
}

func newServer(t *testing.T, tool string, files map[string]string) *fakeServer {
	path, err := exec.LookPath(tool)
	testkit.Must(t, err)
	digest, err := tofu.Tool{Path: path, Digests: &toolDigests}.Digest()
	testkit.Must(t, err)
	version, err := tofu.NewSession(tofu.Config{Tool: tofu.Tool{Name: tool, Path: path, Digests: &toolDigests}, Console: tofu.Console{Err: io.Discard}}).Version(t.Context())
	testkit.Must(t, err)
	s := &fakeServer{t: t, schemas: map[string][]byte{}, stored: map[string][]byte{"configuration": packFiles(t, files)}, Manifest: attempt.Manifest{
		Run: "run_1", Organisation: "acme", Stack: "app", Tool: api.Tool{Name: tool, Version: version, Digest: digest}}}
	mux := http.NewServeMux()
	s.serveRunner(mux)
	s.serveTool(mux)
	mux.HandleFunc(attempt.CredentialsRoute, s.issueCredentials)
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.fault != nil {
			if status := s.fault(r); status != 0 {
				w.WriteHeader(status)
				return
			}
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("TFP-API-Version", "2.6")
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s.boot = attempt.Bootstrap{Server: server.URL, Token: "bootstrap-token", Tool: path, ProviderCache: t.TempDir(),
		CA: string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))}
	s.boot.ToolStamp = tofu.Tool{Path: path, Digests: &toolDigests}.Stamp()
	testkit.Must(t, os.Chmod(s.boot.ProviderCache, 0o755))
	s.sandboxes = sandbox.New(sandbox.Options{Dir: t.TempDir(), ServerHost: server.Listener.Addr().String()})
	return s
}

func packFiles(t *testing.T, files map[string]string) []byte {
	tree := fstest.MapFS{}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text), Mode: 0o755}
	}
	var packed bytes.Buffer
	testkit.Must(t, archive.Pack(&packed, tree, slices.Sorted(maps.Keys(files))))
	return packed.Bytes()
}

func (s *fakeServer) handlePut(_ http.ResponseWriter, r *http.Request) {
	s.stored[filepath.Base(r.URL.Path)], _ = io.ReadAll(r.Body)
}

func (s *fakeServer) handleGet(w http.ResponseWriter, r *http.Request) {
	if data, ok := s.stored[filepath.Base(r.URL.Path)]; !ok {
		w.WriteHeader(http.StatusNotFound)
	} else if r.Method == http.MethodGet {
		w.Write(data)
	}
}

func (s *fakeServer) serveRunner(mux *http.ServeMux) {
	for route, handler := range map[string]http.HandlerFunc{
		attempt.DownloadRoute: s.handleGet, attempt.ProviderDownloadRoute: s.handleGet, attempt.ProviderUseRoute: s.handleGet,
		attempt.UploadRoute: s.handlePut, attempt.ProviderUploadRoute: s.handlePut,
		attempt.SchemaUploadRoute: func(_ http.ResponseWriter, r *http.Request) { s.schemas[r.PathValue("digest")], _ = io.ReadAll(r.Body) },
		attempt.SchemaDownloadRoute: func(w http.ResponseWriter, r *http.Request) {
			if s.schemas[r.PathValue("digest")] == nil {
				w.WriteHeader(http.StatusNotFound)
			}
			w.Write(s.schemas[r.PathValue("digest")])
		},
		attempt.ResultRoute: func(_ http.ResponseWriter, r *http.Request) { json.NewDecoder(r.Body).Decode(&s.result) },
		attempt.SessionRoute: func(w http.ResponseWriter, _ *http.Request) {
			m := s.Manifest
			m.GrantHasVariables = m.Phase == run.PhaseApply && len(s.applyOnly) > 0
			if m.Phase == run.PhasePolicy {
				m.Inputs = attempt.Inputs{}
			}
			json.NewEncoder(w).Encode(m)
		},
		attempt.HeartbeatRoute: func(w http.ResponseWriter, _ *http.Request) {
			json.NewEncoder(w).Encode(attempt.Heartbeat{Cancel: s.cancelOn != "" && strings.Contains(strings.Join(s.chunks, ""), s.cancelOn)})
		},
		attempt.LogRoute: func(_ http.ResponseWriter, r *http.Request) {
			if r.PathValue("sequence") != strconv.Itoa(len(s.chunks)) {
				s.t.Errorf("got chunk %s after %d chunks", r.PathValue("sequence"), len(s.chunks))
			}
			chunk, _ := io.ReadAll(r.Body)
			s.chunks = append(s.chunks, string(chunk))
		},
		attempt.GrantRoute: func(w http.ResponseWriter, _ *http.Request) {
			s.grants++
			other := s.Files[run.FilePlanJSON]
			b := api.Binding{Plan: s.Files[run.FilePlan], Document: other, Configuration: s.Files[run.FileConfiguration], LockFile: s.Files[run.FileDependencies],
				Variables: other, Settings: other, Backend: other, Mode: "plan", Workspace: "default", Tool: s.Tool, Provenance: s.Request.Provenance(".", api.InputSubject{})}
			warrant, err := gate.Issue("run_"+strings.Repeat("0", 32), b, ".", nil, api.Summary{}, time.Now())
			if err != nil {
				s.t.Error(err)
			}
			json.NewEncoder(w).Encode(attempt.Grant{Facts: gate.Facts{Warrant: warrant, Now: b, StackDir: "."}, Variables: s.applyOnly})
		},
	} {
		mux.Handle(route, handler)
	}
}

// serveTool serves state and one private module. It has no route for locks.
func (s *fakeServer) serveTool(mux *http.ServeMux) {
	const state = `{"data":{"type":"state-versions","id":"NAME","attributes":{"hosted-state-download-url":"URL/blob/NAME",
		"hosted-state-upload-url":"URL/blob/NAME","hosted-json-state-upload-url":"URL/blob/json"}}}`
	mux.HandleFunc("POST /state/", s.handlePut)
	mux.HandleFunc("GET /state/", func(w http.ResponseWriter, r *http.Request) { w.Write(s.stored[filepath.Base(r.URL.Path)]) })
	mux.HandleFunc("GET /blob/", s.handleGet)
	mux.HandleFunc("PUT /blob/", s.handlePut)
	for route, body := range map[string]string{
		"/.well-known/terraform.json":                     `{"tfe.v2":"/api/v2/","state.v2":"/api/v2/","modules.v1":"/modules/"}`,
		"/api/v2/ping":                                    ``,
		"/api/v2/organizations/acme/entitlement-set":      `{"data":{"type":"entitlement-sets","id":"acme","attributes":{"operations":true}}}`,
		"/api/v2/organizations/acme/workspaces/{name}":    `{"data":{"type":"workspaces","id":"NAME","attributes":{"name":"NAME","execution-mode":"remote","terraform-version":"~> 0.15"}}}`,
		"/api/v2/workspaces/{name}/current-state-version": state,
		"/api/v2/workspaces/{name}/state-versions":        state,
		"/api/v2/state-versions/{name}":                   state,
		"/modules/acme/net/any/versions":                  `{"modules":[{"versions":[{"version":"1.0.0"}]}]}`,
		"/modules/acme/net/any/1.0.0/download":            ``,
	} {
		mux.HandleFunc(route, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("X-Terraform-Get", "/blob/module.tar.gz")
			switch name := r.PathValue("name"); {
			case r.Header.Get("Authorization") == "":
				w.WriteHeader(http.StatusUnauthorized)
			case strings.HasSuffix(route, "current-state-version") && s.stored[name] == nil:
				w.WriteHeader(http.StatusNotFound)
			case body == "":
				w.WriteHeader(http.StatusNoContent)
			default:
				strings.NewReplacer("NAME", name, "URL", s.boot.Server).WriteString(w, body)
			}
		})
	}
}

// expectPhase executes a phase, and returns its log and error, which must contain the texts.
func (s *fakeServer) expectPhase(phase run.Phase, outcome run.Outcome, texts ...string) string {
	s.t.Helper()
	s.mu.Lock()
	s.Phase, s.Deadline, s.chunks, s.result, s.Files = phase, time.Now().Add(5*time.Minute), nil, attempt.Result{}, map[run.File]string{}
	for name, data := range s.stored {
		s.Files[run.File(name)] = fmt.Sprintf("sha256:%x", sha256.Sum256(data))
	}
	s.mu.Unlock()
	status := s.executePhase()
	s.mu.Lock()
	defer s.mu.Unlock()
	output := ansi.Strip(strings.Join(s.chunks, "")) + s.result.Error
	if s.result.Outcome != outcome {
		s.t.Fatalf("%s: outcome %q, want %s; %+v\n%s", phase, s.result.Outcome, outcome, status, output)
	}
	assertContains(s.t, output, texts...)
	return output
}

func (s *fakeServer) executePhase() (status any) {
	if s.job != nil {
		testkit.Must(s.t, os.RemoveAll(s.job.Dir))
		testkit.Must(s.t, os.Mkdir(s.job.Dir, 0o700))
		_, err := s.job.Execute(s.boot)
		return err
	}
	stdin, err := json.Marshal(s.boot)
	testkit.Must(s.t, err)
	ctx := context.Background()
	mounts := []string{s.boot.Tool, cmp.Or(s.boot.ProviderCache, s.boot.Tool), cmp.Or(s.boot.Terragrunt, s.boot.Tool)}
	if s.Phase == run.PhasePlan && filepath.IsAbs(s.boot.ProviderMirror) {
		mounts = append(mounts, s.boot.ProviderMirror)
	}
	testkit.Must(s.t, s.sandboxes.Create(ctx, sandbox.Spec{Name: "run", Args: []string{attempt.Argument}, Stdin: stdin, ReadOnly: mounts, Timeout: 5 * time.Minute}))
	status, err = s.sandboxes.Wait(ctx, "run")
	testkit.Must(s.t, cmp.Or(err, s.sandboxes.Delete(ctx, "run")))
	return status
}

// runPlanPhases executes the phases before the apply.
func (s *fakeServer) runPlanPhases(texts ...string) string {
	s.t.Helper()
	output := s.expectPhase(run.PhasePlan, run.OutcomeSucceeded, texts...)
	if flags := s.result.Flags; flags != nil {
		output += "Options: " + strings.Join(flags.Options, " ")
	}
	if log := s.expectPhase(run.PhasePolicy, run.OutcomeSucceeded); log != "" {
		s.t.Errorf("the policy phase printed %q", log)
	}
	return output
}
