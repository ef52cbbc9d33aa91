package configreport_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/configreport"
	"github.com/assize-iac/assize/internal/settings"
)

func listSettings(t *testing.T, root, dir string, getenv func(string) string) api.Config {
	t.Helper()
	r, err := settings.ParseRoot("assize.yaml", []byte(root))
	if err != nil {
		t.Fatal(err)
	}
	d, err := settings.ParseDirectory("a/.assize.yaml", []byte(dir))
	if err != nil {
		t.Fatal(err)
	}
	e, err := settings.Resolve(r, "a", d, "", "")
	if err == nil {
		err = e.Override(getenv)
	}
	if err != nil {
		t.Fatal(err)
	}
	return configreport.List(r, nil, e, nil)
}

// TestNoSecret checks that values with secret-like names are never shown
// (docs/reference/configuration.md#inspecting-settings).
func TestNoSecret(t *testing.T) {
	t.Parallel()
	c := listSettings(t, `
backend_config: [secret_key=canary-1, "conn_str=postgres://u:canary-2@h", encryption_key=canary-7, empty_token=]
env:
  PG_CONN_STR: {plan: host=canary-8}
  TF_ENCRYPTION: 'key_provider "static" "a" { key = "canary-9" }'
  GOOGLE_ENCRYPTION_KEY: canary-a
  GOOGLE_CLOUD_KEYFILE_JSON: canary-d
  AZURE_STORAGE_KEY: canary-e
  ARM_CLIENT_CERTIFICATE: canary-f
  DATABASE_URL: postgres://u:canary-b@h/d
  STORAGE: AccountName=a;AccountKey=canary-c==;Suffix=b
  DB_PASSWORD: canary-2
  APP_TOKEN: {plan: canary-3, apply: canary-31}
  api_key: "canary-4"
  URL: "https://canary-3/canary-31/canary-2"
`, "workspace: x-canary-2\nenvironment: 'y {{ .Name }} canary-4'\n", func(name string) string {
		return map[string]string{"ASSIZE_BACKEND_CONFIG": "sas_token=canary-5,access_key=canary-6"}[name]
	})
	var text strings.Builder
	if err := configreport.Text(&text, c); err != nil {
		t.Fatal(err)
	}
	data, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	for _, out := range []string{text.String(), string(data)} {
		if strings.Contains(out, "canary") {
			t.Error(out)
		}
		for _, want := range []string{"sas_token=(sensitive)", "postgres://u:(sensitive)@h", "https://(sensitive)/(sensitive)/(sensitive)", "x-(sensitive)", "empty_token="} {
			if !strings.Contains(out, want) {
				t.Errorf("no %s in\n%s", want, out)
			}
		}
	}
}

// TestValuesAreEscaped checks that a value cannot control the terminal or add a line.
func TestValuesAreEscaped(t *testing.T) {
	t.Parallel()
	c := listSettings(t, `env: {A: "\e[31m\n::error::x"}`, "", func(string) string { return "" })
	var text strings.Builder
	if err := configreport.Text(&text, c); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(text.String(), "\x1b") || strings.Contains(text.String(), "\n::") {
		t.Errorf("%q", text.String())
	}
}

func TestStateNameIsNoSecret(t *testing.T) {
	t.Parallel()
	c := listSettings(t, "backend_config: [secret_suffix=payments]", "", func(string) string { return "" })
	var text strings.Builder
	if err := configreport.Text(&text, c); err != nil || !strings.Contains(text.String(), "secret_suffix=payments") {
		t.Errorf("got %v:\n%s", err, &text)
	}
}
