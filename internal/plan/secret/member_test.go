package secret

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

func mustParse(t *testing.T, text string) any {
	t.Helper()
	v, err := planjson.Parse(text)
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return v
}

// checkDocument collects a secret document in each form that it can take, and checks that a copy of text is masked or not.
func checkDocument(t *testing.T, name, document, text string, hidden bool) {
	t.Helper()
	object := mustParse(t, document)
	for form, collect := range map[string]func(Collector){
		"marked object":   func(c Collector) { c.MarkedAs(name, object, true) },
		"marked JSON":     func(c Collector) { c.MarkedAs(name, document, true) },
		"variable":        func(c Collector) { c.Variable(name, object) },
		"JSON in base64":  func(c Collector) { c.Variable(name, base64.StdEncoding.EncodeToString([]byte(document))) },
		"JSON in a list":  func(c Collector) { c.Variable(name, []any{document}) },
		"JSON in objects": func(c Collector) { c.Variable("outer", map[string]any{name: document}) },
	} {
		c := Collector{}
		collect(c)
		set := c.Index()
		if got := set.Redact("<" + text + ">"); strings.Contains(got, text) == hidden {
			t.Errorf("%s %s as %s: got %s, want hidden = %t", name, document, form, got, hidden)
		}
	}
}

func TestSettingsAreShown(t *testing.T) {
	for _, member := range [][2]string{
		{"host", "shop-green.c1x2y3z4w5v6.us-east-1.rds.amazonaws.com"},
		{"DB_HOST", "db01"},
		{"endpoint", "https://A1B2C3D4E5F60718293A4B5C6D7E8F90.gr7.eu-west-1.eks.amazonaws.com"},
		{"address", "203.0.113.7:5432"},
		{"username", "shop"},
		{"user", "shop_admin2024"},
		{"dbname", "shop"},
		{"database", "shop_production_eu_v2"},
		{"dbInstanceIdentifier", "shop-dev-20261001093142036600000001"},
		{"bucket", "shop-exports-a1b2c3d4"},
		{"port", "5432"},
		{"engine", "aurora-postgresql"},
		{"engine_version", "16.4"},
		{"region", "eu-central-1"},
		{"LOG_LEVEL", "DEBUG"},
		{"queue_url", "https://sqs.eu-west-1.amazonaws.com/123456789012/shop-dev-orders"},
		{"jdbc_url", "jdbc:postgresql://db.example.com:5432/shop"},
		{"image", "123456789012.dkr.ecr.eu-west-1.amazonaws.com/shop/web:1.4.2"},
		{"client_email", "deploy@shop-123456.iam.gserviceaccount.com"},
		{"tenant_id", "0b7e3c52-9f41-4d6a-8c25-71e0a9d4f3b6"},
		{"account_id", "123456789012"},
		{"kms_key_arn", "arn:aws:kms:eu-west-1:123456789012:key/0b7e3c52-9f41-4d6a-8c25-71e0a9d4f3b6"},
		{"secret", "arn:aws:secretsmanager:eu-west-1:123456789012:secret:shop-Ab12Cd"},
		{"key_name", "deploy-eu"},
		{"auth_user", "shop"},
		{"primary", "db.internal.example.com"},
		{"team", "payments"},
		{"logs", "/ecs/shop-dev"},
		{"network", "vpc-0a1b2c3d4e5f60718"},
		{"allowed", "198.51.100.0/24"},
	} {
		document := fmt.Sprintf(`{%q:%q,"password":"swordfish"}`, member[0], member[1])
		for _, name := range []string{"secret_string", "db_credentials"} {
			checkDocument(t, name, document, member[1], false)
			checkDocument(t, name, document, "swordfish", true)
		}
	}
}

