package repo

import (
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CheckUnreadableDependents refuses to destroy a stack that cannot be read, or on which an
// unreadable directory may depend. Other errors of the scan do not concern the destroy.
func (r *Repository) CheckUnreadableDependents(keys []stack.Key) error {
	if len(r.Scan.Problems) == 0 || len(keys) == 0 {
		return nil
	}
	refuse := func(cause *problem.Error, reason string) error {
		return problem.New(api.Invalid, "%s\nnothing is destroyed, because %s", cause.Message, reason).
			WithHint("correct the error, or list its directory under stacks.exclude")
	}
	if problems := r.TreeProblems(); len(problems) > 0 {
		return refuse(problems[0], "the error may hide a dependent stack")
	}
	files, err := scan.Checkout(r.Config.Root)
	if err != nil {
		return err
	}
	shared := listHCLFiles(files)
	for _, dir := range slices.Sorted(maps.Keys(r.Scan.Faults)) {
		u := &unreadableDirectory{problems: r.Scan.Faults[dir], words: map[string]bool{}}
		if len(u.problems) == 0 {
			continue
		}
		u.readDirectory(r.Config, files, dir)
		u.readIncludes(files, dir, shared)
		for _, k := range keys {
			if k.Path == dir {
				return refuse(u.problems[0], dir+" cannot be read")
			}
			// A broken Terragrunt stack file may depend on any stack, because its units declare their dependencies in
			// templates.
			if s, _ := r.Graph.Stack(k); u.mayRead(s) || slices.Contains(r.Scan.Units.BrokenStacks, dir) {
				return refuse(u.problems[0], dir+" cannot be read and may depend on "+k.String())
			}
		}
	}
	return nil
}

// listHCLFiles returns the files outside hidden directories that a unit could include.
func listHCLFiles(files fs.FS) (names []string) {
	_ = fs.WalkDir(files, ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil: // ignore the error, which the scan reports
		case e.IsDir() && name != "." && strings.HasPrefix(e.Name(), "."):
			return fs.SkipDir
		case path.Ext(strings.TrimSuffix(name, ".json")) == ".hcl" && !strings.HasPrefix(e.Name(), "."):
			names = append(names, name)
		}
		return nil
	})
	return names
}

// readIncludes adds the words of a unit's own files, and of those whose names it mentions.
func (u *unreadableDirectory) readIncludes(files fs.FS, dir string, names []string) {
	read := map[string]bool{}
	for count := -1; count != len(read); {
		count = len(read)
		for _, name := range names {
			parent, isUnit := path.Dir(name), strings.HasPrefix(path.Base(name), "terragrunt.")
			above := parent == "." || strings.HasPrefix(dir, parent+"/")
			if !read[name] && (parent == dir || isUnit && above && u.words["include"] || !isUnit && u.mentions(path.Base(name))) {
				text, err := scan.ReadFile(files, name)
				read[name], u.unknown = true, u.unknown || err != nil
				u.addWords(string(text))
			}
		}
	}
}
