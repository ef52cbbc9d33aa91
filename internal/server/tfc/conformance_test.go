//go:build integration

package tfc

import (
	"bytes"
	"cmp"
	"context"
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/support/testkit"
	"github.com/assize-iac/assize/internal/support/tooltest"
)

// TestConformance runs the tests of go-tfe, Terraform Cloud's client library, against our server, with
// one subtest per name in the two tiers. It skips those in failing.txt, unless -run names one, as in
// TestConformance/TestSSHKeys. `make conformance` runs them too and requires them to fail, so that the
// lists stay true. -update rewrites the lists.
func TestConformance(t *testing.T) {
	t.Parallel()
	s := readSuite(t)
	c := newClient(t)
	all := os.Getenv("CONFORMANCE") == "all"
	named := strings.Contains(flag.Lookup("test.run").Value.String(), "TestConformance/")
	seen := seen{outcomes: map[string]outcome{}}
	if all && !named && testkit.IsUpdating() {
		t.Cleanup(func() { seen.rewriteLists(t, s) })
	}
	for _, name := range s.names() {
		reason := s.failing[name]
		if reason != "" && !all && !named || slices.Contains(s.runs, name) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := c.run(t, name)
			seen.noteOutcome(name, got)
			switch {
			case all && !named && testkit.IsUpdating():
			case got.passed && reason != "":
				t.Errorf("it passes; take it off the list that says: %s", reason)
			case got.passed && !slices.Equal(got.skipped, s.skipped[name]):
				t.Errorf("it left out %q, and skipped.txt says %q", got.skipped, s.skipped[name])
			case !got.passed && (reason == "" || named):
				t.Errorf("%s\n%s", reason, got.output)
			}
		})
	}
}

// A seen collects test outcomes.
type seen struct {
	mu       sync.Mutex
	outcomes map[string]outcome
}

func (s *seen) noteOutcome(name string, o outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.outcomes[name] = o
}

// rewriteLists updates the lists from the outcomes. The reason for a new failure must be filled in by
// hand.
func (s *seen) rewriteLists(t *testing.T, was suite) {
	var failing, skipped strings.Builder
	for _, name := range was.names() {
		o := s.outcomes[name]
		if slices.Contains(was.runs, name) {
			o = outcome{passed: true, skipped: was.skipped[name]}
		}
		switch {
		case o.passed:
			for _, sub := range o.skipped {
				fmt.Fprintf(&skipped, "%s/%s\n", name, sub)
			}
		default:
			fmt.Fprintf(&failing, "%s: %s\n", name, cmp.Or(was.failing[name], "nobody knows yet"))
		}
	}
	for file, text := range map[string]string{"failing.txt": failing.String(), "skipped.txt": skipped.String()} {
		if err := os.WriteFile(filepath.Join("testdata", "gotfe", file), []byte(text), 0o644); err != nil {
			t.Error(err)
		}
	}
	writePage(t)
}

// A client is go-tfe's test binary and our server.
type client struct {
	server
	url string
	dir string // where the program runs: it reads and writes fixtures there
	bin string
}

func newClient(t *testing.T) client {
	t.Helper()
	bin, err := tooltest.Join("go-tfe")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "test-fixtures"), os.DirFS(filepath.Join(bin, "test-fixtures"))); err != nil {
		t.Fatalf("the go-tfe tests are missing; run `tools/build go-tfe` (%v)", err)
	}
	s := startServer(t)
	front := httptest.NewServer(withSubscription(s.Config.Handler))
	t.Cleanup(front.Close)
	return client{server: s, url: front.URL, dir: dir, bin: filepath.Join(bin, "go-tfe.test")}
}

// withSubscription wraps next, and accepts the suite's admin requests for a paid plan. Assize has no
// plans.
func withSubscription(next http.Handler) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v2/admin/feature-sets", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", mediaType)
		_, _ = w.Write([]byte(`{"data":[{"id":"fs-all","type":"feature-sets","attributes":{"name":"all"}}]}`))
	})
	mux.HandleFunc("POST /api/v2/admin/organizations/{organisation}/subscription", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("/", next)
	return mux
}

// An outcome is how a test of the suite ended.
type outcome struct {
	passed  bool     // it ran, and passed
	skipped []string // the subtests that it left out
	output  string
}

// testTimeout limits one test, because the library keeps retrying unexpected responses.
const testTimeout = 3 * time.Minute

// run runs one test, as a user of its own.
func (c client) run(t *testing.T, name string) outcome {
	t.Helper()
	token := c.userToken(t, strings.ToLower(name))
	ctx, cancel := context.WithTimeout(t.Context(), 2*testTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, c.bin, "-test.run", "^"+name+"$", "-test.v", "-test.timeout", testTimeout.String())
	home := t.TempDir()
	cmd.Dir = c.dir
	cmd.Env = []string{
		"HOME=" + home, "TMPDIR=" + home, "PATH=" + os.Getenv("PATH"),
		"TFE_ADDRESS=" + c.url, "TFE_TOKEN=" + token, "TFE_ADMIN_PROVISION_LICENSES_TOKEN=" + token,
		"ENABLE_BETA=1", "OAUTH_CLIENT_GITHUB_TOKEN=none", "TFC_RUN_TASK_URL=" + c.url + "/api/v2/ping",
	}
	output, err := cmd.CombinedOutput()
	got := outcome{output: string(output)}
	got.passed = err == nil && bytes.Contains(output, []byte("\n--- PASS: "+name+" ("))
	for _, m := range skippedLine.FindAllStringSubmatch(got.output, -1) {
		got.skipped = append(got.skipped, m[1])
	}
	return got
}

var skippedLine = regexp.MustCompile(`(?m)^ +--- SKIP: [^/]+/(.*) \(`)
