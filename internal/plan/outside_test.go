package plan_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/plan/secret"
)

const generatedValue = "Qm7xK2pLw9ZrT4vB8n"

func decodeUpdate(t *testing.T, before, after string) *plan.Plan {
	t.Helper()
	return decodeChange(t, "update", before, after)
}

func decodeChange(t *testing.T, action, before, after string) *plan.Plan {
	t.Helper()
	p, err := plan.Decode([]byte(`{"format_version":"1.2","terraform_version":"1.12.6","planned_values":{},"variables":{"v":{"value":"` + generatedValue + `"}},
		"resource_changes":[{"address":"a.b","mode":"managed","type":"a","name":"b","change":{"actions":["` + action + `"],"before":` + before + `,"after":` + after + `}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestGuessAffectsOnlyDisplay(t *testing.T) {
	t.Parallel()
	p := decodeUpdate(t, `{"password":"old"}`, `{"password":"`+generatedValue+`"}`)
	if shown := string(p.MaskedJSON(plan.Labels{})); strings.Contains(shown, generatedValue) {
		t.Errorf("the masked plan is %s", shown)
	}
	if paths := p.Document(plan.Labels{}).Changes[0].Sensitive; len(paths) > 0 {
		t.Errorf("policies see %q as sensitive", paths)
	}
	if edits := compare.ListEdits(p, &p.Changes[0]); len(edits) != 1 || edits[0].Sensitive {
		t.Errorf("approval rules see %+v", edits)
	}
	if p.WithOutside(plan.Outside{PublicVariables: []string{"v"}}, nil).HasSecret(generatedValue) {
		t.Error("sensitive = false does not spare the value")
	}
}

// A server and a later command get the readings as JSON, and may no longer know the dependency.
func TestStoredReadingsStayMasked(t *testing.T) {
	t.Parallel()
	p := decodeUpdate(t, `{"input":"login: correct-horse"}`, `{"input":"none"}`)
	read := plan.Outside{Readings: []secret.Reading{{Name: "login", Value: "correct-horse", Output: true}}}
	if p.WithOutside(read, nil).HasSecret("correct-horse") {
		t.Error("an ordinary output is masked")
	}

	declared := p.WithOutside(read, func() secret.Declarations { return secret.Declarations{Sensitive: []string{"login"}} })
	text, err := json.Marshal(declared.Supplement)
	if err != nil {
		t.Fatal(err)
	}
	var stored plan.Supplement
	if err := json.Unmarshal(text, &stored); err != nil {
		t.Fatal(err)
	}
	if got := p.WithOutside(stored.Outside, nil).Redact("login: correct-horse"); got != "login: (sensitive)" {
		t.Errorf("got %q", got)
	}
}

// After a failed apply or under ignore_changes, no state says any longer that the old value was a secret.
func TestOutdatedSecretIsGuessed(t *testing.T) {
	t.Parallel()
	p := decodeUpdate(t, `{"script":"add_user shop BeRutLJ4jhj72YfU4RW8"}`, `{"script":"none"}`)
	if p.HasSecret("BeRutLJ4jhj72YfU4RW8") {
		t.Error("a stack that reads no secret masks the word")
	}
	p = p.WithOutside(plan.Outside{Readings: []secret.Reading{{Name: "login", Value: "the-new-one", Output: true, Sensitive: true}}}, nil)
	if got := p.Redact("add_user shop BeRutLJ4jhj72YfU4RW8"); got != "add_user shop (sensitive)" {
		t.Errorf("got %q", got)
	}
}

func TestOutdatedPasswordOfAnyForm(t *testing.T) {
	t.Parallel()
	reads := plan.Outside{Readings: []secret.Reading{{Name: "login", Value: "the-new-one", Output: true, Sensitive: true}}}
	for before, hidden := range map[string]bool{
		`{"db_password":"winter-is-coming"}`:                                     true,
		`{"script":"#!/bin/sh\nexport DB_PASSWORD=winter-is-coming\nrun\n"}`:     true,
		`{"script":"#!/bin/sh\nmysql -u shop -pwinter-is-coming\n"}`:             true,
		`{"url":"postgres://shop:winter-is-coming@db.example.com/shop"}`:         true,
		`{"env":[{"name":"API_TOKEN","value":"winter-is-coming"}]}`:              true,
		`{"values":"db:\n  password: winter-is-coming\n"}`:                       true,
		`{"task":"[{\"name\":\"DB_PASSWORD\",\"value\":\"winter-is-coming\"}]"}`: true,
		`{"name":"winter-is-coming"}`:                                            false,
		`{"secret_name":"winter-is-coming"}`:                                     false,
		`{"script":"#!/bin/sh\ndeploy winter-is-coming\n"}`:                      false,
	} {
		if got := decodeUpdate(t, before, `{}`).WithOutside(reads, nil).HasSecret("winter-is-coming"); got != hidden {
			t.Errorf("%s: hidden is %t", before, got)
		}
	}
}

func TestPassedOutputIsMaskedLikeAMember(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, value, want string
	}{
		{"login", "once in a blue moon", "(sensitive)"},
		{"db_host", "db.example.com", "db.example.com"},
		{"database", "orders", "orders"},
	} {
		read := plan.Outside{Readings: []secret.Reading{{Name: tt.name, Value: tt.value, Output: true}}}
		p := decodeUpdate(t, `{}`, `{"input":"`+tt.value+`"}`)
		p = p.WithOutside(read, func() secret.Declarations { return secret.Declarations{Passed: []string{tt.name}} })
		if got := p.Redact(tt.value); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

// TestPresumedOutput crosses the names and shapes of an output with secrets that look like settings.
func TestPresumedOutput(t *testing.T) {
	t.Parallel()
	shapes := map[string]func(name, text string) any{
		"text":   func(_, text string) any { return text },
		"list":   func(_, text string) any { return []any{text} },
		"object": func(name, text string) any { return map[string]any{name: text} },
		"JSON":   func(name, text string) any { return fmt.Sprintf(`{%q:%q}`, name, text) },
	}
	values := map[string]bool{ // true for a secret
		"purple-tiger-lamp": true, "orders_admin_7731": true, "Blue moon 4 ever": true,
		"db.example.com": false, "subnet-0a1b2c3d4e5f60718": false, "arn:aws:sqs:eu-west-1:123456789012:refunds": false,
	}
	for shape, wrap := range shapes {
		for _, name := range []string{"word", "db_user", "url", "name", "user_id"} {
			for text, isSecret := range values {
				var declared secret.Declarations
				declared.Presume(name)
				read := plan.Outside{Readings: []secret.Reading{{Name: name, Value: wrap(name, text), Output: true}}}
				p := decodeUpdate(t, `{}`, `{"input":"`+text+`"}`).WithOutside(read, func() secret.Declarations { return declared })
				if got := p.Redact(text); (got != text) != isSecret {
					t.Errorf("%s %s: %q becomes %q", shape, name, text, got)
				}
			}
		}
	}
}

func TestRemovedObjectHidesOutdatedSecret(t *testing.T) {
	t.Parallel()
	readings := []secret.Reading{
		{Name: "login", Value: "the new one", Output: true, Sensitive: true},
		{Name: "region", Value: "the north", Output: true},
		{Name: "key", Value: "-----BEGIN KEY-----\nthenewkeyoftheapp\n-----END KEY-----\n", Output: true, Sensitive: true},
		{Name: "file", Value: "# settings\nAPP_KEY=the-new-key-of-the-app\n", Output: true, Sensitive: true},
	}
	for _, tt := range []struct{ name, output, old, want string }{
		{"an outdated secret", "login", "deploy as before", "(sensitive)"},
		{"an outdated secret like a name", "login", "purple-tiger-lamp", "(sensitive)"},
		{"one of several outputs", secret.AnyOutput, "deploy as before", "(sensitive)"},
		{"the present secret", "login", "deploy the new one", "deploy (sensitive)"},
		{"an earlier document with the same line", "file", "# settings\nas before", "(sensitive)\n(sensitive)"},
		{"a member of the present document", "file", "deploy the-new-key-of-the-app", "deploy (sensitive)"},
		{"a line of the present key", "key", "deploy thenewkeyoftheapp", "deploy (sensitive)"},
		{"a harmless member", "login", "db.example.com", "db.example.com"},
		{"an ordinary output", "region", "deploy as before", "deploy as before"},
	} {
		outside := plan.Outside{Readings: readings, Derivations: []secret.Derivation{{Block: "a.b", Argument: "run", Output: tt.output}}}
		before := fmt.Sprintf(`{"run":%q,"note":"stays as it is"}`, tt.old)
		p := decodeChange(t, "delete", before, "null").WithOutside(outside, nil)
		if got := p.Redact(tt.old); got != tt.want || p.HasSecret("stays as it is") {
			t.Errorf("%s: got %q, want %q, and the other argument in clear", tt.name, got, tt.want)
		}
		if p.WithoutGuesses().HasSecret("deploy as before") {
			t.Errorf("%s: a policy would see the mask", tt.name)
		}
		if decodeUpdate(t, before, before).WithOutside(outside, nil).HasSecret("deploy as before") {
			t.Errorf("%s: hidden in an object that stays", tt.name)
		}
	}
}

func TestNamesOfAnObjectWithoutCode(t *testing.T) {
	t.Parallel()
	for present, hidden := range map[string]bool{"green-lion-desk": true, generatedValue: false, "db.example.com": false, "": true} {
		outside := plan.Outside{
			Readings:    []secret.Reading{{Name: "login", Value: present, Output: true, Sensitive: true}},
			Derivations: []secret.Derivation{{Block: "a.b", Argument: secret.AnyArgument, Output: "login"}},
		}
		if present == "" { // a failed apply has dropped the reading
			outside.Readings = nil
			outside.Derivations[0].Status = secret.Lost
		}
		p := decodeChange(t, "delete", `{"run":"purple-tiger-lamp"}`, "null").WithOutside(outside, nil)
		if got := p.HasSecret("purple-tiger-lamp"); got != hidden {
			t.Errorf("the secret is now %q: hidden is %t", present, got)
		}
	}
}

func TestSecretsPastTheLimitStayHidden(t *testing.T) {
	t.Parallel()
	const limit = 3
	for count := range 2 * limit {
		var names []string
		var readings []secret.Reading
		for i := range count {
			names = append(names, fmt.Sprint("output", i))
			readings = append(readings, secret.Reading{Name: names[i], Value: fmt.Sprint("a blue moon ", i), Output: true})
		}
		readings = append(readings, secret.Reading{Name: "public", Value: "a red dwarf", Output: true})
		for _, all := range []secret.Declarations{{Sensitive: names}, {Passed: names}} {
			all.Public = []string{"public"}
			limited := all.Limit(limit)
			if len(limited.Sensitive)+len(limited.Passed) > limit {
				t.Errorf("%v exceeds the limit", limited)
			}
			p := decodeUpdate(t, `{}`, `{}`).WithOutside(plan.Outside{Readings: readings}, func() secret.Declarations { return limited })
			for _, r := range readings {
				if hidden := p.HasSecret(r.Value); hidden == (r.Name == "public") {
					t.Errorf("with %v, %s is hidden: %t", limited, r.Name, hidden)
				}
			}
		}
	}
}
