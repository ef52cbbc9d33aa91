package set_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/rules"
	"github.com/assize-iac/assize/internal/policy/set"
	"github.com/assize-iac/assize/internal/repo"
)

// An endless engine passes everything once it is released.
type endless struct{ letGo chan struct{} }

func (endless) Language() api.Language    { return api.Rules }
func (endless) Evaluator() string         { return "endless/1" }
func (endless) Check(policy.Source) error { return nil }
func (e endless) Evaluate(policy.Source, *plan.Plan) (api.Verdict, error) {
	<-e.letGo
	return api.Verdict{}, nil
}

// An interrupt does not wait for a policy, and never counts as a pass.
func TestInterruptedEvaluation(t *testing.T) {
	t.Parallel()
	engine := endless{make(chan struct{})}
	defer close(engine.letGo)
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	b := set.Set{Engines: []policy.Engine{engine}, Policies: []set.Policy{{Source: policy.Source{Path: "p.json", Language: api.Rules}}}, Now: time.Now}
	verdicts := b.EvaluatePlan(ctx, &plan.Plan{})
	if len(verdicts) != 1 || verdicts[0].Outcome != api.Errored {
		t.Errorf("got %+v", verdicts)
	}
}

// An exception that expires during planning no longer applies at evaluation.
func TestExceptionEndsBeforeEvaluation(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"p.json": `[{"id": "keep", "level": "deny", "check": "no_delete", "message": "it stays"}]`,
		"e.json": `[{"rule": "keep", "address": "*", "reason": "r", "owner": "o", "expires": "2026-03-01"}]`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	p, err := plan.Decode([]byte(`{"format_version": "1.2", "resource_changes": [{"address": "a.b", "type": "a", "name": "b", "mode": "managed",
		"provider_name": "p", "change": {"actions": ["delete"], "before": {}, "after": null}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 3, 1, 23, 59, 59, 0, time.UTC)
	b, err := repo.LoadPolicies(dir, repo.PolicyOptions{Any: []string{"p.json"}, Exceptions: []string{"e.json"}})
	b.Now, b.Engines = func() time.Time { return now }, []policy.Engine{rules.Engine{}}
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []api.Outcome{api.Passed, api.Failed} {
		if v := b.EvaluatePlan(t.Context(), p)[0]; v.Outcome != want {
			t.Errorf("at %s: %+v", now, v)
		}
		now = now.Add(time.Second)
	}
}
