package rootmodule

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/internal/repo/scan"
)

var outputSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "output", LabelNames: []string{"name"}}}}

// SensitiveOutputs returns the names of the outputs that the module in dir declares sensitive.
// It skips the files that it cannot read, which the tool reports.
func SensitiveOutputs(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	for _, name := range scan.ConfigurationFiles(entries, "tofu") { // which reads both tools' files
		data, err := readFile(filepath.Join(dir, name))
		if err != nil || !bytes.Contains(data, []byte("sensitive")) {
			continue
		}
		body, _ := scan.Parse(data, name)
		for _, block := range findBlocks(body, outputSchema) {
			if isTrue(attributesOf(block.Body)["sensitive"]) {
				names = append(names, block.Labels[0])
			}
		}
	}
	return names
}

// DeclaredOutputs returns the names of the outputs of the module in dir, or nil if its files do not tell.
func DeclaredOutputs(dir string) (names []string) {
	entries, _ := os.ReadDir(dir)
	for _, name := range scan.ConfigurationFiles(entries, "tofu") {
		data, err := readFile(filepath.Join(dir, name))
		body, diags := scan.Parse(data, name)
		if err != nil || diags.HasErrors() {
			return nil
		}

		if names == nil {
			names = []string{}
		}
		for _, block := range findBlocks(body, outputSchema) {
			names = append(names, block.Labels[0])
		}
	}
	return names
}
