package runner

import (
	"os"
	"path"
	"path/filepath"

	"github.com/assize-iac/assize/internal/check"
)

// listLinkedFiles returns [check.Report.Links] for a located report.
func listLinkedFiles(root, stackDir string, report check.Report) map[string][]string {
	root, err := filepath.EvalSymlinks(root)
	if err != nil {
		return nil
	}
	dirs, reported := map[string]bool{}, map[string]bool{}
	for _, r := range report.Results {
		dirs[stackDir] = true // a link there may hold the call of the result's module
		if r.Located {
			dirs[path.Dir(r.File)], reported[r.File] = true, true
		}
	}
	for dir := range report.References {
		dirs[dir] = true
	}
	links := map[string][]string{}
	for dir := range dirs {
		entries, _ := os.ReadDir(filepath.Join(root, filepath.FromSlash(dir))) // a module may lie outside the root
		for _, entry := range entries {
			name := path.Join(dir, entry.Name())
			if !check.IsCode(name) && !reported[name] {
				continue
			}
			target, err := filepath.EvalSymlinks(filepath.Join(root, filepath.FromSlash(name)))
			if err == nil {
				target, err = filepath.Rel(root, target)
			}
			if err == nil && filepath.ToSlash(target) != name {
				links[dir] = append(links[dir], filepath.ToSlash(target))
			}
		}
	}
	return links
}
