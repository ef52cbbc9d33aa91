package rootmodule

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"slices"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/hclwrite"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// stateBlocks are the blocks inside a terraform block that say where the state is.
var stateBlocks = []string{"backend", "cloud", "state_store"}

var stateSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{
	{Type: "backend", LabelNames: []string{"type"}}, {Type: "cloud"}, {Type: "state_store", LabelNames: []string{"type"}},
}}

var terraformSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "terraform"}}}

// findStateBlocks returns the blocks of a file that say where the state is. valid is false for an unreadable or invalid file.
func findStateBlocks(file tfconfig.File) (blocks hcl.Blocks, valid bool) {
	outer, valid := file.Blocks(terraformSchema)
	for _, terraform := range outer {
		blocks = append(blocks, tfconfig.MatchBlocks(terraform.Body, stateSchema)...)
	}
	return blocks, valid
}

// UseCloud returns the new content of the files to change so that the module in dir keeps
// its state in a cloud workspace, on the host that TF_CLOUD_HOSTNAME names. It edits
// existing files, because fileset and archive_file would see an added override file.
// Line numbers in HCL files stay the same. The result is empty if there is no configuration.
func UseCloud(dir fs.FS, tool, organisation, workspace string) (map[string][]byte, error) {
	entries, err := fs.ReadDir(dir, ".")
	if err != nil {
		return nil, err
	}
	edited := map[string][]byte{}
	var target string // the file that gets the cloud block
	var content []byte
	for _, name := range tfconfig.Files(tfconfig.FileNames(entries), tool) {
		data, err := fs.ReadFile(dir, name)
		if err != nil {
			return nil, err
		}
		without, removed := removeStateBlocks(name, data)
		if removed {
			edited[name] = without
		}
		if target == "" || removed {
			target, content = name, without
		}
	}
	if target != "" {
		edited[target], err = addCloud(target, content, organisation, workspace)
	}
	return edited, err
}

// HasEmptyLocalBackend reports whether the module in dir declares a local backend without
// arguments, and no other place for its state.
func HasEmptyLocalBackend(dir fs.FS, tool string) bool {
	entries, err := fs.ReadDir(dir, ".")
	if err != nil {
		return false
	}
	var blocks []*hcl.Block
	for _, file := range tfconfig.Load(entries, tool, func(name string) ([]byte, error) { return fs.ReadFile(dir, name) }) {
		found, valid := findStateBlocks(file)
		if !valid {
			return false
		}
		blocks = append(blocks, found...)
	}
	if len(blocks) != 1 || blocks[0].Type != "backend" || blocks[0].Labels[0] != "local" {
		return false
	}
	arguments, diags := blocks[0].Body.JustAttributes()
	return len(arguments) == 0 && !diags.HasErrors()
}

// StateConfiguration returns a configuration file that has only the backend, cloud or state_store block of the module
// in dir. content is nil if the block refers to a variable, a local value or a path, because it could then mean
// another state in another directory.
func StateConfiguration(dir, tool string) (name string, content []byte, declared bool) {
	for _, file := range loadFiles(dir, tool) { // the block of the last file overrides the others
		blocks, _ := findStateBlocks(file) // the tool reports an unreadable or invalid file
		for _, block := range blocks {
			name, content = isolateStateBlock(block, file.Text)
		}
	}

	if referenceInBackend().Match(content) {
		content = nil
	}
	return name, content, name != ""
}

var referenceInBackend = lazy.Regexp(`[\s({=,\[](var|local|path)\.`)

func isolateStateBlock(block *hcl.Block, source []byte) (name string, content []byte) {
	text := hcl.RangeBetween(block.DefRange, bodyEnd(block.Body)).SliceBytes(source)
	if _, native := block.Body.(*hclsyntax.Body); native {
		return "main.tf", fmt.Appendf(nil, "terraform {\n%s\n}\n", text)
	}
	for _, key := range slices.Concat(block.Labels, []string{block.Type, "terraform"}) {
		text = fmt.Appendf(nil, "{%q: %s}", key, text)
	}
	return "main.tf.json", text
}

