package secret_test

import (
	"fmt"
	"testing"

	"github.com/assize-iac/assize/internal/plan/secret"
)

// TestOutdatedParts crosses the forms of an output that has two secrets with the secrets that a rotation has replaced.
func TestOutdatedParts(t *testing.T) {
	t.Parallel()
	forms := map[string]func(first, second string) any{
		"object": func(first, second string) any {
			return map[string]any{"one": first, "two": second, "host": "db.example.com"}
		},
		"list": func(first, second string) any { return []any{first, second} },
		"JSON": func(first, second string) any { return fmt.Sprintf(`{"token":%q,"password":%q}`, first, second) },
		"YAML": func(first, second string) any { return fmt.Sprintf("token: %s\npassword: %s\n", first, second) },
	}
	const first, second = "Blue moon 4 ever", "Red dwarf 5 ever"
	for name, form := range forms {
		old := map[string]any{"settings": form(first, second), "release": "r1"}
		for _, c := range []struct {
			now      any
			outdated bool
		}{
			{now: form(first, second)},
			{now: form("Full moon 6 ever", second), outdated: true},
			{now: form(first, "Full moon 6 ever"), outdated: true},
			{now: "none", outdated: true},
		} {
			search := secret.NewOutdatedSearch([]secret.Reading{{Name: "login", Value: c.now, Output: true, Sensitive: true, Received: true}}, secret.Declarations{})
			if got := search.IsOutdated(secret.Derivation{Output: "login"}, old); got != c.outdated {
				t.Errorf("%s, now %v: outdated is %t", name, c.now, got)
			}
			if search.IsOutdated(secret.Derivation{Output: "other"}, old) {
				t.Errorf("%s: a value from an ordinary output is outdated", name)
			}
		}
	}
}

func TestPartOfHarmlessOutputIsCurrent(t *testing.T) {
	t.Parallel()
	const arn = "arn:aws:sqs:eu-west-1:123456789012:refunds"
	queue := secret.Reading{Name: "queue", Value: map[string]any{"arn": arn, "host": "sqs.example.com"}, Output: true, Passed: true}
	search := secret.NewOutdatedSearch([]secret.Reading{queue}, secret.Declarations{})
	if search.IsOutdated(secret.Derivation{Output: "queue", Status: secret.Ended}, `{"Action":"sqs:ReceiveMessage","Resource":"`+arn+`"}`) {
		t.Error("the policy is outdated, although the state shows that the output had no secret")
	}
}
