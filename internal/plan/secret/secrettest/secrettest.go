// Package secrettest holds the table of the masking tests: one secret from each source, in each
// encoding, beside words that must stay readable. Each execution path has a TestMasking that sends
// it through its outputs (docs/reference/plans.md#sensitive-values).
package secrettest

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"html"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A Source is a place from which a run learns a secret.
type Source string

// The sources from which a run learns a secret.
const (
	Environment Source = "environment" // a variable with a secret-like name
	Server      Source = "server"      // a sensitive variable on the server
	Declared    Source = "declared"    // a member of a variable that is declared sensitive
	Ephemeral   Source = "ephemeral"   // a variable that no plan records
	Marked      Source = "marked"      // an attribute of the plan
	Upstream    Source = "upstream"    // an output of another state
	Stored      Source = "stored"      // an attribute of the state
)

// Value returns the test secret for this source. It is chosen so that every encoding changes its text.
func (s Source) Value() string { return `<"it's>&/ ${x}???Kx81` + string(s) + "Vb27" }

// Readable must never be masked. Its words are also settings in [Configuration]'s sensitive object,
// or values in [Environ].
const Readable = "aws_db_instance.postgres runs postgres on 5432 for 3600 seconds: true"

var encodings = []struct {
	name   string
	encode func(string) string
}{
	{"plain", func(s string) string { return s }},
	{"JSON", Quote},
	{"nested JSON", func(s string) string { return Quote(Quote(s)) }},
	{"JSON with slashes", func(s string) string { return strings.ReplaceAll(Quote(s), "/", `\/`) }},
	{"Go", strconv.QuoteToASCII},
	{"HCL", quoteHCL},
	{"YAML", strings.NewReplacer("'", "''").Replace},
	{"Python", strings.NewReplacer("'", `\'`).Replace},
	{"XML", html.EscapeString},
	{"URL", url.QueryEscape},
	{"URL with slashes", func(s string) string { return strings.NewReplacer("%2F", "/", "+", "%20").Replace(url.QueryEscape(s)) }},
	{"hexadecimal", func(s string) string { return hex.EncodeToString([]byte(s)) }},
	{"base64", func(s string) string { return base64.StdEncoding.EncodeToString([]byte("u:" + s)) }},
	{"base64 of lines", func(s string) string { return base64.StdEncoding.EncodeToString([]byte("a\n" + s)) }},
	{"base64url", func(s string) string { return base64.RawURLEncoding.EncodeToString([]byte(s)) }},
}

// Quote returns s as a JSON string.
func Quote(s string) string {
	quoted, _ := json.Marshal(s) // a string always encodes
	return string(quoted)
}

func quoteHCL(s string) string { return strings.ReplaceAll(strconv.Quote(s), "${", "$${") }

// Copies returns the source's secret in every encoding, followed by [Readable].
func (s Source) Copies() (copies []string) {
	for _, e := range encodings {
		copies = append(copies, e.encode(s.Value()))
	}
	return append(copies, Readable)
}

// Text returns the copies, one on each line.
func (s Source) Text() string { return strings.Join(s.Copies(), "\n") + "\n" }

// Check fails if an output of the copies shows one of them, or lacks [Readable]. It looks for each
// copy's longest word, which survives the output's own escaping.
func (s Source) Check(t *testing.T, name, output string) {
	t.Helper()
	var shown []string
	for _, e := range encodings {
		words := regexp.MustCompile(`[[:alnum:]]+`).FindAllString(e.encode(s.Value()), -1)
		if strings.Contains(output, slices.MaxFunc(words, func(a, b string) int { return len(a) - len(b) })) {
			shown = append(shown, e.name)
		}
	}
	if len(shown) > 0 {
		t.Errorf("%s shows the %s secret, in one of %q:\n%s", name, s, shown, output)
	}
	if !strings.Contains(output, Readable) {
		t.Errorf("%s with the %s secret lacks %q:\n%s", name, s, Readable, output)
	}
}

// Environ returns variables with secret-like names, of which one holds a secret.
func Environ() []string {
	return []string{"API_TOKEN=" + Environment.Value(), "TOKEN_TTL=3600", "USE_TOKEN=true"}
}

// Configuration returns a root module with the Declared and Ephemeral secrets.
func Configuration() string {
	return fmt.Sprintf(`
variable "db" {
  sensitive = true
  default   = { user = "postgres", port = 5432, password = %s }
}
variable "session" {
  ephemeral = true
  default   = %s
}
resource "aws_db_instance" "postgres" {
  engine = "postgres"
  port   = 5432
}
`, quoteHCL(Declared.Value()), quoteHCL(Ephemeral.Value()))
}

// State returns a state file with the Stored secret.
func State() string {
	return `{"version":4,"serial":1,"lineage":"l","resources":[{"mode":"managed","type":"a","name":"b","instances":[
		{"attributes":{"v":` + Quote(Stored.Value()) + `},"sensitive_attributes":[[{"type":"get_attr","value":"v"}]]}]}]}`
}

// Plan returns a plan with the Declared, Marked, Upstream and Stored secrets, and with unmarked tags.
func Plan(tags ...string) string {
	var members []string
	for i, tag := range tags {
		members = append(members, fmt.Sprintf(`"t%d":%s`, i, Quote(tag)))
	}
	return fmt.Sprintf(`{"format_version":"1.2","terraform_version":"1.12.6","planned_values":{},
	"variables":{"db":{"value":{"user":"postgres","port":5432,"password":%s}}},
	"resource_changes":[
		{"address":"aws_db_instance.postgres","mode":"managed","type":"aws_db_instance","name":"postgres",
		 "change":{"actions":["create"],"after":{"engine":"postgres","port":5432,"v":%s},"after_sensitive":{"v":true}}},
		{"address":"a.copies","mode":"managed","type":"a","name":"copies","change":{"actions":["create"],"after":{"tags":{%s}}}}],
	"prior_state":{"values":{"root_module":{"resources":[
		{"address":"data.terraform_remote_state.up","mode":"data","type":"terraform_remote_state","name":"up","values":{"outputs":{"db_password":%s}}},
		{"address":"a.b","mode":"managed","type":"a","name":"b","values":{"v":%s},"sensitive_values":{"v":true}}]}}},
	"configuration":{"root_module":{"variables":{"db":{"sensitive":true}},"resources":[
		{"address":"aws_db_instance.postgres","mode":"managed","type":"aws_db_instance","name":"postgres",
		 "expressions":{"engine":{"constant_value":"postgres"},"port":{"constant_value":5432}}}]}}}`,
		Quote(Declared.Value()), Quote(Marked.Value()), strings.Join(members, ","), Quote(Upstream.Value()), Quote(Stored.Value()))
}
