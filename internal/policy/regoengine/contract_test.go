package regoengine_test

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/policy/input"
	"github.com/assize-iac/assize/internal/policy/regoengine"
)

// secretPlan has a change with a sensitive value, and prior state that no
// decision policy may see.
const secretPlan = `{"format_version": "1.2", "terraform_version": "1.12.6", "prior_state": {"values": {}},
	"variables": {"password": {"value": "hunter-two"}}, "configuration": {"root_module": {"variables": {"password": {"sensitive": true}}}},
	"resource_changes": [{"address": "a.b", "mode": "managed", "type": "a", "name": "b", "provider_name": "example.com/acme/a",
	 "change": {"actions": ["create"], "before": null, "after": {"name": "x", "secret": "s3cr3t-value", "canary": "canary-4f1e"},
	 "after_unknown": {}, "before_sensitive": false, "after_sensitive": {"secret": true}}}]}`

const commit = "0123456789abcdef0123456789abcdef01234567"

// contractSource returns a policy for a tracked run. Its contract is assize, unless a package clause in
// text names another.
func contractSource(text string) policy.Source {
	if !strings.HasPrefix(text, "package ") {
		text = "package assize.v1\n" + text
	}
	src := regoSource(strings.Split(text, "\n---\n")...) // one file each
	sha := commit
	src.Run.From = input.Provenance{
		Kind:    api.TrackedRun,
		Source:  api.InputSource{CommitSHA: &sha, RepositoryID: "123456789", WorkingDirectory: "."},
		Subject: api.InputSubject{ID: "ws_1", Metadata: map[string]string{"environment": "production"}},
	}
	return src
}

// decisionWithFinding returns a decision of one finding, with more members after a comma.
func decisionWithFinding(more string) string {
	return `decision := {"findings": [{"id": "i", "title": "t", "message": "m"` + more + `}]}`
}

// textExpression returns a Rego expression for a text of n characters, each three bytes long.
func textExpression(n int) string {
	return fmt.Sprintf(`concat("", ["€" | some _ in numbers.range(1, %d)])`, n)
}

