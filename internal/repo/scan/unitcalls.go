package scan

import (
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
)

// locateCall returns the directory from which a local module call in dir starts. Terragrunt copies
// a unit's files over its source, so their calls start from there. found is false for a call into
// a downloaded source.
func (s *scanner) locateCall(dir string, call *stack.Call) (from string, found bool) {
	if s.loader == nil {
		return dir, true
	}
	// An absolute source in the repository comes from get_repo_root or a similar function.
	if rest, ok := strings.CutPrefix(call.Key, s.loader.Root()+"/"); ok {
		call.Key = path.Clean("./" + rest)
		call.Source = relativeSource(dir, call.Key)
		return ".", true
	}
	module, isCopied := s.copiedTo[dir]
	_, inUnit := s.dirs[path.Join(dir, call.Key)]
	if !isCopied || path.IsAbs(call.Key) || inUnit && !escapesRoot(path.Clean(call.Key)) {
		return dir, true
	}
	return module, module != ""
}
