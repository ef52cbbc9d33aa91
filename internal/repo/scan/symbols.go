package scan

import (
	"path"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// libraryFiles matches the files of a symbol library, an experiment of OpenTofu 1.13.
const libraryFiles = "*.sym.hcl"

var symbolsSchema = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "symbols", LabelNames: []string{"name"}}}}

// visitLibrary records the files of a local symbol library and of those that it imports. from is
// the importing directory, relative to the stack's.
func (s scope) visitLibrary(from string, source cty.Value, at hcl.Range, seen map[string]bool) {
	text, known := partial.Text(source)
	if !known {
		s.Files.Use(partial.Hole, "", at)
		return
	}
	call := parseSource(text, "")
	dir := path.Join(from, call.Key)
	if call.Kind != stack.LocalModule || seen[dir] {
		return
	}
	seen[dir] = true
	s.Files.Use(dir, libraryFiles, at)

	names, _ := s.Files.Glob(dir, libraryFiles) // the tool reports a missing or invalid library
	for _, name := range names {
		data, _ := s.Files.Read(path.Join(dir, name))
		body, _ := tfconfig.Parse([]byte(data), name)
		if body == nil {
			continue
		}
		content, _, _ := body.PartialContent(symbolsSchema)
		for _, block := range content.Blocks {
			s.visitLibrary(dir, literalValue(allAttributes(block.Body)["source"]), at, seen)
		}
	}
}
