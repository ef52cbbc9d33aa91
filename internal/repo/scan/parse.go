package scan

import (
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
	"github.com/hashicorp/hcl/v2/json"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// parse reads one file of either syntax. The body is nil when nothing of it can
// be used.
func parse(data []byte, name string) (hcl.Body, hcl.Diagnostics) {
	if at, ok := partial.TooDeep(data, name); ok {
		return nil, hcl.Diagnostics{{Severity: hcl.DiagError, Summary: "Nested too deep", Subject: &at}}
	}
	var file *hcl.File
	var diags hcl.Diagnostics
	if strings.HasSuffix(name, ".json") {
		file, diags = json.Parse(data, name)
	} else {
		file, diags = hclsyntax.ParseConfig(data, name, hcl.InitialPos)
	}
	if file == nil {
		return nil, diags
	}
	return file.Body, diags
}
