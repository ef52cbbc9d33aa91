//go:build e2e && linux

package estate

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/estatetest"
)

// A platformCheckout is a clone of the platform. It collects everything that Assize gives a person to read.
type platformCheckout struct {
	platform
	root    shell
	states  [][]byte          // every state so far, for the credentials in it
	outputs map[string]string // by command or file, since the last search for credentials
}

// TestPlatform takes ordinary changes through a pull request's job and a checkout. Each must show its edit and
// apply in one go, and no output may have a present or a former credential.
func TestPlatform(t *testing.T) {
	if *record {
		return
	}
	p := startPlatform(t)
	w := &platformCheckout{platform: p, root: p.in(estatetest.Platform), outputs: map[string]string{}}
	deploy(t, p.shell, estatetest.Cluster, estatetest.Roles, estatetest.Releases)
	origin := t.TempDir()
	w.root.run(t, "git", "init", "--bare", "--initial-branch", "main", origin)
	w.root.run(t, "git", "init", "--initial-branch", "main")
	w.root.run(t, "git", "remote", "add", "origin", origin)
	w.commit(t)
	w.forbidCredentials(t)

	for _, tt := range []struct {
		recording string   // whose edits are made
		shown     []string // in the stack's review and in the comment
		deployed  string   // in the cluster afterwards
		removed   string   // from the cluster
	}{
		{recording: "releases-image", shown: []string{"1.4.0", "1.5.0"}, deployed: "shop/orders:1.5.0"},
		{recording: "releases-manifest", shown: []string{"LOG_LEVEL", "debug"}, deployed: "debug"},
		{recording: "cluster-script", shown: []string{"max_map_count=262144", "max_map_count=524288"}},
		{recording: "releases-rotate", shown: []string{"module.orders.helm_release.this"}},
		{recording: "releases-retire", shown: []string{"module.billing.helm_release.this"}, removed: "shop/billing"},
	} {
		t.Run(tt.recording, func(t *testing.T) {
			defer w.forbidCredentials(t)
			w.deliver(t, estatetest.Find(t, tt.recording), tt.shown)
			objects := w.request(t, deployments) + w.request(t, "/api/v1/namespaces/shop/configmaps")
			if !strings.Contains(objects, tt.deployed) {
				t.Errorf("the cluster lacks %s", tt.deployed)
			}
			if tt.removed != "" && strings.Contains(objects, tt.removed) {
				t.Errorf("the cluster still has %s", tt.removed)
			}
		})
	}

	t.Run("drift", func(t *testing.T) {
		defer w.forbidCredentials(t)
		w.scaleWorker(t)
		expectTexts(t, "the drift check", w.assize(t, 0, "drift"), "ignored in releases", "kubernetes_deployment_v1.worker (spec[0].replicas)")
		w.hotfixWorker(t)
		expectTexts(t, "the drift check", w.assize(t, 2, "drift"), "drift in releases", "kubernetes_deployment_v1.worker (spec)")
	})
}

func (w *platformCheckout) commit(t *testing.T) {
	w.root.run(t, "git", "add", "--all")
	w.root.run(t, "git", "-c", "user.name=author", "-c", "user.email=author@example.test", "commit", "--message", t.Name())
}

// assize runs a command that must end with an exit code, and returns its output.
func (w *platformCheckout) assize(t *testing.T, exit int, args ...string) string {
	t.Helper()
	program, err := filepath.Abs(*assize)
	check(t, err)
	r := w.root.try(t, append([]string{program}, args...)...)
	w.outputs[r.command] += r.output()
	if r.exit != exit {
		t.Fatalf("want exit %d from %s", exit, r)
	}
	return r.output()
}

// deliver commits the edits of a recording on a branch, reviews and applies them, and merges the branch.
func (w *platformCheckout) deliver(t *testing.T, r estatetest.Recording, shown []string) {
	w.root.run(t, "git", "push", "origin", "main")
	w.root.run(t, "git", "checkout", "-B", "topic")
	defer w.root.run(t, "git", "checkout", "-B", "main")
	estatetest.Apply(t, w.dir, r.Edits...)
	w.commit(t)

	out := t.TempDir()
	w.assize(t, 0, "ci", "plan", "--target", "main", "--allow-local-state", "--out", out)
	comment, err := os.ReadFile(filepath.Join(out, "comment.md"))
	check(t, err)
	w.outputs["the comment"] = string(comment)
	expectTexts(t, "the comment", string(comment), shown...)

	w.assize(t, 0, "plan", "--base", "main")
	expectTexts(t, "the review", w.assize(t, 0, "show", filepath.Base(r.Stack)), shown...)
	w.assize(t, 0, "apply")
}

// forbidCredentials searches the collected outputs. It runs after an apply, so that it knows the new credentials.
func (w *platformCheckout) forbidCredentials(t *testing.T) {
	for _, stack := range []string{estatetest.Cluster, estatetest.Roles} {
		state, err := os.ReadFile(filepath.Join(w.dir, stack, "terraform.tfstate"))
		check(t, err)
		w.states = append(w.states, state)
	}
	credentials := estatetest.ListCredentials(t, w.states...)
	for source, text := range w.outputs {
		forbidTexts(t, source, text, credentials)
	}
	clear(w.outputs)
}