func TestCredentialsStayHidden(t *testing.T) {
	for _, member := range [][2]string{
		// By name.
		{"password", "shop"},
		{"adminPass", "db.example.com"},
		{"api_key", "orders"},
		{"pin", "4711"},
		{"secret_id", "app-one"},
		{"licence", "gold-plan"},
		{"dsn", "db.example.com"},
		{"externalId", "partner"},
		{"webhook_url", "https://chat.example.com/hooks/deploys"},
		{"value", "swordfish"},
		{"args", "swordfish"},
		// By value, under an innocent name.
		{"p", "hunter2"},
		{"note", "correct horse"},
		{"note", "correct-horse-battery-staple"},
		{"note", "my-secret"},
		{"stripe", "Xk29dmQp81LzTw"},
		{"datadog", "3f9a1c7e5b2d48f6a0c4e8b1d7f3a5c9"},
		{"postmark", "0b7e3c52-9f41-4d6a-8c25-71e0a9d4f3b6"},
		{"card", "4111-1111-1111-1111"},
		{"door", "83920174"},
		{"basic", "admin:swordfish"},
		{"basic", "admin:1234"},
		{"mail", "p@ss.word"},
		{"blob", "q7Zk/Lm2x+Vb9T=="},
		{"join", "abcdef.0123456789abcdef"},
		// By value, under the name of a setting.
		{"user", "AKIAQ3EXAMPLE7KEY4ID"},
		{"user", "0b7e3c52-9f41-4d6a-8c25-71e0a9d4f3b6"},
		{"username", "3f9a1c7e5b2d48f6a0c4e8b1d7f3a5c9"},
		{"name", "glpat-abcdefgh-ijklmnop-qrstuvwx"},
		{"host", "admin:swordfish@db.example.com"},
		{"database", "Xk29dmQp81LzTw"},
		{"url", "postgres://shop:swordfish@db.example.com/shop"},
		{"url", "https://api.example.com/v1?sig=swordfish"},
		{"url", "https://3f9a1c7e5b2d@errors.example.com/12"},
		{"url", "https://ping.example.com/0b7e3c52-9f41-4d6a-8c25-71e0a9d4f3b6"},
		{"endpoint", "https://hooks.slack.com/services/T01/B02/abc"},
		{"description", "the password: swordfish"},
	} {
		checkDocument(t, "config", fmt.Sprintf(`{%q:%q,"pwd":"another"}`, member[0], member[1]), member[1], true)
	}
}

func TestPlaceOfAMember(t *testing.T) {
	for _, c := range []struct {
		name, document, text string
		hidden               bool
	}{
		{"passwords", `{"ann":"swordfish"}`, "swordfish", true},
		{"passwords", `{"user":"swordfish","admin":"other"}`, "swordfish", true},
		{"secrets", `{"db":"swordfish"}`, "swordfish", true},
		{"config", `{"users":{"ann":"swordfish"}}`, "swordfish", true},
		{"config", `{"tokens":{"ci":{"current":"swordfish"}}}`, "swordfish", true},
		{"config", `{"host":"swordfish","password":"swordfish"}`, "swordfish", true},
		{"config", `{"host":["db.example.com","Xk29dmQp81LzTw"]}`, "Xk29dmQp81LzTw", true},
		{"config", `{"url":"postgres://shop:Xk29dmQp81@db.example.com/shop"}`, "Xk29dmQp81", true},
		{"config", `{"url":"postgres://shop:Xk29dmQp81@db.example.com/shop"}`, "db.example.com", false},
		{"config", `{"db":"{\"dbname\":\"shop\",\"password\":\"swordfish\"}"}`, "swordfish", true},
		{"config", `{"db":"{\"dbname\":\"shop\",\"password\":\"swordfish\"}"}`, "shop", false},
		{"config", `{"port":5432,"pin":4711}`, "5432", false},
		{"config", `{"port":5432,"pin":4711}`, "4711", true},
		{"container_definitions", `[{"environment":[{"name":"DB_PASSWORD","value":"swordfish"}]}]`, "swordfish", true},
		{"container_definitions", `[{"environment":[{"name":"DB_PASSWORD","value":"swordfish"}]}]`, "DB_PASSWORD", false},
		{"container_definitions", `[{"environment":[{"name":"DB_NAME","value":"shop"}]}]`, "shop", false},
		{"container_definitions", `[{"command":["redis-server","--requirepass","swordfish"]}]`, "swordfish", true},
		{"account_key", `{"project_id":"shop-123456","private_key":"swordfish","other":"plum"}`, "shop-123456", false},
		{"account_key", `{"project_id":"shop-123456","private_key":"swordfish","other":"plum"}`, "plum", true},
		// Keys.
		{"passwords", `{"app-user":"swordfish"}`, "app-user", false},
		{"config", `{"dbClusterIdentifier":"a","DB_HOST":"b"}`, "dbClusterIdentifier DB_HOST", false},
		{"config", `{"Xk29dmQp81LzTw":"ann"}`, "Xk29dmQp81LzTw", true},
		{"config", `{"tok-8f3a9c2b":"ann"}`, "tok-8f3a9c2b", true},
	} {
		checkDocument(t, c.name, c.document, c.text, c.hidden)
	}
}

