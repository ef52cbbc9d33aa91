package rootmodule_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/tfconfig"
)

func TestStateEditsAreLiteralAndNeverDestroy(t *testing.T) {
	const id = `a"${file("x")}%{if}\ $${b}`
	o := api.Operation{Imports: []api.Import{{Address: `x.y["k"]`, ID: id}}, Remove: []string{"module.m"}}
	schema := &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "import"}, {Type: "removed"}}}
	for file, content := range map[string]string{"main.tf": "# no final newline", "main.tf.json": "{}"} {
		dir := fstest.MapFS{"a_override.tf": {}, file: {Data: []byte(content)}}
		for tool, keeps := range map[api.Tool]bool{{Name: "terraform", Version: "1.7.0"}: true, {Name: "tofu", Version: "1.10.0"}: true, {Name: "tofu", Version: "1.9.1"}: false} {
			name, edited, err := rootmodule.AddStateEdits(dir, tool, o)
			if err != nil || name != file || strings.Contains(string(edited), "destroy") != keeps {
				t.Fatalf("%v: got %s, %v:\n%s", tool, name, err, edited)
			}
			body, diags := tfconfig.Parse(edited, name)
			if diags.HasErrors() {
				t.Fatal(diags)
			}
			found, diags := body.Content(schema)
			if diags.HasErrors() || len(found.Blocks) != 2 {
				t.Fatalf("%v:\n%s", diags, edited)
			}
			attributes, _ := found.Blocks.OfType("import")[0].Body.JustAttributes()
			if got, diags := attributes["id"].Expr.Value(&hcl.EvalContext{}); diags.HasErrors() || got.AsString() != id {
				t.Errorf("%s: got the ID %#v, %v", file, got, diags)
			}
		}
		if _, _, err := rootmodule.AddStateEdits(dir, api.Tool{Name: "terraform", Version: "1.6.6"}, o); err == nil {
			t.Error("Terraform 1.6 has no removed block")
		}
	}
}
