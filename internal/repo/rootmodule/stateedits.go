package rootmodule

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// AddStateEdits returns the name and new content of one of the module's files, with an import or removed block for each import
// and removal of the operation. Their addresses must be valid. Like [UseCloud], it adds no file and keeps line numbers.
func AddStateEdits(dir fs.FS, tool api.Tool, o api.Operation) (name string, content []byte, err error) {
	switch {
	case len(o.Imports) > 0 && olderThan(tool, 5):
		return "", nil, fmt.Errorf("an import needs %s 1.5 or later, not %s; raise tool_version", tool.Name, tool.Version)
	case len(o.Remove) > 0 && olderThan(tool, 7):
		return "", nil, fmt.Errorf("a state removal needs %s 1.7 or later, not %s; raise tool_version", tool.Name, tool.Version)
	}
	entries, err := fs.ReadDir(dir, ".")
	if err != nil {
		return "", nil, err
	}
	names := tfconfig.Files(tfconfig.FileNames(entries), tool.Name)
	if len(names) == 0 {
		return "", nil, errors.New("the stack has no configuration file for the import or removed blocks")
	}
	// Add the blocks to the module's first file, because override files, which cannot have import or removed blocks,
	// are listed last.
	name = names[0]
	if content, err = fs.ReadFile(dir, name); err != nil {
		return "", nil, err
	}
	// Terraform destroys a removed resource unless the block says destroy = false. OpenTofu before 1.10 never destroys it,
	// and rejects that argument.
	keep := tool.Name != "tofu" || !olderThan(tool, 10)
	if tfconfig.IsJSON(name) {
		blocks, err := jsonStateEdits(o, keep)
		return name, appendJSONBody(content, blocks), err
	}
	return name, slices.Concat(content, nativeStateEdits(o, keep)), nil
}

// olderThan reports whether the tool's version is known to be below 1.minor.
func olderThan(tool api.Tool, minor int) bool {
	var major, own int
	_, err := fmt.Sscanf(tool.Version, "%d.%d", &major, &own)
	return err == nil && (major < 1 || major == 1 && own < minor)
}

func nativeStateEdits(o api.Operation, keep bool) (text []byte) {
	for _, i := range o.Imports {
		text = fmt.Appendf(text, "\nimport {\n  to = %s\n  id = %s\n}\n", i.Address, hclwrite.TokensForValue(cty.StringVal(i.ID)).Bytes())
	}
	var lifecycle string
	if keep {
		lifecycle = "  lifecycle {\n    destroy = false\n  }\n"
	}
	for _, address := range o.Remove {
		text = fmt.Appendf(text, "\nremoved {\n  from = %s\n%s}\n", address, lifecycle)
	}
	return text
}

func jsonStateEdits(o api.Operation, keep bool) ([]byte, error) {
	type object = map[string]any
	blocks := map[string][]object{}
	literal := strings.NewReplacer("${", "$${", "%{", "%%{") // Escape ${ and %{, because strings in .tf.json files are templates.
	for _, i := range o.Imports {
		blocks["import"] = append(blocks["import"], object{"to": i.Address, "id": literal.Replace(i.ID)})
	}
	for _, address := range o.Remove {
		block := object{"from": address}
		if keep {
			block["lifecycle"] = object{"destroy": false}
		}
		blocks["removed"] = append(blocks["removed"], block)
	}
	return json.MarshalIndent(blocks, "", "  ")
}