// TestMemberWithAnotherMark checks which other places make a document's plain member a secret.
func TestMemberWithAnotherMark(t *testing.T) {
	const document = `{"dbname":"shop","team":"plum","password":"swordfish"}`
	for name, c := range map[string]struct {
		collect func(Collector)
		text    string
		hidden  bool
	}{
		"the document itself":     {func(Collector) {}, document, true},
		"read from the document":  {func(c Collector) { c.MarkedAs("db_name", "shop", true) }, "shop", false},
		"not in the document":     {func(c Collector) { c.MarkedAs("db_name", "other", true) }, "other", true},
		"not a setting there":     {func(c Collector) { c.MarkedAs("db_name", "plum", true) }, "plum", true},
		"marked under any name":   {func(c Collector) { c.MarkedAs("value", "shop", true) }, "shop", true},
		"marked as a password":    {func(c Collector) { c.MarkedAs("password", "shop", true) }, "shop", true},
		"a sensitive variable":    {func(c Collector) { c.Variable("db_name", "shop") }, "shop", true},
		"an element of a list":    {func(c Collector) { c.Variable("hosts", `["pear"]`) }, "pear", true},
		"given to the run":        {func(c Collector) { c.All("shop") }, "shop", true},
		"in a nameless document":  {func(c Collector) { c.All(`{"ann":"pear"}`) }, "pear", true},
		"setting of such a value": {func(c Collector) { c.All(`{"host":"pear"}`) }, "pear", false},
	} {
		first, second := Collector{}, Collector{}
		first.MarkedAs("secret_string", document, true)
		c.collect(second)
		for _, both := range []Collector{first.With(second), second.With(first)} {
			if set := both.Index(); set.In(c.text) != c.hidden {
				t.Errorf("%s: want hidden = %t for %s", name, c.hidden, c.text)
			}
		}
	}
}

// TestOutputsAgree checks that every mask of a catalog hides the password and shows the settings.
func TestOutputsAgree(t *testing.T) {
	const settings = "shop_admin at shop.c1x2y3z4w5v6.us-east-1.rds.amazonaws.com"
	c := Collector{}
	c.MarkedAs("secret_string", `{"user":"shop_admin","host":"shop.c1x2y3z4w5v6.us-east-1.rds.amazonaws.com","p":"Xk29dmQp81"}`, true)
	catalog := c.Catalog()
	for name, mask := range map[string]func(string) string{"log": catalog.ForLog().Text, "message": catalog.ForMessage()} {
		if got := mask(settings + " with Xk29dmQp81"); got != settings+" with (sensitive)" {
			t.Errorf("%s: got %s", name, got)
		}
	}
	if index := catalog.ForIndex(); index.Holds(settings) || !index.Holds("id-Xk29dmQp81") {
		t.Error("the index must omit the password and nothing else")
	}
}
