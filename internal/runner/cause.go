package runner

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
)

// TraceEdits returns the arguments of the stack's resources that a pull request can change. It changes the given files
// of the repository at root. The result is nil if it changes none.
func (s *Stack) TraceEdits(root string, former codeedit.Former, files []string) *cause.Reach {
	if len(files) == 0 {
		return nil
	}
	lacksFormer := slices.ContainsFunc(files, func(name string) bool {
		_, known := former[name]
		return codeedit.IsSource(name) && !known
	})
	untraced := &cause.Reach{Opaque: true}
	if lacksFormer || s.IsUnit() || s.Specified() { // for the last two, the tool plans generated code
		return untraced
	}
	code, closeCode, err := s.openCode(root)
	if err != nil {
		return untraced
	}
	defer closeCode()

	e := cause.Edits{Versions: codeedit.Compare(code, former), Files: files}
	for _, assignment := range s.Variables.Options().Values("-var") {
		name, _, _ := strings.Cut(assignment, "=")
		e.Given = append(e.Given, name)
	}
	for _, input := range s.Work.Settings.Inputs {
		e.Upstream = append(e.Upstream, input.Variable)
	}
	reach := cause.Trace(e)
	for _, dir := range code.Dirs {
		reach.Opaque = reach.Opaque || linksToAny(root, dir, files)
	}
	return reach
}

// linksToAny reports whether a module's directory, or a file in it, is a symbolic link to one of the files. The
// module then has an edit under another path.
func linksToAny(root, dir string, files []string) bool {
	root, err := filepath.EvalSymlinks(root)
	if err != nil {
		return true
	}
	entries, _ := os.ReadDir(filepath.Join(root, dir)) // the tool has just read it
	return slices.ContainsFunc(entries, func(entry os.DirEntry) bool {
		name := filepath.Join(root, dir, entry.Name())
		target, err := filepath.EvalSymlinks(name)
		if err != nil || target == name {
			return false
		}
		relative, _ := filepath.Rel(root, target) // both are absolute
		return slices.Contains(files, filepath.ToSlash(relative))
	})
}

// RestoreFacts gives a stored plan the facts that its binding has kept, and the causes that follow from them. Set the plan's flags first.
func RestoreFacts(p *plan.Plan, b api.Binding) {
	p.Supplement.ReadOnly = b.ReadOnly
	p.Supplement.Ignored = b.Ignored
	p.Flags.Causes = cause.Find(p, cause.Decode(b.Causes))
}
