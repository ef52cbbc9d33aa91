package tfconfig

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/hashicorp/hcl/v2"
)

func TestLoad(t *testing.T) {
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"a_override.tf":     `variable "override" {}`,
		"broken.tf":         "variable \"recovered\" {}\n<<<<<<<",
		"broken.tf.json":    `{"variable": `,
		"deep.tf":           "variable \"deep\" {}\nx = " + strings.Repeat("[", nestingMax+1),
		"directory.tf/a.tf": `variable "nested" {}`,
		"json.tf.json":      `{"variable": {"json": {}}, "output": {"other": {}}}`,
		"main.tf":           `variable "shadowed" {}`,
		"main.tofu":         "variable \"native\" {}\noutput \"other\" {}",
		"unreadable.tf":     `variable "unread" {}`,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	entries, err := files.ReadDir(".")
	if err != nil {
		t.Fatal(err)
	}
	read := func(name string) ([]byte, error) {
		if name == "unreadable.tf" {
			return nil, fs.ErrPermission
		}
		return files.ReadFile(name)
	}

	schema := &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "variable", LabelNames: []string{"name"}}}}
	var got []string
	for _, file := range Load(entries, "tofu", read) {
		blocks, valid := file.Blocks(schema)
		var labels []string
		for _, block := range blocks {
			labels = append(labels, block.Labels...)
		}
		got = append(got, fmt.Sprintf("%s %v valid=%t", file.Name, labels, valid))
	}
	want := []string{
		"broken.tf [recovered] valid=false",
		"broken.tf.json [] valid=false",
		"deep.tf [] valid=false",
		"json.tf.json [json] valid=true",
		"main.tofu [native] valid=true",
		"unreadable.tf [] valid=false",
		"a_override.tf [override] valid=true",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
