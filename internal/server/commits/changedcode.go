package commits

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// Limits of the changed code that a rollout stores.
const (
	changedFilesMax = 1000
	changedBytesMax = 16 << 20 // limits the code in the changed directories, for each commit
)

// changedCode returns the files and the scanners' ignore comments that a pull request changes, for use by checks. If
// the changes are unknown or exceed the size limits, no ignore comment takes effect.
func (m *mirror) changedCode(ctx context.Context, s hosted.Selection) (check.ChangedFiles, check.Ignores) {
	if !s.Diff { // A merged commit has no list of changed files, so only the changes in its plans count as new.
		return check.ChangedFiles{}, check.Ignores{}
	}
	unknown := check.Ignores{Unknown: true}
	base, err := m.MergeBase(ctx, cmp.Or(s.EnvBranch.Base, s.Trusted), s.Commit)
	if err != nil {
		return nil, unknown
	}
	files, err := m.ChangedPaths(ctx, base, s.Commit)
	if err != nil || len(files) > changedFilesMax {
		return nil, unknown
	}
	code := slices.DeleteFunc(slices.Clone(files), func(name string) bool { return !tfconfig.HasExtension(name) })
	before, after, err := m.readDirectories(ctx, base, s.Commit, code, tfconfig.HasExtension)
	if err != nil {
		return nil, unknown
	}

	changed := check.ChangedFiles{}
	for _, name := range files {
		changed[name] = nil
	}
	ignores := m.findOtherIgnores(ctx, base, s.Commit, slices.DeleteFunc(slices.Clone(files), tfconfig.HasExtension))
	maps.Copy(ignores.Lines, check.FindNewIgnores(before, after).Lines)
	return changed, ignores
}

// storeBase stores the files of the base branch, if a check may need them. If the base can never be archived, the
// checks run without it, so that the pull request that repairs the base is not blocked.
func (rd *reader) storeBase(ctx context.Context, m *mirror, r *hosted.Rollout, files *hosted.PlanFiles) error {
	s := rd.request.Selection
	if !s.Diff {
		return nil
	}
	if len(m.base.Settings.Checks) == 0 {
		if attached, err := rd.Store.HasAttachedChecks(ctx, rd.repository.Organisation); err != nil || !attached {
			return err
		}
	}

	var data []byte
	snapshot, missing, err := rd.fetchSnapshot(ctx, m, cmp.Or(s.EnvBranch.Base, s.Trusted))
	if err = cmp.Or(err, missing); err == nil {
		data, err = snapshot.Archive(ctx)
	}
	if err == nil {
		files.BaseArchive, err = rd.Control.StoreRolloutInput(ctx, rd.repository.Organisation, postgres.KindRunInput, data)
	} else if !control.Retryable(err) {
		r.AddWarnings("checks cannot read the base branch, so every result counts: " + rd.DescribeFault(err))
		return nil
	}
	return err
}

// storeFormerCode stores the base commit's version of the changed source files. A plan uses them to show the code edits
// behind values that are unknown until the apply, and to find the providers that are updated in a lock file.
func (rd *reader) storeFormerCode(ctx context.Context, m *mirror, r *hosted.Rollout, files *hosted.PlanFiles) error {
	former, err := m.readFormerCode(ctx, rd.request.Selection, files.Changed)
	if err != nil {
		r.AddWarnings("the edits behind unknown values are not shown: " + rd.DescribeFault(err))
		return ctx.Err()
	}
	if len(former) == 0 {
		return nil
	}
	data, err := json.Marshal(former)
	if err == nil {
		files.FormerCode, err = rd.Control.StoreRolloutInput(ctx, rd.repository.Organisation, postgres.KindRunInput, data)
	}
	return err
}

