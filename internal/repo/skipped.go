package repo

import (
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// CheckSkipped refuses the stacks among keys that contain, call or read a submodule or
// LFS file that was not fetched (docs/reference/checkout.md#skipping-submodules-and-lfs-files).
func (r *Repository) CheckSkipped(keys []stack.Key, skipped []string) error {
	if len(skipped) == 0 {
		return nil
	}
	a, err := stack.Affected(r.Graph, stack.Changes{Paths: skipped, Directories: r.filterDirectories(skipped), Ignore: r.Config.Ignores, Only: true})
	if err != nil {
		return err
	}
	for _, s := range a.Stacks {
		if slices.ContainsFunc(keys, func(k stack.Key) bool { return k.String() == s.Key }) {
			return problem.New(api.Invalid, "%s uses %q, which needs a submodule or LFS file that the commit skips", s.Key, s.Via[0].From).
				WithHint("give the submodule an entry without update = none in .gitmodules, or include the file in .lfsconfig; if the stack does not need it, list it in stacks.ignore")
		}
	}
	return nil
}