// TestContractRequirements has a case for every requirement on a policy's behaviour and decision. want
// is part of the error, or "" for a valid decision with that many findings.
func TestContractRequirements(t *testing.T) {
	t.Parallel()
	type test struct {
		name, policy, want string
		findings           int
	}
	tests := []test{
		// "Policy evaluation receives a sanitized derivative of opentofu show -json, never the raw plan, state,
		// configuration archive, variables, credentials, or repository contents."
		{"no raw plan", decisionWithFinding(``) + ` if { input.prior_state }`, "input.prior_state, which is not supplied", 0},
		{"no variables", decisionWithFinding(``) + ` if { input.variables }`, "input.variables, which is not supplied", 0},
		// "Sensitive before and after subtrees are replaced with null before OPA starts; the corresponding boolean
		// sensitivity maps remain"
		{"sensitive is null", decisionWithFinding(``) + ` if { c := input.resource_changes[0].change; c.after.secret == null; c.after_sensitive.secret == true }`, "", 1},
		// "The complete input is strict stackship.policy.input/v1"
		{"stackship's input", "package stackship.v1\n" + decisionWithFinding(``) + ` if { input.version == "stackship.policy.input/v1"; input.workspace.id == "ws_1"; not input.plan }`, "", 1},
		{"our input", decisionWithFinding(``) + ` if { input.version == "assize.policy.input/v1"; input.stack.metadata.environment == "production" }`, "", 1},
		// "Tracked and speculative runs carry the exact 40-character GitHub commit and provider repository ID"
		{"provenance", decisionWithFinding(``) + ` if { input.run.kind == "tracked"; input.source.commit_sha == "` + commit + `"; input.source.repository_id == "123456789" }`, "", 1},

		// "the fixed entrypoint data.stackship.v1.decision"; "Every bundle defines exactly this entrypoint"
		{"no entry point", "decisions := 1", "package assize.v1 has no rule decision", 0},
		{"two entry points", "package assize.v1\n" + decisionWithFinding(``) + "\n---\npackage stackship.v1\n" + decisionWithFinding(``), "two contracts, assize and stackship", 0},
		{"conftest's rules beside it", "package assize.v1\n" + decisionWithFinding(``) + "\n---\npackage main\ndeny contains \"no\"", "conftest's rules in package main", 0},
		{"a lookalike beside it", "package assize.v1\n" + decisionWithFinding(``) + "\n---\npackage main\ndeny__x contains \"no\"", "conftest's rules in package main", 0},
		{"conftest's rules in its package", "package assize.v1\n" + decisionWithFinding(``) + "\ndeny contains \"no\"", "nothing uses deny, so it can never fire", 0},
		{"a helper in its package", "package assize.v1\ndecision := {\"findings\": deny}\ndeny contains {\"id\": \"i\", \"title\": \"t\", \"message\": \"m\"}", "", 1},
		{"a library beside it", "package assize.v1\n" + decisionWithFinding(`, "details": {"n": data.lib.n}`) + "\n---\npackage lib\nn := 1\ndeny contains \"part\"", "", 1},
		{"a function", "decision(x) := x", "decision is a function", 0},
		{"a package at the entry point", "package assize.v1.decision\nfindings := []", "package assize.v1 has no rule decision", 0},

		// "The capabilities manifest permits only deterministic, side-effect-free built-ins. Network, DNS, host runtime,
		// tracing, printing, clocks, randomness, UUIDs, cryptography, JWT operations, and dynamic Rego parsing are unavailable."
		{"network", decisionWithFinding(``) + ` if { http.send({"method": "get", "url": "http://localhost"}) }`, "http.send is not allowed (policy.rego:2:", 0},
		{"DNS", decisionWithFinding(``) + ` if { net.lookup_ip_addr("localhost") }`, "net.lookup_ip_addr is not allowed", 0},
		{"host runtime", decisionWithFinding(``) + ` if { opa.runtime() }`, "opa.runtime is not allowed", 0},
		{"tracing", decisionWithFinding(``) + ` if { trace("x") }`, "trace is not allowed", 0},
		{"printing", decisionWithFinding(``) + ` if { print("x") }`, "print is not allowed", 0},
		{"clocks", decisionWithFinding(``) + ` if { time.now_ns() > 0 }`, "time.now_ns is not allowed", 0},
		{"randomness", decisionWithFinding(``) + ` if { rand.intn("x", 2) == 0 }`, "rand.intn is not allowed", 0},
		{"UUIDs", decisionWithFinding(``) + ` if { uuid.rfc4122("x") }`, "uuid.rfc4122 is not allowed", 0},
		{"cryptography", decisionWithFinding(``) + ` if { crypto.sha256("x") }`, "crypto.sha256 is not allowed", 0},
		{"JWT operations", decisionWithFinding(``) + ` if { io.jwt.decode("x") }`, "io.jwt.decode is not allowed", 0},
		{"dynamic Rego parsing", decisionWithFinding(``) + ` if { rego.parse_module("x", "package x") }`, "rego.parse_module is not allowed", 0},
		{"a deprecated v0 built-in", decisionWithFinding(``) + ` if { re_match("a", "a") }`, "re_match is not allowed", 0},
		{"Rego v0", "decision = {\"findings\": []} { input.version }", "policy.rego is in Rego v0, but the contract assize requires v1", 0},

		// "An undefined decision, schema error, forbidden capability, timeout, resource limit, or evaluator failure
		// produces the error outcome": time-out and limits are in policy/pool.
		{"undefined decision", decisionWithFinding(``) + ` if { false }`, "data.assize.v1.decision is undefined for this plan", 0},
		{"several decisions", "decision := {\"findings\": []}\ndecision := {\"findings\": [1]}", "rule data.assize.v1.decision produced conflicting values (policy.rego:", 0},
		{"a built-in that fails", decisionWithFinding(``) + ` if { to_number(input.resource_changes[0].change.after.name) > 1 }`, "to_number failed on a value of a.b (policy.rego:2:", 0},
		{"no object", `decision := "allow"`, "data.assize.v1.decision is a string, not an object with findings", 0},
		{"null", `decision := null`, "not an object with findings", 0},
		{"a set", `decision contains "x"`, "not an object with findings", 0},
		{"a value of the plan", `decision := input.resource_changes[0].address`, "the decision is malformed: it must be an object", 0},
		{"null of the plan", `decision := input.resource_changes[0].change.before`, "the decision is malformed: it must be an object", 0},

		// "It returns one strict object"; "findings is required; an empty array passes."
		{"empty", `decision := {"findings": []}`, "", 0},
		{"default", "default decision := {\"findings\": []}\n" + decisionWithFinding(``) + ` if { false }`, "", 0},
		{"a set of findings", "decision.findings contains {\"id\": \"i\", \"title\": \"t\", \"message\": \"m\"}", "", 1},
		{"an empty set of findings", "decision.findings contains \"x\" if { false }", "", 0},
		{"no findings", `decision := {}`, "findings is missing or not a list", 0},
		{"null findings", `decision := {"findings": null}`, "findings is missing or not a list", 0},
		{"findings by key", `decision := {"findings": {"a": 1}}`, "findings is missing or not a list", 0},
		{"no object in it", `decision := {"findings": ["no"]}`, "findings[0] must be an object", 0},
		{"without id", `decision := {"findings": [{"title": "t", "message": "m"}]}`, "findings[0].id is missing or not a string", 0},
		{"without title", `decision := {"findings": [{"id": "i", "message": "m"}]}`, "findings[0].title is missing or not a string", 0},
		{"without message", `decision := {"findings": [{"id": "i", "title": "t"}]}`, "findings[0].message is missing or not a string", 0},
		{"a number for an address", decisionWithFinding(`, "resource_address": 1`), "findings[0].resource_address is missing or not a string", 0},
		{"null for an address", decisionWithFinding(`, "resource_address": null`), "findings[0].resource_address is missing or not a string", 0},
		{"no object for details", decisionWithFinding(`, "details": ["x"]`), "findings[0].details must be an object", 0},
		{"empty id", `decision := {"findings": [{"id": "", "title": "t", "message": "m"}]}`, "findings[0].id is empty", 0},
		{"empty message", `decision := {"findings": [{"id": "i", "title": "t", "message": ""}]}`, "findings[0].message is empty", 0},

		// "Finding IDs must be unique in the result."
		{"one id twice", `decision := {"findings": [{"id": "i", "title": "t", "message": "m"}, {"id": "i", "title": "t", "message": "n"}]}`, "findings[1] repeats the id of findings[0]", 0},

		// "A finding ID is limited to 128 characters, title to 160, message to 4,000, resource address to 512"
		{"id of 128", `decision := {"findings": [{"id": ` + textExpression(128) + `, "title": "t", "message": "m"}]}`, "", 1},
		{"id of 129", `decision := {"findings": [{"id": ` + textExpression(129) + `, "title": "t", "message": "m"}]}`, "findings[0].id is longer than 128 characters", 0},
		{"title of 160", `decision := {"findings": [{"id": "i", "title": ` + textExpression(160) + `, "message": "m"}]}`, "", 1},
		{"title of 161", `decision := {"findings": [{"id": "i", "title": ` + textExpression(161) + `, "message": "m"}]}`, "findings[0].title is longer than 160 characters", 0},
		{"message of 4000", `decision := {"findings": [{"id": "i", "title": "t", "message": ` + textExpression(4000) + `}]}`, "", 1},
		{"message of 4001", `decision := {"findings": [{"id": "i", "title": "t", "message": ` + textExpression(4001) + `}]}`, "findings[0].message is longer than 4000 characters", 0},
		{"address of 512", decisionWithFinding(`, "resource_address": ` + textExpression(512)), "", 1},
		{"address of 513", decisionWithFinding(`, "resource_address": ` + textExpression(513)), "findings[0].resource_address is longer than 512 characters", 0},

		// "the optional details object is depth-, key-, item-, and byte-bounded"
		{"details 8 deep", decisionWithFinding(`, "details": {"x": [[[[[[[]]]]]]]}`), "", 1},
		{"details 9 deep", decisionWithFinding(`, "details": {"x": [[[[[[[[]]]]]]]]}`), "findings[0].details has more than 8 levels of nesting", 0},
		{"details of 64 keys", decisionWithFinding(`, "details": {sprintf("k%d", [n]): n | some n in numbers.range(1, 64)}`), "", 1},
		{"details of 65 keys", decisionWithFinding(`, "details": {"x": [{sprintf("k%d", [n]): n | some n in numbers.range(1, 65)}]}`), "findings[0].details has an object with more than 64 keys", 0},
		{"details of 256 items", decisionWithFinding(`, "details": {"x": numbers.range(1, 256)}`), "", 1},
		{"details of 257 items", decisionWithFinding(`, "details": {"x": numbers.range(1, 257)}`), "findings[0].details has a list with more than 256 elements", 0},
		{"details of 16 KiB", decisionWithFinding(`, "details": {"x": concat("", ["&" | some _ in numbers.range(1, 16384 - 8)])}`), "", 1},
		{"details of a byte more", decisionWithFinding(`, "details": {"x": concat("", ["&" | some _ in numbers.range(1, 16384 - 7)])}`), "findings[0].details is larger than 16 KiB", 0},

		// "Unknown fields and more than 500 findings fail closed."
		{"unknown field", `decision := {"findings": [], "allow": true}`, "it has an unknown field other than findings", 0},
		{"unknown field of a finding", decisionWithFinding(`, "level": "warn"`), "findings[0] has an unknown field", 0},
		{"500 findings", decisionWithFindings(500, 1), "", 500},
		{"501 findings", decisionWithFindings(501, 1), "it has more than 500 findings", 0},

		// "Both the sanitized input and complete composite result are capped at 2 MiB."
		{"nearly 2 MiB", decisionWithFindings(499, 4000), "", 499},
		{"more than 2 MiB", decisionWithFindings(500, 4000) + "\npadding := 1", "", 500},
		{"much more than 2 MiB", strings.Replace(decisionWithFindings(500, 4000), `"title"`, `"details": {"x": `+textExpression(300)+`}, "title"`, 1), "it is larger than 2 MiB", 0},

		// JSON strings must be valid Unicode.
		{"no UTF-8", `decision := {"findings": [{"id": "i", "title": base64.decode("/w=="), "message": "m"}]}`, "it contains invalid UTF-8", 0},
		{"no UTF-8 in a key", decisionWithFinding(`, "details": {base64.decode("/w=="): 1}`), "it contains invalid UTF-8", 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			v := policy.Evaluate([]policy.Engine{regoengine.New()}, contractSource(tt.policy), decodePlan(t, secretPlan))
			if tt.want == "" {
				if v.Outcome == api.Errored || len(v.Findings) != tt.findings {
					t.Errorf("%s with %d findings, want %d: %s", v.Outcome, len(v.Findings), tt.findings, v.Error)
				}
				return
			}
			if v.Outcome != api.Errored || !strings.HasPrefix(v.Error, "could not evaluate: ") || !strings.Contains(v.Error, tt.want) || v.Hint == "" {
				t.Errorf("%s with %d findings: %s (hint: %s)\nwant: %s", v.Outcome, len(v.Findings), v.Error, v.Hint, tt.want)
			}
		})
	}
}

