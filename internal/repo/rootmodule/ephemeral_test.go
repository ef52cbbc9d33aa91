package rootmodule

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
)

func TestMayHaveEphemeralResources(t *testing.T) {
	const (
		ephemeral = `ephemeral "a" "b" {}`
		local     = `module "m" { source = "./m" }`
		remote    = `module "m" { source = "example/m/aws" }`
		manifest  = `{"Modules": [{"Key": "m", "Dir": "m"}]}`
	)
	for _, c := range []struct {
		name  string
		files map[string]string
		want  bool
	}{
		{"none", map[string]string{"main.tf": local, "m/main.tf": `variable "v" { ephemeral = true }`}, false},
		{"in the root module", map[string]string{"main.tf": ephemeral}, true},
		{"in JSON", map[string]string{"main.tf.json": `{"ephemeral": {"a": {"b": {}}}}`}, true},
		{"in a local module", map[string]string{"main.tf": local, "m/main.tf": ephemeral}, true},
		{"in an installed module", map[string]string{"main.tf": remote, "modules/modules.json": manifest, "m/main.tf": ephemeral}, true},
		{"none in an installed module", map[string]string{"main.tf": remote, "modules/modules.json": manifest, "m/main.tf": ""}, false},
		{"module is not installed", map[string]string{"main.tf": remote}, true},
		{"calls are too deep", map[string]string{"main.tf": `module "m" { source = "./" }`}, true},
	} {
		dir := t.TempDir()
		for name, text := range c.files {
			path := filepath.Join(dir, name)
			testkit.Must(t, os.MkdirAll(filepath.Dir(path), 0o700))
			testkit.Must(t, os.WriteFile(path, []byte(text), 0o600))
		}
		if got := MayHaveEphemeralResources(dir, dir, "terraform"); got != c.want {
			t.Errorf("%s: got %t", c.name, got)
		}
	}
}
