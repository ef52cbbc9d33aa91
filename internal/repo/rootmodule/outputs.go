package rootmodule

import (
	"bytes"

	"github.com/hashicorp/hcl/v2"
)

var outputSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "output", LabelNames: []string{"name"}}}}

// SensitiveOutputs returns the names of the outputs that the module in dir declares sensitive.
// It skips the files that it cannot read, which the tool reports.
func SensitiveOutputs(dir string) (names []string) {
	for _, file := range loadFiles(dir, "tofu") { // load the files as OpenTofu does, to get both .tf and .tofu files
		if file.Err != nil || !bytes.Contains(file.Text, []byte("sensitive")) {
			continue
		}
		blocks, _ := file.Blocks(outputSchema)
		for _, block := range blocks {
			if isTrue(attributesOf(block.Body)["sensitive"]) {
				names = append(names, block.Labels[0])
			}
		}
	}
	return names
}

// DeclaredOutputs returns the names of the outputs of the module in dir, or nil if the module
// has no files, or has a file that is unreadable or invalid.
func DeclaredOutputs(dir string) (names []string) {
	for _, file := range loadFiles(dir, "tofu") {
		blocks, valid := file.Blocks(outputSchema)
		if !valid {
			return nil
		}

		if names == nil {
			names = []string{}
		}
		for _, block := range blocks {
			names = append(names, block.Labels[0])
		}
	}
	return names
}
