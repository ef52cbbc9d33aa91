package control

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/redact/hclmask"
)

// PlanJSON returns a run's plan as show -json prints it, without the values of the
// server's sensitive variables. It keeps the other values that the plan marks as sensitive.
func (c *Control) PlanJSON(ctx context.Context, who identity.Principal, id string) ([]byte, error) {
	r, err := c.readRun(ctx, who, id, identity.StackAdmin)
	if err != nil {
		return nil, err
	}
	release, err := c.Heavy(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	var document map[string]any
	if err := c.decodeRunFile(ctx, r, run.FilePlanJSON, &document); err != nil {
		return nil, err
	}
	inputs, err := c.runInputs(ctx, r)
	if err != nil {
		return nil, err
	}
	var plans []*plan.Plan
	if len(inputs.Secrets().Texts()) > 0 {
		// The plan tells which texts are public because the configuration has them in clear. If the plan cannot be
		// read, every occurrence of a secret is masked.
		if p, _, err := c.runPlan(ctx, r); err == nil {
			plans = append(plans, p)
		}
	}
	variables, _ := document["variables"].(map[string]any)
	for _, v := range inputs.Variables {
		if name := strings.TrimPrefix(v.Key, "TF_VAR_"); v.Sensitive && variables[name] != nil {
			variables[name] = map[string]any{"value": sensitiveText}
		}
	}
	return json.Marshal(planScrubber(plan.Scrubber(inputs.Secrets(), plans...)).scrubDocument(document))
}

// RedactedPlanJSON returns what tofu and terraform need to display a plan, without any
// sensitive value. It needs state:read because it includes unchanged resources.
func (c *Control) RedactedPlanJSON(ctx context.Context, who identity.Principal, id string) ([]byte, error) {
	// Permission to read runs is checked too, because a run's token may read state but not plans.
	if _, err := c.Run(ctx, who, id); err != nil {
		return nil, err
	}
	r, err := c.readRun(ctx, who, id, identity.StateRead)
	if err != nil {
		return nil, err
	}
	release, err := c.Heavy(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	p, secrets, err := c.runPlan(ctx, r)
	if err != nil {
		return nil, err
	}
	var document map[string]any
	schemas := map[string]any{"format_version": "1.0", "provider_schemas": map[string]any{}}
	if r.Files[run.FileSchemas] != "" {
		err = c.decodeRunFile(ctx, r, run.FileSchemas, &schemas)
	}
	if err != nil {
		return nil, err
	}
	if err := c.decodeRunFile(ctx, r, run.FilePlanJSON, &document); err != nil {
		return nil, err
	}
	out := newClientScrubber(secrets, p).maskedChanges(document)
	out["provider_format_version"], out["provider_schemas"] = schemas["format_version"], schemas["provider_schemas"]
	return json.Marshal(out)
}

const sensitiveText = "(sensitive)"

// A planScrubber removes secrets from a string. Its methods apply it to decoded plan JSON.
type planScrubber func(string) string

// newClientScrubber removes a run's sensitive variables, and the copies of its plan's secrets.
func newClientScrubber(secrets secret.Catalog, p *plan.Plan) planScrubber {
	variables := plan.Scrubber(secrets, p)
	marked := review.WithFormerSecrets(p).Secrets().Distinctive().ForMessage()
	return func(text string) string { return marked(variables(text)) }
}

var (
	// The values of these keys of the plan JSON are never masked: clients fail if they change, and they cannot contain
	// the value of a variable.
	planKeywords = []string{"format_version", "terraform_version", "mode", "type", "name", "provider_name", "actions", "action_reason",
		"schema_version", "identity_schema_version"}
	// These keys of the plan JSON hold the user's data, so secrets are masked in their nested object keys as well as in
	// their values.
	planValues = []string{"before", "after", "value", "type", "constant_value", "default", "before_sensitive", "after_sensitive",
		"after_unknown", "sensitive_values", "identity", "before_identity", "after_identity", "config_values", "config_sensitive", "config_unknown"}
)

// scrubDocument scrubs v in place, and preserves the keys and keywords of the plan format.
func (s planScrubber) scrubDocument(v any) any {
	switch v := v.(type) {
	case map[string]any:
		for key, e := range v {
			_, object := e.(map[string]any)
			_, list := e.([]any)
			text, isText := e.(string)
			switch {
			case key == "generated_config" && isText:
				v[key] = hclmask.Apply(text, s)
			case key == "index" && !isText && !object && !list: // a count index must stay a number
			case slices.Contains(planKeywords, key) && !object && (!list || key == "actions"):
			case slices.Contains(planValues, key) || key == "values" && v["address"] != nil:
				v[key] = s.scrubValue(e)
			default:
				v[key] = s.scrubDocument(e)
			}
		}
		return v
	case []any:
		for i, e := range v {
			v[i] = s.scrubDocument(e)
		}
		return v
	}
	return s.scrubValue(v)
}

// scrubValue scrubs every string, number and key of v.
func (s planScrubber) scrubValue(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for key, e := range v {
			out[s(key)] = s.scrubValue(e)
		}
		return out
	case []any:
		for i, e := range v {
			v[i] = s.scrubValue(e)
		}
	case string:
		return s(v)
	case json.Number:
		if s(string(v)) != string(v) {
			return sensitiveText
		}
	}
	return v
}

// maskedChanges returns the masked parts of a plan that clients display.
func (s planScrubber) maskedChanges(document map[string]any) map[string]any {
	out := map[string]any{"plan_format_version": document["format_version"], "relevant_attributes": s.scrubDocument(document["relevant_attributes"])}
	for _, key := range []string{"resource_changes", "resource_drift"} {
		resources, _ := document[key].([]any)
		for _, e := range resources {
			resource, _ := e.(map[string]any)
			s.maskChange(resource["change"])
		}
		out[key] = s.scrubDocument(resources)
	}
	outputs, _ := document["output_changes"].(map[string]any)
	for name, change := range outputs {
		s.maskChange(change)
		outputs[name] = s.scrubDocument(change)
	}
	out["output_changes"] = outputs

	if invocations, ok := document["action_invocations"].([]any); ok {
		for _, e := range invocations {
			if action, ok := e.(map[string]any); ok && action["config_values"] != nil {
				action["config_values"], action["config_sensitive"] = s.maskValue(action["config_values"], action["config_sensitive"], map[any]string{})
			}
		}
		out["action_invocations"] = s.scrubDocument(invocations)
	}
	return out
}

func (s planScrubber) maskChange(v any) {
	if change, ok := v.(map[string]any); ok {
		seen := map[any]string{}
		for _, side := range []string{"before", "after"} {
			change[side], change[side+"_sensitive"] = s.maskValue(change[side], change[side+"_sensitive"], seen)
		}
	}
}

// maskValue replaces the marked and secret leaves of v, and returns marks that cover them.
// Equal values get equal placeholders, so that clients still see which attributes change.
func (s planScrubber) maskValue(v, marks any, seen map[any]string) (masked, newMarks any) {
	whole := mark.Fitted(marks, v) == true
	child := func(e, m any) (any, any) {
		if whole {
			m = true
		}
		return s.maskValue(e, m, seen)
	}
	switch v := v.(type) {
	case nil:
	case map[string]any:
		below, ok := marks.(map[string]any)
		if !ok {
			below = map[string]any{}
		}
		for key, e := range v {
			v[key], below[key] = child(e, below[key])
		}
		marks = below
	case []any:
		below, _ := marks.([]any)
		below = append(below, make([]any, max(0, len(v)-len(below)))...)
		for i, e := range v {
			v[i], below[i] = child(e, below[i])
		}
		marks = below
	default:
		if !whole && s.scrubValue(v) == v {
			return v, false
		}
		seen[v] = cmp.Or(seen[v], fmt.Sprintf("(sensitive %d)", len(seen)+1))
		return seen[v], true
	}
	if whole {
		marks = true
	}
	return v, marks
}
