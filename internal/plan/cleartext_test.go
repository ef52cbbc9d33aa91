package plan_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
)

// A clearPlan has a sensitive variable and one resource, test.NAME, with the attribute "setting".
type clearPlan struct {
	variable, name, key, forEach string
	value, marks, expression     string
}

func (c clearPlan) decode(t *testing.T, sensitive bool) *plan.Plan {
	t.Helper()
	name := cmp.Or(c.name, "a")
	return mustDecode(t, fmt.Sprintf(`{"format_version":"1.2","variables":{"db":{"value":%s}},
		"resource_changes":[{"address":%q,"mode":"managed","type":"test","name":%q,
			"change":{"actions":["create"],"after":{"setting":%s},"after_sensitive":{"setting":%s}}}],
		"configuration":{"root_module":{"variables":{"db":{"sensitive":%t,"default":%[1]s}},
			"resources":[{"address":"test.%[3]s","expressions":{%[7]s},"for_each_expression":%[8]s}]}}}`,
		cmp.Or(c.variable, "null"), "test."+name+c.key, name, cmp.Or(c.value, "null"), cmp.Or(c.marks, "false"), sensitive, c.expression, cmp.Or(c.forEach, "null")))
}

func TestClearText(t *testing.T) {
	t.Parallel()
	const (
		// Nothing says that these arguments are no secrets.
		database = `{"args":["postgres",5432,"db-1.example.com","setting"],"password":"swordfish"}`
		local    = `"setting":{"references":["local.x"]}`
		resource = `"setting":{"references":["test.other.output","test.other"]}`
	)
	constant := func(value string) string { return `"setting":{"constant_value":` + value + `}` }
	for name, c := range map[string]struct {
		plan       clearPlan
		text, want string
	}{
		"nowhere in clear":   {clearPlan{variable: database}, "postgres 5432", "(sensitive) (sensitive)"},
		"resource name":      {clearPlan{variable: database, name: "postgres"}, "postgres 5432", "postgres (sensitive)"},
		"attribute name":     {clearPlan{variable: database}, "setting", "setting"},
		"port":               {clearPlan{variable: database, value: `{"port":5432}`, expression: constant(`{"port":5432}`)}, "5432 swordfish", "5432 (sensitive)"},
		"inside a literal":   {clearPlan{variable: database, value: `"tcp://db-1.example.com"`, expression: constant(`"tcp://db-1.example.com"`)}, "db-1.example.com", "db-1.example.com"},
		"for_each key":       {clearPlan{variable: database, key: `["db-1.example.com"]`}, "db-1.example.com", "db-1.example.com"},
		"copy in a key":      {clearPlan{variable: database, key: `["db-1.example.com"]`, forEach: `{"references":["local.x"]}`}, "db-1.example.com", "(sensitive)"},
		"common in a local":  {clearPlan{variable: database, value: `[5432,"db-1.example.com"]`, expression: local}, "5432 db-1.example.com", "5432 (sensitive)"},
		"another resource's": {clearPlan{variable: database, value: `5432`, expression: resource}, "5432", "(sensitive)"},
		"computed":           {clearPlan{variable: database, value: `5432`}, "5432", "(sensitive)"},
		"marked literal":     {clearPlan{value: `"swordfish"`, marks: "true", expression: constant(`"swordfish"`)}, "swordfish", "(sensitive)"},
		"sensitive()":        {clearPlan{value: `{"args":"postgres"}`, marks: "true", expression: `"setting":{}`}, "postgres", "(sensitive)"},
		"password in clear":  {clearPlan{variable: database, value: `"swordfish"`, expression: constant(`"swordfish"`)}, "swordfish", "(sensitive)"},
		"whole variable":     {clearPlan{variable: `"swordfish"`, value: `"swordfish"`, expression: constant(`"swordfish"`)}, "swordfish", "(sensitive)"},
		"map of passwords":   {clearPlan{variable: `{"passwords":{"ann":"swordfish"}}`, name: "swordfish"}, "swordfish", "(sensitive)"},
		"user and password": {clearPlan{variable: `{"user":"postgres","password":"postgres"}`, name: "postgres"},
			`test.postgres "test" "postgres" postgres`, `test.postgres "test" "postgres" (sensitive)`},
		"marked twice": {clearPlan{value: `["Xk-29-plum","Xk-29-plum"]`, marks: "[true,false]", expression: `"setting":{}`}, "Xk-29-plum", "(sensitive)"},
	} {
		p := c.plan.decode(t, true)
		if got := p.Redact(c.text); got != c.want || p.HasSecret(c.text) != (c.text != c.want) {
			t.Errorf("%s: got %q and HasSecret %t, want %q", name, got, p.HasSecret(c.text), c.want)
		}
	}
}

// The tool does not track a server's sensitive variable that the configuration does not mark.
func TestClearTextWithUnmarkedVariable(t *testing.T) {
	t.Parallel()
	values := secret.Collector{}
	values.Part([]string{"db", "args"}, "5432")
	for expression, want := range map[string]string{
		`{"constant_value":5432}`:                 "5432",
		`{"references":["var.db.port","var.db"]}`: "(sensitive)",
		`{"references":["local.port"]}`:           "(sensitive)",
	} {
		p := clearPlan{variable: `{"port":5432}`, value: "5432", expression: `"setting":` + expression}.decode(t, false)
		if got := p.WithVariables([]string{"db"}, values).WithSecrets(secret.Given("5432")).Redact("5432"); got != want {
			t.Errorf("%s: got %s, want %s", expression, got, want)
		}
	}
}
