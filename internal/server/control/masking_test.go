package control

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret/secrettest"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// TestMasking covers what a server derives from a run's plan and report.
func TestMasking(t *testing.T) {
	t.Parallel()
	inputs := attempt.Inputs{Variables: []attempt.Variable{
		{Key: "a", Value: secrettest.Server.Value(), Sensitive: true},
		{Key: "b", Value: `{ user = "postgres", port = 5432 }`, HCL: true, Sensitive: true},
	}}
	for _, source := range []secrettest.Source{secrettest.Server, secrettest.Declared, secrettest.Marked, secrettest.Upstream, secrettest.Stored} {
		stored, err := plan.Decode([]byte(secrettest.Plan(source.Copies()...)))
		if err != nil {
			t.Fatal(err)
		}
		stored = stored.WithVariables(inputs.SensitiveNames(), inputs.CollectSecrets())
		p := stored.WithSecrets(inputs.Secrets())

		var document map[string]any
		if err := json.Unmarshal(p.Raw, &document); err != nil {
			t.Fatal(err)
		}
		report := diagnostic.Report{Diagnostics: []api.Diagnostic{{Detail: source.Text()}}}
		for name, output := range map[string]any{
			"the comment's diff": ForgePlan{Plan: p}.Items(nil),
			"the page's diff":    review.Items(p, nil, reviewOptions(&postgres.Run{}, p)),
			"the client's plan":  newClientScrubber(inputs.Secrets(), stored).maskedChanges(document),
			"the index":          inventory.Apply{Succeeded: true}.Changes(p, inventory.Filter{}.With(p.Secrets())),
			"the report":         report.Redact(credentialsOf(inputs.Secrets()).ForLog().Text).Redact(stored.Redact),
		} {
			source.Check(t, name, fmt.Sprint(output))
		}
	}
}
