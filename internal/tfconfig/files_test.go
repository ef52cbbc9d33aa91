package tfconfig

import (
	"slices"
	"strings"
	"testing"
)

func TestFiles(t *testing.T) {
	for _, tc := range []struct{ name, names, tofu, terraform string }{
		{"all extensions", "a.tf b.tf.json c.tofu d.tofu.json", "a.tf b.tf.json c.tofu d.tofu.json", "a.tf b.tf.json"},
		{"a .tofu file replaces its .tf file", "main.tf main.tofu", "main.tofu", "main.tf"},
		{"a .tofu.json file replaces its .tf.json file", "main.tf.json main.tofu.json", "main.tofu.json", "main.tf.json"},
		{"a file does not replace one of the other syntax", "a.tf a.tofu.json b.tf.json b.tofu", "a.tf a.tofu.json b.tf.json b.tofu", "a.tf b.tf.json"},
		{"a stem with dots", "a.b.tf a.b.tofu a.tf", "a.b.tofu a.tf", "a.b.tf a.tf"},
		{"overrides come last", "a_override.tf override.tf.json z.tf", "z.tf a_override.tf override.tf.json", "z.tf a_override.tf override.tf.json"},
		{"an override replaces an override", "override.tf override.tofu z.tf", "z.tf override.tofu", "z.tf override.tf"},
		{"names that resemble overrides", "a_override.b.tf myoverride.tf z.tf", "a_override.b.tf myoverride.tf z.tf", "a_override.b.tf myoverride.tf z.tf"},
		{"hidden files and editor backups", "#a.tf# .a.tf .tf a.tf.bak a.tf~", "", ""},
		{"other files", "a.TF a.json a.tf.json.json a.tftest.hcl a.tfvars tf", "", ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			for tool, want := range map[string]string{"tofu": tc.tofu, "": tc.tofu, "terraform": tc.terraform} {
				if got := strings.Join(Files(strings.Fields(tc.names), tool), " "); got != want {
					t.Errorf("tool %q: got %q, want %q", tool, got, want)
				}
			}
		})
	}
}

func TestFileNames(t *testing.T) {
	type kind struct{ extension, native, tofuOnly, override bool }
	for name, want := range map[string]kind{
		"app/main.tf":              {extension: true, native: true},
		"app/.hidden.tf":           {extension: true, native: true},
		"main.tf.json":             {extension: true},
		"main.tofu":                {extension: true, native: true, tofuOnly: true},
		"app/a_override.tofu.json": {extension: true, tofuOnly: true, override: true},
		"app/override.tf":          {extension: true, native: true, override: true},
		"a_override/main.tf":       {extension: true, native: true},
		"app.tofu/README":          {},
		"main.json":                {},
	} {
		if got := (kind{HasExtension(name), IsNative(name), IsTofuOnly(name), IsOverride(name)}); got != want {
			t.Errorf("%s: got %+v, want %+v", name, got, want)
		}
	}
}

func TestAutoVarFiles(t *testing.T) {
	names := strings.Fields("z.auto.tfvars terraform.tfvars.json prod.tfvars auto.tfvars terraform.tfvars a.auto.tfvars.json main.tf")
	want := strings.Fields("terraform.tfvars terraform.tfvars.json a.auto.tfvars.json z.auto.tfvars")
	if got := AutoVarFiles(names); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
