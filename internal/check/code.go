package check

import (
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"

	"github.com/assize-iac/assize/internal/tfconfig"
)

func parseBlocks(name string, data []byte) (blocks hclsyntax.Blocks, valid bool) {
	if !tfconfig.IsNative(name) || len(data) > MaxSourceSize {
		return nil, false
	}
	body, diagnostics := tfconfig.Parse(data, name)
	if diagnostics.HasErrors() {
		return nil, false
	}
	return body.(*hclsyntax.Body).Blocks, true
}

// ListLocalModules returns the directories of a root module and of the local modules that it calls,
// relative to the former. read returns the code of such a directory, by file name.
func ListLocalModules(read func(dir string) map[string][]byte) []string {
	const maxModules = 1000 // links can form a cycle
	seen := map[string]bool{}
	for queue := []string{"."}; len(queue) > 0 && len(seen) < maxModules; queue = queue[1:] {
		dir := queue[0]
		if seen[dir] {
			continue
		}
		seen[dir] = true

		for name, text := range read(dir) {
			blocks, _ := parseBlocks(name, text)
			for _, b := range blocks {
				a := b.Body.Attributes["source"]
				if a == nil || b.Type != "module" {
					continue
				}
				if source := strings.Trim(string(a.Expr.Range().SliceBytes(text)), `"`); tfconfig.IsLocalSource(source) {
					queue = append(queue, path.Join(dir, source))
				}
			}
		}
	}
	return slices.Sorted(maps.Keys(seen))
}
