package plan_test

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/estatetest"
)

func removeSecrets(t *testing.T, raw []byte) (original, fixture *plan.Plan) {
	t.Helper()
	original, err := plan.Decode(raw)
	if err != nil {
		t.Fatal(err)
	}
	data, err := original.WithoutSecrets()
	if err != nil {
		t.Fatal(err)
	}
	if fixture, err = plan.Decode(data); err != nil {
		t.Fatal(err)
	}
	return original, fixture
}

func TestRecordedPlansWithoutSecrets(t *testing.T) {
	t.Parallel()
	credentials := estatetest.PlatformCredentials(t)
	for i, r := range estatetest.Recordings() {
		if !r.IsPlatform() && i%8 != 0 {
			continue
		}
		raw := estatetest.Plan(t, r.Name)
		original, fixture := removeSecrets(t, raw)
		for _, credential := range append(estatetest.ListCredentials(t, raw), credentials...) {
			if bytes.Contains(fixture.Raw, []byte(credential)) {
				t.Errorf("%s: the fixture has the credential %s", r.Name, credential)
			}
		}
		if !reflect.DeepEqual(original.Summary(), fixture.Summary()) {
			t.Errorf("%s: the summary is %v, want %v", r.Name, fixture.Summary(), original.Summary())
		}
	}
}

func TestWithoutSecrets(t *testing.T) {
	t.Parallel()
	_, fixture := removeSecrets(t, []byte(`{"format_version": "1.2", "terraform_version": "1.11.0",
		"variables": {"value": {"value": "plain"}, "pin": {"value": 4711}, "api_token": {"value": "unmarked-word"}},
		"planned_values": {"root_module": {}},
		"resource_changes": [{"address": "db.main", "mode": "managed", "type": "db", "name": "main", "change": {"actions": ["update"],
			"before": {"password": "old-phrase"}, "before_sensitive": {"password": true},
			"after": {"password": "new-phrase", "copy": "new-phrase", "url": "db://u:new-phrase@host", "mode": "update", "port": 5432},
			"after_sensitive": {"password": true, "mode": true}, "after_unknown": {}}}],
		"configuration": {"provider_config": {"db": {"name": "db", "expressions": {"password": {"constant_value": "login-word"}}}},
			"root_module": {"variables": {"pin": {"sensitive": true, "default": 1234}}}}}`))
	for _, secret := range []string{"phrase", "4711", "1234", "unmarked-word", "login-word"} {
		if strings.Contains(string(fixture.Raw), secret) {
			t.Errorf("%s is in\n%s", secret, fixture.Raw)
		}
	}
	change := fixture.Changes[0]
	before, after := change.Before.(map[string]any), change.After.(map[string]any)
	if after["password"] != after["copy"] || after["password"] == before["password"] {
		t.Errorf("the placeholders do not compare as the secrets do: %v, %v", before, after)
	}
	if change.Action != plan.Update || after["url"] != "db://u:(sensitive)@host" || fixture.Variables["value"] != "plain" {
		t.Errorf("more than the secrets was replaced:\n%s", fixture.Raw)
	}
}
