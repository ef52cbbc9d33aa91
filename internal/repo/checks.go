package repo

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/check/checkspec"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The limits of a check's own files.
const (
	checkFilesMax = 10_000
	checkBytesMax = 16 << 20
)

// checkSource returns the definition of a check without the content of its files, because a check that runs in a
// checkout reads them in place.
func checkSource(c settings.Check) policy.Source {
	definition := checkspec.Definition{Command: c.Command, Format: check.Format(c.Format), BeforePlan: c.Stage == settings.BeforePlan,
		Timeout: c.Timeout, Secrets: c.Secrets, Globs: c.Files, Scans: c.Scans, BlockUnchanged: c.BlockUnchanged, MinSeverity: check.Severity(c.MinSeverity)}
	return checkspec.Spec{Name: c.Name, Definition: definition}.Source(c.Enforcement)
}

// CheckSecrets returns the names that any check lists as secrets, whichever stacks it covers.
func (c Config) CheckSecrets() (names []string) {
	for _, file := range c.governingConfigs() {
		for _, each := range file.Settings.Checks {
			names = append(names, each.Secrets...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// isParentModule reports whether a directory above a stack is not a stack itself, as when the stack calls it with
// source = "../". Finding out needs a scan, so it returns false at once for a directory that is above no stack.
func (p patternCheck) isParentModule(dir string) bool {
	isBelow := func(other string) bool { return other != "" && (dir == "." || strings.HasPrefix(other, dir+"/")) }
	if p.scanOnce == nil || !isBelow(p.current) && !slices.ContainsFunc(slices.Collect(maps.Keys(p.known)), isBelow) {
		return false
	}
	result, err := p.scanOnce() // a scan error is ignored here; the commands that need the scan report it
	return err == nil && !slices.ContainsFunc(result.Stacks, func(s stack.Stack) bool { return s.Key.Path == dir })
}

// lintCheckPatterns validates the stack patterns of a check. It examines their directory parts as it does a policy's
// patterns, and then their instance names.
func (p patternCheck) lintCheckPatterns(setting string, patterns []string) (out []PatternProblem) {
	dirs := make([]string, len(patterns))
	for i, pattern := range patterns {
		dirs[i], _, _ = strings.Cut(pattern, ":")
	}
	problems := p.lintPatterns(setting, dirs, false)
	for i, pattern := range patterns {
		if at := slices.IndexFunc(problems, func(m PatternProblem) bool { return m.Pattern == dirs[i] }); at >= 0 {
			m := problems[at]
			m.Pattern, m.NoInstance = pattern, pattern != dirs[i] && m.Below == "" && m.Replacement == ""
			out = append(out, m)
		} else if pattern != dirs[i] && p.lacksInstance(pattern) {
			out = append(out, PatternProblem{Setting: setting, Pattern: pattern, NoInstance: true})
		}
	}
	return out
}

func (p patternCheck) lacksInstance(pattern string) bool {
	result, err := p.scanOnce()
	alone := settings.Check{Stacks: []string{pattern}}
	return err == nil && !slices.ContainsFunc(result.Stacks, func(s stack.Stack) bool { return alone.Covers(s.Key) })
}

// CheckFileWarnings returns warnings about the files that a pull request changes, for the checks that cover the given
// stacks. They name the changed files that a check takes from the default branch instead, and the other changed files
// that may influence a check. c is the default branch's configuration.
func (c Config) CheckFileWarnings(changed []string, stacks []stack.Key) (warnings []string) {
	changed = slices.Sorted(slices.Values(changed))
	checks := map[string][]string{} // the names of checks, by the warning text that they share
	for _, each := range c.Settings.Checks {
		if !slices.ContainsFunc(stacks, each.Covers) {
			continue
		}
		owned, exposed := checkspec.Definition{Command: each.Command, Globs: each.Files, Scans: each.Scans}.SplitChanges(changed)
		if len(owned) > 0 {
			text := "these files come from the default branch, so their changes count only after the merge: " + listFiles(owned)
			if each.Scans != nil {
				text = "these files are configuration or outside the scans, so in this pull request their changes are neither used nor checked: " + listFiles(owned)
			}
			checks[text] = append(checks[text], each.Name)
		}
		if c.Settings.HooksSource.Value == "default_branch" {
			exposed = DropHooks(exposed)
		}
		if len(exposed) > 0 {
			text := "these changed files come from the pull request; if one is a script, rules or configuration, review it and list it under files: " + listFiles(exposed)
			checks[text] = append(checks[text], each.Name)
		}
	}
	for _, text := range slices.Sorted(maps.Keys(checks)) {
		subject := "for the check "
		if len(checks[text]) > 1 {
			subject = "for the checks "
		}
		warnings = append(warnings, subject+strings.Join(checks[text], ", ")+", "+text)
	}
	return warnings
}

// DropHooks removes the hooks from a pull request's changed files, for when those of the default branch run instead.
func DropHooks(changed []string) []string {
	return slices.DeleteFunc(changed, func(name string) bool { return strings.HasPrefix(name, stack.HooksDir+"/") })
}

// SetCheckWarnings names the files of a pull request that may steer the checks of a policy set.
func SetCheckWarnings(changed []string) []string {
	exposed := slices.DeleteFunc(slices.Sorted(slices.Values(changed)), func(name string) bool { return !checkspec.MaySteer(name) })
	if len(exposed) == 0 {
		return nil
	}
	return []string{"for the checks of policy sets, these changed files come from the pull request unless they are among a check's files; " +
		"if one is a script, rules or configuration, review it: " + listFiles(exposed)}
}

func listFiles(names []string) string {
	const shown = 10
	if more := len(names) - shown; more > 0 {
		return fmt.Sprintf("%s, and %d more", strings.Join(names[:shown], ", "), more)
	}
	return strings.Join(names, ", ")
}

// ReadCheck returns a check with its scripts and configuration below root. A link is
// read as the file or directory that it leads to, which a pull request could otherwise replace.
func ReadCheck(root string, src policy.Source) (checkspec.Spec, error) {
	spec, err := checkspec.FromSource(src)
	if err != nil {
		return spec, err
	}
	dir, err := os.OpenRoot(root)
	if err != nil {
		return spec, err
	}
	defer dir.Close()
	owns, size := spec.Owner(), int64(0)
	var visit fs.WalkDirFunc
	visit = func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{".git", ".terraform", ".terragrunt-cache"}, entry.Name()):
			return fs.SkipDir
		case entry.IsDir() || !owns(name) && entry.Type() != fs.ModeSymlink:
			return nil
		}
		info, broken := dir.Stat(name)
		if broken == nil && info.IsDir() && checkspec.OwnsDirectory(owns, name) {
			return fs.WalkDir(dir.FS(), name, visit) // a cycle of links cannot recurse forever, because os.Root fails on it
		}
		if broken != nil || !info.Mode().IsRegular() || !owns(name) { // a broken link must not fail every pull request
			return nil
		}
		size += info.Size()
		if size > checkBytesMax || len(spec.Files) == checkFilesMax {
			return problem.New(api.TooLarge, "with %s they exceed %d files or %d MiB", name, checkFilesMax, checkBytesMax>>20)
		}
		data, err := dir.ReadFile(name)
		spec.Files = append(spec.Files, policy.File{Name: name, Data: data})
		return err
	}
	if err := fs.WalkDir(dir.FS(), ".", visit); err != nil {
		return spec, problem.New(api.Invalid, "cannot read the files of check %s: %w", spec.Name, err).
			WithHint("keep its scripts and configuration inside the repository, and install programs on the executor")
	}
	return spec, nil
}

// CopyBase writes the files below the root into dir, as the base for ref has them; see [git.Checkout.Base].
func (c Config) CopyBase(ctx context.Context, ref, dir string) error {
	event, eventErr := git.ReadEvent(os.Getenv)
	checkout, err := git.Open(ctx, c.Root)
	if err := cmp.Or(err, eventErr); err != nil {
		return err
	}
	base, err := checkout.Base(ctx, ref, event)
	if err != nil {
		return err
	}
	if base.Unknown || len(base.Commits) == 0 {
		return problem.New(api.Invalid, "the base commit is not known")
	}

	tree, err := checkout.Tree(ctx, base.Commits[0])
	if err != nil {
		return err
	}
	defer tree.Close()
	return os.CopyFS(dir, tree)
}
