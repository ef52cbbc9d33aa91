package attempt

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestSecrets(t *testing.T) {
	got := Inputs{SSHKey: "ssh", Variables: []Variable{
		{Value: "public"},
		{Value: "cafe\u0301", Sensitive: true},
		{Value: `{"value": ["in\/json"]}`, Sensitive: true, Env: true},
		{Value: `{ "value" = ["a$b\u002d$${c}", 12345] }`, Sensitive: true, HCL: true},
		{Value: "<<EOT\none\n%%{two}\nEOT", Sensitive: true, HCL: true},
		{Key: "TF_VAR_a", Value: `{ value = "in env" }`, Sensitive: true, Env: true},
	}}.Secrets().Texts()
	for _, want := range []string{"ssh", "caf\u00e9", "in/json", "a$b-${c}", "12345", "one\n%{two}\n", "in env"} {
		if !slices.Contains(got, want) {
			t.Errorf("no %q in %q", want, got)
		}
	}
	if slices.Contains(got, "public") || slices.Contains(got, "value") {
		t.Errorf("a public value or a key is in %q", got)
	}
}

func TestCollectSecrets(t *testing.T) {
	inputs := Inputs{Variables: []Variable{
		{Key: "db", Sensitive: true, HCL: true,
			Value: `{ user = "postgres", "password" : "plum", tokens = { ci = "pear" }, pin = 4711, port = 5432, zones = ["west"], args = ["verbose"] }`},
		{Key: "db_credentials", Sensitive: true, HCL: true, Value: `{ database = "shop", password = "fig" }`},
		{Key: "secrets", Sensitive: true, HCL: true, Value: `{ database = "grape" }`},
		{Key: "CONFIG", Sensitive: true, Env: true, Value: `{"host": "primary", "api_key": "lime"}`},
		{Key: "STAGE", Sensitive: true, Env: true, Value: "production"},
		{Key: "DB_PASSWORD", Sensitive: true, Env: true, Value: "peach"},
		{Key: "TF_VAR_stage", Sensitive: true, Env: true, Value: "lemon"},
		{Key: "whole", Sensitive: true, Value: "mango"},
		{Key: "list", Sensitive: true, HCL: true, Value: `["melon"]`},
	}}
	words := strings.Fields("postgres plum pear 4711 5432 west verbose shop fig grape primary lime mango melon production peach lemon")
	secrets := inputs.Secrets()
	hidden := secrets.Collect().Index()
	plain := slices.DeleteFunc(slices.Clone(words), func(word string) bool {
		return slices.Contains(secrets.Texts(), word) || hidden.In(word)
	})
	if want := []string{"postgres", "5432", "west", "shop", "primary"}; !slices.Equal(plain, want) {
		t.Errorf("got the plain members %q, want %q", plain, want)
	}

	search := inputs.CollectSecrets().ClearText()
	search.Literal(strings.Join(words, " "))
	if got, want := slices.Sorted(maps.Keys(search.Found)), []string{"grape", "production", "verbose"}; !slices.Equal(got, want) {
		t.Errorf("got %q in clear, want %q", got, want)
	}
}

func TestLinesOfPlainMembers(t *testing.T) {
	const document = "{\n  user = \"postgres\"\n  port = 5432\n  password = \"kettle-7731\"\n}"
	const want = "{\n  user = \"postgres\"\n  port = 5432\n  (sensitive)\n}"
	secrets := Inputs{Variables: []Variable{{Key: "db", Value: document, Sensitive: true, HCL: true}}}.Secrets()
	for name, mask := range map[string]func(string) string{
		"log":                      secrets.ForLog().Text,
		"message":                  secrets.ForMessage(),
		"log without the literals": secrets.ExceptLiterals([]string{"other"}).ForLog().Text,
	} {
		if got := mask(document); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestWithoutPublished(t *testing.T) {
	earlier := Inputs{Variables: []Variable{{Key: "domain", Value: "example.com", Sensitive: true}}}
	for name, c := range map[string]struct {
		now    Variable
		masked bool
	}{
		"stored as plain": {Variable{Key: "domain", Value: "example.com"}, false},
		"still sensitive": {Variable{Key: "domain", Value: "example.com", Sensitive: true}, true},
		"another value":   {Variable{Key: "domain", Value: "example.org"}, true},
		"another name":    {Variable{Key: "zone", Value: "example.com"}, true},
		"given to a run":  {Variable{Key: "domain", Value: "example.com", OfRun: true}, true},
	} {
		texts := earlier.WithoutPublished(Inputs{Variables: []Variable{c.now}}).Secrets().Texts()
		if slices.Contains(texts, "example.com") != c.masked {
			t.Errorf("%s: got the secrets %q", name, texts)
		}
	}
}
