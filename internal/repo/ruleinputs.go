package repo

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/rollout/approvalrule"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// RuleInputs tells the approval rules how a stack uses the changed files. via says why the stack is affected.
type RuleInputs func(k stack.Key, e settings.Effective, via []api.Via) approvalrule.Inputs

// RuleInputs returns the [RuleInputs] for the changes that the last call of [Repository.Affected] has found.
func (r *Repository) RuleInputs() RuleInputs {
	files := os.DirFS(r.Config.Root)
	loader := terragrunt.NewLoader(files, r.Config.UnitOptions())
	hooks := sync.OnceValue(func() string { return joinHooks(files) })

	return func(k stack.Key, e settings.Effective, via []api.Via) approvalrule.Inputs {
		in := approvalrule.InputsOf(e)
		s, _ := r.Graph.Stack(k)
		in.Generated = s.Unit != ""
		if len(r.paths) > approvalrule.FilesMax {
			return in
		}
		for _, v := range via {
			if v.Reason == api.ReasonChanged || v.Reason == api.ReasonWatchPath || v.Reason == api.ReasonModule {
				in.Changed = append(in.Changed, v.From)
			}
		}
		if candidates := slices.DeleteFunc(slices.Clone(in.Changed), func(name string) bool { return !approvalrule.MayHoldValues(name) }); in.Generated && len(candidates) > 0 {
			in.ValueFiles = loader.SelectValueFiles(k.Path, scan.FixedEnvironment(e), candidates)
		}
		for _, name := range r.paths {
			if approvalrule.IsMarkdown(name) && (namesDocument(hooks(), name) || r.hasCheckOf(k, name)) {
				in.Changed = append(in.Changed, name)
			}
		}
		return in
	}
}

// joinHooks returns the text of all hooks.
func joinHooks(files fs.FS) string {
	var all strings.Builder
	_ = fs.WalkDir(files, stack.HooksDir, func(name string, entry fs.DirEntry, err error) error { // most repositories have no hooks
		if err == nil && entry.Type().IsRegular() {
			text, _ := scan.ReadFile(files, name) // the runner reports an unreadable hook
			all.Write(append(text, '\n'))
		}
		return nil
	})
	return all.String()
}

// hasCheckOf reports whether a check of a stack names a Markdown file.
func (r *Repository) hasCheckOf(k stack.Key, name string) bool {
	return slices.ContainsFunc(r.Config.Settings.Checks, func(c settings.Check) bool {
		matches := func(glob string) bool { return doublestar.MatchUnvalidated(glob, name) }
		return c.Covers(k) && (namesDocument(c.Command, name) || slices.ContainsFunc(slices.Concat(c.Files, c.Scans), matches))
	})
}

var documentName = lazy.Regexp(`[^\s"'=/<>(]*\.md\b`)

// namesDocument reports whether a script has a word that may stand for a Markdown file, in whichever directory.
func namesDocument(script, name string) bool {
	return slices.ContainsFunc(documentName().FindAllString(script, -1), func(word string) bool {
		isComputed := word == ".md" || strings.ContainsAny(word, "$`)}")
		return isComputed || doublestar.MatchUnvalidated(word, path.Base(name))
	})
}
