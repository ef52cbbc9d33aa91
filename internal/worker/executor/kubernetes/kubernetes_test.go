package kubernetes

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

func applySandbox() executor.Sandbox {
	return executor.Sandbox{Attempt: "att_1A", Phase: run.PhaseApply, Deadline: time.Now().Add(time.Hour)}
}

// A fakeAPI holds one sandbox, for the faults that are hard to cause on a real node.
type fakeAPI struct {
	objects  map[string]string // by resource
	refusal  int               // status of every response
	nodeDown bool              // pods are never removed
}

// RoundTrip loses the response to each creation.
func (f *fakeAPI) RoundTrip(r *http.Request) (*http.Response, error) {
	_, path, _ := strings.Cut(r.URL.Path, "/namespaces/runs/")
	resource, _, _ := strings.Cut(path, "/")
	body, _ := io.ReadAll(cmp.Or(r.Body, io.ReadCloser(http.NoBody)))
	w := httptest.NewRecorder()
	w.Header().Set("Content-Type", "application/json")
	switch stored := f.objects[resource]; {
	case f.refusal != 0:
		w.WriteHeader(f.refusal)
		fmt.Fprintf(w, `{"apiVersion":"v1","kind":"Status","status":"Failure","code":%d,"message":"not today"}`, f.refusal)
	case r.URL.Query().Has("watch"):
		<-r.Context().Done()
	case r.Method == "POST" && stored != "":
		w.WriteHeader(http.StatusConflict)
	case r.Method == "POST":
		f.objects[resource], f.objects["pods"] = string(body), `{"status":{"containerStatuses":[{"name":"runner","state":{"running":{}}}]}}`
		return nil, io.ErrUnexpectedEOF
	case resource == "pods":
		if r.Method == "DELETE" && !f.nodeDown && strings.Contains(string(body), `"gracePeriodSeconds":1`) {
			delete(f.objects, resource)
		}
		fmt.Fprintf(w, `{"items":[%s]}`, stored)
	case stored == "":
		w.WriteHeader(http.StatusNotFound)
	case r.Method == "DELETE":
		delete(f.objects, resource)
	default:
		fmt.Fprint(w, stored)
	}
	return w.Result(), nil
}

// withSandbox runs a test in virtual time, with a running apply.
func withSandbox(t *testing.T, test func(*testing.T, *Backend, *fakeAPI, executor.Sandbox)) {
	b, err := New(Options{Namespace: "runs", Image: "assize", StartTimeout: time.Minute, Kubeconfig: writeFile(t,
		"current-context: a\ncontexts: [{name: a, context: {cluster: a}}]\nclusters: [{name: a, cluster: {server: 'http://127.0.0.1:1'}}]")})
	if err != nil {
		t.Fatal(err)
	}
	f := &fakeAPI{objects: map[string]string{}}
	b.client.Client = &http.Client{Transport: f}
	synctest.Test(t, func(t *testing.T) {
		if err := b.Create(t.Context(), applySandbox(), attempt.Bootstrap{Token: "bootstrap-token"}, nil); err != nil {
			t.Fatal(err)
		}
		test(t, b, f, applySandbox())
	})
}

func TestTokenIsOnlyInTheSecret(t *testing.T) {
	withSandbox(t, func(t *testing.T, _ *Backend, f *fakeAPI, _ executor.Sandbox) {
		var secret corev1.Secret
		err := json.Unmarshal([]byte(f.objects["secrets"]), &secret)
		if err != nil || !strings.Contains(string(secret.Data[bootstrapKey]), "bootstrap-token") || strings.Contains(f.objects["jobs"], "bootstrap-token") {
			t.Errorf("%v, %v", f.objects, err)
		}
	})
}

func TestOverdueRunnerIsKilled(t *testing.T) {
	withSandbox(t, func(t *testing.T, b *Backend, f *fakeAPI, s executor.Sandbox) {
		exit, err := b.Wait(t.Context(), s)
		if late := time.Since(s.Deadline); !strings.Contains(exit.Reason, "time limit") || late.Truncate(10*time.Second) != killDelay || f.objects["pods"] != "" {
			t.Errorf("got %+v, %v, %s after the deadline", exit, err, late)
		}
	})
}

func TestDeleteNeedsProof(t *testing.T) {
	withSandbox(t, func(t *testing.T, b *Backend, f *fakeAPI, s executor.Sandbox) {
		f.nodeDown = true
		if b.Delete(t.Context(), s) == nil {
			t.Error("the pod still exists")
		}
		f.nodeDown = false
		if err := b.Delete(t.Context(), s); err != nil || len(f.objects) > 0 {
			t.Errorf("%v, %v", f.objects, err)
		}
	})
}

func TestAPIErrors(t *testing.T) {
	withSandbox(t, func(t *testing.T, b *Backend, f *fakeAPI, s executor.Sandbox) {
		for status, want := range map[int]api.Code{401: api.Unavailable, 403: api.Invalid, 404: api.Invalid, 422: api.Invalid, 503: api.Unavailable} {
			f.refusal = status
			if err := b.Create(t.Context(), s, attempt.Bootstrap{}, nil); problem.Code(err) != want || !strings.Contains(err.Error(), "not today") {
				t.Errorf("%d: got %v, want %s", status, err, want)
			}
			if _, err := b.Wait(t.Context(), s); err == nil || b.Delete(t.Context(), s) == nil {
				t.Errorf("%d: the sandbox's state must be unknown", status)
			}
		}
	})
}
