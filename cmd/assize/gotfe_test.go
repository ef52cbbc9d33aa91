//go:build integration

package main

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/tooltest"
)

// runGoTFE runs the go-tfe tests that need remote runs: a third that SEED selects, or all with
// CONFORMANCE=all. Package tfc runs the others.
func runGoTFE(group concurrentT, s *site) {
	lists, dir := filepath.Join("..", "..", "internal", "server", "tfc", "testdata", "gotfe"), group.TempDir()
	names, errNames := os.ReadFile(filepath.Join(lists, "runs.txt"))
	skipped, errSkipped := os.ReadFile(filepath.Join(lists, "skipped.txt"))
	program, err := tooltest.Join("go-tfe", "go-tfe.test")
	// The suite's own configuration would download the null provider.
	fixture := filepath.Join(dir, "test-fixtures", "config-version")
	if err := errors.Join(errNames, errSkipped, err, os.MkdirAll(fixture, 0o755),
		os.WriteFile(filepath.Join(fixture, "main.tf"), []byte(`resource "terraform_data" "a" {}`), 0o644)); err != nil {
		group.Fatal(err)
	}
	front := httptest.NewServer(withSubscriptions(s))
	group.Cleanup(front.Close)
	seed := envNumber(group.T, "SEED", 1)
	for i, name := range strings.Fields(string(names)) {
		if os.Getenv("CONFORMANCE") != "all" && (i+seed)%3 != 0 {
			continue
		}
		group.start(name, func(t *testing.T) {
			cmd := exec.CommandContext(t.Context(), program, "-test.run", "^"+name+"$", "-test.v", "-test.timeout", clientTimeout.String())
			cmd.Dir = dir
			cmd.Env = []string{"HOME=" + dir, "TMPDIR=" + dir, "SSL_CERT_FILE=" + s.ca, "TFE_ADDRESS=" + front.URL,
				"TFE_TOKEN=" + s.token, "TFE_ADMIN_PROVISION_LICENSES_TOKEN=" + s.token}
			if name != "TestRunsCreate_RunDependent" { // its beta options are rejected (docs/reference/conformance.md#method)
				cmd.Env = append(cmd.Env, "ENABLE_BETA=1")
			}
			output, err := cmd.CombinedOutput()
			if err != nil || !strings.Contains(string(output), "\n--- PASS: "+name+" (") {
				t.Fatalf("%v\n%s", err, output)
			}
			for _, m := range regexp.MustCompile(`--- SKIP: (\S+)`).FindAllStringSubmatch(string(output), -1) {
				if !slices.Contains(strings.Fields(string(skipped)), m[1]) {
					t.Errorf("not in skipped.txt: %s", m[1])
				}
			}
		})
	}
}

// withSubscriptions proxies s, and answers the suite's two requests for a paid plan.
func withSubscriptions(s *site) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /api/v2/admin/feature-sets", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"data":[{"id":"fs-all","type":"feature-sets"}]}`))
	})
	mux.HandleFunc("POST /api/v2/admin/organizations/{organisation}/subscription", func(http.ResponseWriter, *http.Request) {})
	mux.Handle("/", &httputil.ReverseProxy{Transport: s.http.Transport,
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "https", Host: s.host}) }})
	return mux
}