// decisionWithFindings returns a decision with n findings, each with a message of so many bytes.
func decisionWithFindings(n, bytes int) string {
	return fmt.Sprintf(`message := concat("", ["x" | some _ in numbers.range(1, %d)])
decision := {"findings": [{"id": sprintf("i%%d", [n]), "title": "t", "message": message} | some n in numbers.range(1, %d)]}`, bytes, n)
}

// TestDecisionIsBound checks that a verdict records the digests of the plan, input and bundle, the
// evaluator, the capabilities and the entry point.
func TestDecisionIsBound(t *testing.T) {
	t.Parallel()
	p := decodePlan(t, secretPlan)
	manifest, err := os.ReadFile("capabilities.json")
	if err != nil {
		t.Fatal(err)
	}
	sum := sha256.Sum256(manifest)
	for _, c := range input.Contracts() {
		for _, text := range []string{decisionWithFinding(``), decisionWithFinding(``) + " if { false }", `decision := {}`} {
			src := contractSource("package " + c.Package() + "\n" + text)
			in, err := input.Build(c, p, src.Run.From, input.Bounds{})
			if err != nil {
				t.Fatal(err)
			}
			want := &api.Contract{
				Name: c.Name, EntryPoint: "data." + c.Package() + ".decision", InputVersion: c.InputVersion, PolicyInput: in.Digest,
				Capabilities: "assize-rego-capabilities-v1", CapabilitiesDigest: "sha256:" + hex.EncodeToString(sum[:]),
			}
			v := policy.Evaluate([]policy.Engine{regoengine.New()}, src, p)
			if diff := cmp.Diff(want, v.Contract); diff != "" {
				t.Errorf("%s (%s) (-want +got):\n%s", c.Name, v.Outcome, diff)
			}
			if v.Input != p.Digest || v.Digest != src.Digest() || !strings.HasPrefix(v.Evaluator, "opa/") {
				t.Errorf("%+v is not bound to plan, policy and evaluator", v)
			}
		}
	}
	if v := policy.Evaluate([]policy.Engine{regoengine.New()}, regoSource("package main\ndeny contains 1 if false"), p); v.Contract != nil {
		t.Errorf("conftest's convention is bound to %+v", v.Contract)
	}
}