func (m *mirror) readFormerCode(ctx context.Context, s hosted.Selection, changed check.ChangedFiles) (codeedit.Former, error) {
	former := codeedit.Former{}
	var dirs []string
	for name := range changed {
		if codeedit.IsSource(name) || path.Base(name) == tfconfig.LockFileName {
			former[name] = nil
			dirs = append(dirs, path.Dir(name))
		}
	}
	if len(former) == 0 {
		return nil, nil
	}
	base, err := m.MergeBase(ctx, cmp.Or(s.EnvBranch.Base, s.Trusted), s.Commit)
	if err != nil {
		return nil, err
	}
	isChanged := func(name string) bool {
		_, found := former[name]
		return found
	}
	slices.Sort(dirs)
	files, err := m.ReadFiles(ctx, base, slices.Compact(dirs), isChanged, changedBytesMax)
	maps.Copy(former, files)
	return former, err
}

// findOtherIgnores returns the new ignore comments in files that are not code, such as a Dockerfile. These files are
// read separately, so that a large file, such as an archive, does not disable the ignore comments in the code.
func (m *mirror) findOtherIgnores(ctx context.Context, base, head string, files []string) check.Ignores {
	isListed := map[string]bool{}
	for _, name := range files {
		isListed[name] = true
	}
	before, after, err := m.readDirectories(ctx, base, head, files, func(name string) bool { return isListed[name] })
	if err != nil {
		return check.Ignores{Lines: map[string][]int{}, Unread: files}
	}
	return check.FindNewIgnores(before, after)
}

// unlistedChanges is the warning that replaces the warnings about single files if the changed files cannot be listed.
const unlistedChanges = "the changed files cannot be listed, and checks read all but their own from the pull request; review its scripts, rules and configuration"

// checkWarnings warns about the changed files and ignore comments that have no effect on checks, and about the changed
// files that may influence a check's result.
func checkWarnings(base repo.Config, members hosted.Members, files *hosted.PlanFiles) []string {
	if base.Settings == nil || len(base.Settings.Checks) == 0 { // nil if the default branch is broken
		return nil
	}
	if files.Ignores.Unknown {
		return append(files.Ignores.Warnings(), unlistedChanges)
	}
	var keys []stack.Key
	for _, member := range members {
		if key, err := stack.ParseKey(member.Key); err == nil { // a member with an invalid key has no run
			keys = append(keys, key)
		}
	}
	return append(base.CheckFileWarnings(slices.Collect(maps.Keys(files.Changed)), keys), files.Ignores.Warnings()...)
}

// readDirectories reads, in both commits, the directories that contain the given files. It returns the content of each
// file in those directories that keep accepts.
func (m *mirror) readDirectories(ctx context.Context, base, head string, files []string, keep func(string) bool) (before, after map[string][]byte, err error) {
	var dirs []string
	for _, name := range files {
		if !slices.Contains(dirs, path.Dir(name)) {
			dirs = append(dirs, path.Dir(name))
		}
	}
	before, err = m.ReadFiles(ctx, base, dirs, keep, changedBytesMax)
	if err != nil {
		return nil, nil, err
	}
	after, err = m.ReadFiles(ctx, head, dirs, keep, changedBytesMax)
	return before, after, err
}

// RunWarnings warns of the ignore comments that have no effect on a run's checks, and of the changed files that may
// influence the checks of policy sets. The checks of policy sets are known only once the run exists.
func RunWarnings(r *hosted.Rollout, policies []run.Policy) []string {
	if !slices.ContainsFunc(policies, run.Policy.IsCheck) {
		return nil
	}
	warnings := r.Ignores.Warnings()
	if r.Ignores.Unknown {
		warnings = append(warnings, unlistedChanges)
	} else if slices.ContainsFunc(policies, func(each run.Policy) bool { return each.IsCheck() && each.SetName != repo.ConfigName }) {
		changed := slices.Collect(maps.Keys(r.Changed))
		if r.Hooks != "" { // changed hooks cannot influence a check, because the default branch's hooks run
			changed = repo.DropHooks(changed)
		}
		warnings = append(warnings, repo.SetCheckWarnings(changed)...)
	}
	return warnings
}
