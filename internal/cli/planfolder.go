package cli

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// maxFolderPlans limits the plan files in a folder, to catch a folder that was named by mistake.
const maxFolderPlans = 10_000

// expandPlanFolders replaces each folder in paths by the plans below it.
func expandPlanFolders(paths []string) (out []string, err error) {
	for _, path := range paths {
		found := []string{path}
		if path != "-" && isDirectory(path) {
			if found, err = findPlans(path); err != nil {
				return nil, err
			}
		}
		out = append(out, found...)
	}
	return out, nil
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// findPlans returns every .json file below dir, sorted. It does not filter by
// content: a truncated plan must fail the check, not drop out of it.
func findPlans(dir string) (found []string, err error) {
	err = fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		path := filepath.Join(dir, filepath.FromSlash(name))
		switch {
		case err != nil:
			return problem.New(api.Invalid, "cannot read %s: %w", path, err).WithHint("check its permissions")
		case entry.IsDir() && (entry.Name() == ".git" || entry.Name() == ".terraform"):
			return fs.SkipDir
		case entry.Type()&fs.ModeSymlink != 0 && isDirectory(path):
			return problem.New(api.Invalid, "%s is a link to a folder, which is not followed", path).WithHint("name the plan files instead")
		case !entry.IsDir() && strings.EqualFold(filepath.Ext(name), ".json"):
			found = append(found, path)
		}
		if len(found) > maxFolderPlans {
			return problem.New(api.TooLarge, "%s has more than %d .json files", dir, maxFolderPlans).WithHint("name a folder that holds only plans")
		}
		return nil
	})
	if err == nil && len(found) == 0 {
		err = problem.New(api.Invalid, "%s is a directory without .json plans", dir).
			WithHint("save them with `tofu show -json plan.out > plan.json`, or name a saved plan with --show")
	}
	return found, err
}
