package rootmodule

import (
	"bytes"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/tfconfig"
)

var outputSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "output", LabelNames: []string{"name"}}}}

// SensitivityIn returns the outputs whose sensitivity the files declare. It skips the files that it cannot read, which the
// tool reports.
func SensitivityIn(files []tfconfig.File) (declared secret.Declarations) {
	for _, file := range files {
		if file.Err != nil || !bytes.Contains(file.Text, []byte("sensitive")) {
			continue
		}
		blocks, _ := file.Blocks(outputSchema)
		for _, block := range blocks {
			switch value := constantValue(attributesOf(block.Body)["sensitive"], cty.Bool); {
			case value.IsNull():
			case value.True():
				declared.Sensitive = append(declared.Sensitive, block.Labels[0])
			default:
				declared.Public = append(declared.Public, block.Labels[0])
			}
		}
	}
	return declared
}

// DeclaredOutputs returns the names of the outputs of the module in dir, or nil if the module
// has no files, or has a file that is unreadable or invalid.
func DeclaredOutputs(dir string) []string { return OutputsIn(loadFiles(dir, "tofu")) }

// OutputsIn is [DeclaredOutputs] for the files of a module.
func OutputsIn(files []tfconfig.File) (names []string) {
	for _, file := range files {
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