// WithoutBackend returns the text of a file without its backend block. The result is only for comparison,
// and may have invalid syntax.
func WithoutBackend(name string, data []byte) []byte {
	if !bytes.Contains(data, []byte("backend")) {
		return data
	}
	blocks, valid := findStateBlocks(tfconfig.File{Name: name, Text: data})
	for _, block := range blocks {
		if valid && block.Type == "backend" {
			return slices.Concat(data[:block.DefRange.Start.Byte], data[bodyEnd(block.Body).End.Byte:])
		}
	}
	return data
}

// removeStateBlocks returns a file without its backend, cloud and state_store blocks. It leaves a file with invalid syntax
// unchanged, so that the tool reports the error.
func removeStateBlocks(name string, data []byte) (_ []byte, removed bool) {
	if tfconfig.IsJSON(name) {
		return removeJSONStateBlocks(data)
	}
	parsed, diags := tfconfig.Parse(data, name)
	if diags.HasErrors() {
		return data, false
	}
	data = slices.Clone(data)
	for _, terraform := range parsed.(*hclsyntax.Body).Blocks {
		for _, block := range terraform.Body.Blocks {
			if terraform.Type == "terraform" && slices.Contains(stateBlocks, block.Type) {
				blankRange(data, block.Range())
				removed = true
			}
		}
	}
	return data, removed
}

// blankRange replaces a range with spaces and keeps its line breaks.
func blankRange(data []byte, r hcl.Range) {
	for i := r.Start.Byte; i < r.End.Byte; i++ {
		if data[i] != '\n' && data[i] != '\r' {
			data[i] = ' '
		}
	}
}

// removeJSONStateBlocks disables the backend, cloud and state_store blocks of a JSON file by renaming them to "//", which
// marks a comment. Decoding and encoding the file would lose duplicate keys and the order of provisioners.
func removeJSONStateBlocks(data []byte) (_ []byte, removed bool) {
	body, diags := tfconfig.Parse(data, "configuration.json")
	if diags.HasErrors() {
		return data, false
	}
	schema := &hcl.BodySchema{}
	for _, name := range stateBlocks {
		schema.Blocks = append(schema.Blocks, hcl.BlockHeaderSchema{Type: name})
	}
	data = slices.Clone(data)
	for _, terraform := range tfconfig.FindBlocks(body, "terraform") {
		for _, block := range tfconfig.MatchBlocks(terraform.Body, schema) {
			blankRange(data, block.TypeRange)
			copy(data[block.TypeRange.Start.Byte:], `"//"`)
			removed = true
		}
	}
	return data, removed
}

func addCloud(name string, data []byte, organisation, workspace string) ([]byte, error) {
	if !tfconfig.IsJSON(name) {
		quote := func(text string) []byte { return hclwrite.TokensForValue(cty.StringVal(text)).Bytes() }
		const block = "\nterraform {\n  cloud {\n    organization = %s\n    workspaces {\n      name = %s\n    }\n  }\n}\n"
		return fmt.Appendf(slices.Clip(data), block, quote(organisation), quote(workspace)), nil
	}
	type object = map[string]any
	block, err := json.Marshal(object{"terraform": object{"cloud": object{"organization": organisation, "workspaces": object{"name": workspace}}}})
	return appendJSONBody(data, block), err
}

// appendJSONBody adds the members of an object to a body in JSON syntax, which may be an
// object or an array of objects and may repeat a block's key.
func appendJSONBody(body, object []byte) []byte {
	body = bytes.TrimRight(body, " \t\r\n")
	if len(body) < 2 {
		return body // the body is invalid, which the tool reports
	}
	start, end := bytes.TrimRight(body[:len(body)-1], " \t\r\n"), body[len(body)-1]
	if end == '}' {
		object = object[1 : len(object)-1]
	}
	separator := ","
	if len(bytes.TrimSpace(start)) <= 1 {
		separator = ""
	}
	return fmt.Appendf(nil, "%s%s\n%s\n%c\n", start, separator, object, end)
}