// TestDecisionFinding checks how a decision's finding converts to the common form.
func TestDecisionFinding(t *testing.T) {
	t.Parallel()
	v := mustEvaluate(t, contractSource(`decision := {"findings": [{"id": "encryption-required", "title": "Encryption required",
		"message": "Enable encryption before apply.", "resource_address": "a.b", "details": {"control": "storage-encryption"}}]}`), secretPlan)
	want := []api.Finding{{
		Policy: "policy", Engine: api.Rego, Rule: "encryption-required", Level: api.Deny, Address: "a.b", Action: "create",
		Title: "Encryption required", Message: "Enable encryption before apply.", Details: map[string]any{"control": "storage-encryption"},
	}}
	if diff := cmp.Diff(want, v.Findings); diff != "" || v.Outcome != api.Failed {
		t.Errorf("%s (-want +got):\n%s", v.Outcome, diff)
	}
	if diff := cmp.Diff([]api.RuleCount{{Rule: "decision", Matched: 1}}, v.Rules); diff != "" {
		t.Error(diff)
	}
}

// TestPageExample checks every outcome of the manual's example policy.
func TestPageExample(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(filepath.Join("..", "..", "..", "docs", "reference", "decision.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "```rego\n")
	text, _, _ = strings.Cut(text, "```")
	bucket := func(after string) string {
		return `{"format_version": "1.2", "resource_changes": [{"address": "aws_s3_bucket.b", "mode": "managed", "type": "aws_s3_bucket", "name": "b",
			"provider_name": "p", "change": {"actions": ["create"], "before": null, "after": ` + after + `, "after_unknown": {}}}]}`
	}
	for plan, want := range map[string]int{
		bucket(`{"encryption": "aws:kms"}`): 0, bucket(`{"encryption": "none"}`): 1, bucket(`{}`): 1, secretPlan: 0,
	} {
		if v := mustEvaluate(t, contractSource(text), plan); len(v.Findings) != want || len(v.Notes) > 0 {
			t.Errorf("%d findings, want %d, notes %q: %s", len(v.Findings), want, v.Notes, plan)
		}
	}
}

// TestContractByName checks that a caller who names a contract gets no other.
func TestContractByName(t *testing.T) {
	t.Parallel()
	ours, conftests := "package assize.v1\n"+`decision := {"findings": []}`, "package main\ndeny contains \"x\" if false"
	tests := []struct {
		name, contract, policy, want string
	}{
		{"as declared", "assize", ours, ""},
		{"the other", "stackship", ours, "two contracts, assize and stackship"},
		{"none declared", "assize", conftests, "package assize.v1 has no rule decision"},
		{"unknown", "sentinel", ours, `unknown contract "sentinel"`},
	}
	for _, tt := range tests {
		src := contractSource(tt.policy)
		src.Rego.Contract = tt.contract
		v := policy.Evaluate([]policy.Engine{regoengine.New()}, src, decodePlan(t, secretPlan))
		if (tt.want == "") != (v.Outcome == api.Passed) || !strings.Contains(v.Error, tt.want) {
			t.Errorf("%s: %s %s", tt.name, v.Outcome, v.Error)
		}
	}
}

// TestContractOptions checks that conftest's options either leave a decision unchanged or prevent a
// verdict (docs/reference/decision.md#requirements).
func TestContractOptions(t *testing.T) {
	t.Parallel()
	data := func(text string) policy.RegoOptions {
		return policy.RegoOptions{Data: []policy.File{{Name: "data.json", Data: []byte(text)}}}
	}
	helper := `decision := {"findings": deny}` + "\n" + `deny contains {"id": "i", "title": "t", "message": "m"}`
	undefined := `decision := {"findings": []} if { false }`
	tests := []struct {
		name, policy string
		opts         policy.RegoOptions
		want         string
	}{
		{"a rule deny of its own", helper, policy.RegoOptions{}, ""},
		{"imports of rego.v1 and future keywords", "import rego.v1\nimport future.keywords.in\n" + helper, policy.RegoOptions{}, ""},
		{"namespaces of other policies", helper, policy.RegoOptions{Namespaces: []string{"main", "other"}}, ""},
		{"patterns of other policies", helper, policy.RegoOptions{Namespaces: []string{"oth*"}}, ""},
		{"its own package", helper, policy.RegoOptions{Namespaces: []string{"assize.v1"}}, "conftest's rules in package assize.v1"},
		{"all namespaces", helper, policy.RegoOptions{AllNamespaces: true}, "conftest's rules in package assize.v1"},
		{"input shape", decisionWithFinding(``) + ` if { input.version }`, policy.RegoOptions{InputShape: "plan"}, ""},
		{"data", decisionWithFinding(``) + ` if { data.limits.x == 9007199254740993 }`, data(`{"limits": {"x": 9007199254740993}}`), ""},
		{"data for a decision", undefined, data(`{"assize": {"v1": {"decision": {"findings": []}}}}`), "a data file sets data.assize.v1"},
		{"data in place of its package", undefined, data(`{"assize": {"v1": 1}}`), "a data file sets data.assize.v1"},
		{"data beside its package", decisionWithFinding(``), data(`{"assize": {"v2": 1}}`), ""},
	}
	for _, tt := range tests {
		src := contractSource(tt.policy)
		src.Rego = tt.opts
		v := policy.Evaluate([]policy.Engine{regoengine.New()}, src, decodePlan(t, secretPlan))
		if (tt.want == "") != (v.Outcome == api.Failed) || !strings.Contains(v.Error, tt.want) {
			t.Errorf("%s: %s %s", tt.name, v.Outcome, v.Error)
		}
	}
}

// TestDecisionKeepsSecrets checks that a canary match fails closed, and that no error quotes values
// derived from the input.
func TestDecisionKeepsSecrets(t *testing.T) {
	t.Parallel()
	spelt := `concat("", ["canary-", "4f1e"])`
	declared := func(src policy.Source, value string) policy.Source {
		src.Run.From.Secrets = input.Canaries{{Name: "TOKEN", Value: value}}
		return src
	}
	p := decodePlan(t, secretPlan)
	clean := decodePlan(t, strings.Replace(secretPlan, `"canary": "canary-4f1e"`, `"canary": ""`, 1))
	v := policy.Evaluate([]policy.Engine{regoengine.New()}, declared(contractSource(decisionWithFinding(``)), "canary-4f1e"), p)
	if v.Outcome != api.Errored || !strings.Contains(v.Error, "the policy input contains the declared secret TOKEN, in resource_changes[0]") {
		t.Errorf("in the input: %s %s", v.Outcome, v.Error)
	}
	for name, text := range map[string]string{
		"message":   `decision := {"findings": [{"id": "i", "title": "t", "message": ` + spelt + `}]}`,
		"title":     `decision := {"findings": [{"id": "i", "title": ` + spelt + `, "message": "m"}]}`,
		"id":        `decision := {"findings": [{"id": ` + spelt + `, "title": "t", "message": "m"}]}`,
		"address":   decisionWithFinding(`, "resource_address": ` + spelt),
		"details":   decisionWithFinding(`, "details": {"x": [{` + spelt + `: 1}]}`),
		"in base64": decisionWithFinding(`, "details": {"x": base64.encode(` + spelt + `)}`),
	} {
		v := policy.Evaluate([]policy.Engine{regoengine.New()}, declared(contractSource(text), "canary-4f1e"), clean)
		if v.Outcome != api.Errored || !strings.Contains(v.Error, "the policy result contains the declared secret TOKEN, in findings[0]") || v.Contract == nil {
			t.Errorf("%s: %s %s", name, v.Outcome, v.Error)
		}
		if output := fmt.Sprintf("%+v", v); strings.Contains(output, "4f1e") {
			t.Errorf("%s: the secret is in %s", name, output)
		}
	}
	for name, text := range map[string]string{
		"unknown field": decisionWithFinding(`, ` + spelt + `: 1`), "key": `decision := {"findings": [], ` + spelt + `: 1}`,
		"details": decisionWithFinding(`, "details": [` + spelt + `]`), "id twice": `decision := {"findings": [{"id": ` + spelt + `, "title": "", "message": "m"} | some m in ["m", "n"]]}`,
		"conflict": "decision := {\"findings\": [" + spelt + "]}\ndecision := {\"findings\": [1]}",
	} {
		v := policy.Evaluate([]policy.Engine{regoengine.New()}, contractSource(text), clean)
		if v.Outcome != api.Errored || strings.Contains(v.Error+v.Hint, "4f1e") {
			t.Errorf("%s: %s %s", name, v.Outcome, v.Error)
		}
	}
}

func TestNoProvenanceNoDecision(t *testing.T) {
	t.Parallel()
	src := contractSource(decisionWithFinding(``))
	src.Run = policy.Run{}
	v := policy.Evaluate([]policy.Engine{regoengine.New()}, src, decodePlan(t, secretPlan))
	if v.Outcome != api.Errored || !strings.Contains(v.Error, "run.kind must be manual, tracked or speculative") {
		t.Errorf("%s %s", v.Outcome, v.Error)
	}
}

func TestFindingLimitAppliesAfterExceptions(t *testing.T) {
	t.Parallel()
	for excepted, want := range map[int]api.Outcome{99: api.Errored, 100: api.Failed, 600: api.Passed} {
		seen := 0
		v := policy.Evaluate([]policy.Engine{regoengine.New()}, contractSource(decisionWithFindings(600, 1)), decodePlan(t, secretPlan), func(api.Finding) *api.Exception {
			seen++
			if seen > excepted {
				return nil
			}
			return &api.Exception{Reason: "legacy"}
		})
		if v.Outcome != want {
			t.Errorf("%d excepted: got %s, want %s: %s", excepted, v.Outcome, want, v.Error)
		}
	}
}
