package redact_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/redact"
)

func TestNamesStayReadable(t *testing.T) {
	set := redact.New([]string{"postgres", "gres-tail", "db.equal"}, "db.postgres", `"db" "postgres"`, "db.equal", "db.other")
	for text, want := range map[string]string{
		`db.postgres: resource "db" "postgres" postgres`: `db.postgres: resource "db" "postgres" (sensitive)`,
		`"db" "postgres!`:  `"db" "(sensitive)!`,
		"db.postgres-tail": "db.post(sensitive)",
		"db.equal":         "(sensitive)",
	} {
		var bytewise strings.Builder
		w := set.Writer(&bytewise)
		for i := range len(text) {
			_, _ = w.Write([]byte{text[i]})
		}
		if err := w.Close(); err != nil || bytewise.String() != want || set.Text(text) != want {
			t.Errorf("%s: got %s and %s (%v), want %s", text, set.Text(text), bytewise.String(), err, want)
		}
	}
}

func TestExcept(t *testing.T) {
	secrets := []string{"5432", "{\n  port = 5432\n  \"port\": \"5432\",\n  pin = 12\n}", "port = 5432", "one\ntwo"}
	got := redact.Except(secrets, func(text string) bool { return text == "5432" })
	if want := []string{"{", "pin = 12", "}", "port = 5432", "one\ntwo"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestSecretNames has a name for each alternative of the pattern, which attributeStems must not rule out.
func TestSecretNames(t *testing.T) {
	for _, name := range []string{
		"db_pw", "db_pass", "DSN", "auth", "adminPassword", "passwd", "passphrase", "pwd", "client_secret", "tokens",
		"credentials", "kubeconfig", "api_key", "private_key_pem", "private_key_openssh", "connection_string",
	} {
		if !redact.Attribute.IsSecret(name) {
			t.Errorf("IsSecret(%q) = false, want true", name)
		}
	}
	for _, name := range []string{"kms_key_arn", "secret_name", "bypass", "key", "query_string"} {
		if redact.Attribute.IsSecret(name) {
			t.Errorf("IsSecret(%q) = true, want false", name)
		}
	}
}
