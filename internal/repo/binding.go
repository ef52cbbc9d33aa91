package repo

import (
	"cmp"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/except"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A PatternProblem is a stacks pattern of a policy or exception that misses the stacks it was
// probably written for (docs/reference/configuration.md#stack-patterns).
type PatternProblem struct {
	Setting string // the setting that contains the pattern
	Pattern string
	Below   string // a stack that the pattern misses, below a folder that it matches; "" if the pattern matches nothing
	Partial bool   // the pattern also matches at least one stack

	NoInstance bool // the pattern names an instance that none of its directories has
	Disables   bool // the pattern belongs to a mandatory policy or check, and matches no stack of the repository

	// Replacement is set if the pattern has syntax that cannot match, and so turns a policy off. It is a pattern that
	// covers the stacks that the author meant.
	Replacement string
}

// Fixed returns the pattern that includes everything below the matched folders.
func (m PatternProblem) Fixed() string {
	if m.Replacement != "" {
		return m.Replacement
	}
	dir, instance, named := strings.Cut(m.Pattern, ":")
	if named {
		return withDescendants(dir) + ":" + instance
	}
	return withDescendants(dir)
}

// Err returns the error for a pattern that matches only folders above stacks, can never match, or is mandatory and
// matches nothing. For any other pattern it returns nil.
func (m PatternProblem) Err() error {
	if m.Disables {
		return problem.New(api.Invalid, "%s", m).
			WithHint("a mandatory pattern must match: if its stacks were renamed, correct it; if they are deleted or do not exist yet, remove it")
	}
	if m.Replacement != "" && strings.HasPrefix(m.Pattern, "!") {
		return problem.New(api.Invalid, "%s: %q matches no stack, because patterns cannot be negated; list the stacks that the policy applies to, or use exclude_stacks", m.Setting, m.Pattern)
	}
	if m.Replacement != "" {
		return problem.New(api.Invalid, "%s: %q matches no stack, because policies take directories, not instances; write %q", m.Setting, m.Pattern, m.Replacement)
	}
	if m.Below == "" || m.Partial {
		return nil
	}
	return scan.FolderPatternError(m.Setting, m.Pattern, m.Fixed(), m.Below)
}

func (m PatternProblem) String() string {
	switch {
	case m.Replacement != "":
	case m.NoInstance:
		return fmt.Sprintf("%s: %q matches no instance; assize stacks lists them", m.Setting, m.Pattern)
	case m.Below == "" && strings.HasPrefix(m.Pattern, "!"):
		return fmt.Sprintf("%s: %q matches no stack and excludes none; patterns cannot be negated", m.Setting, m.Pattern)
	case m.Below == "" && strings.Contains(m.Pattern, ":"):
		return fmt.Sprintf("%s: %q matches no stack; only exceptions and checks can name an instance, policies take directories", m.Setting, m.Pattern)
	case m.Below == "" && strings.HasSuffix(m.Pattern, "/*"):
		return fmt.Sprintf("%s: %q matches no stack; %q also matches that directory itself and deeper ones", m.Setting, m.Pattern, m.Pattern+"*")
	case m.Below == "":
		return fmt.Sprintf("%s: %q matches no stack", m.Setting, m.Pattern)
	case m.Partial:
		return fmt.Sprintf("%s: %q matches a folder above %s but not that stack; %q would", m.Setting, m.Pattern, m.Below, m.Fixed())
	}
	return m.Err().Error()
}

// CheckPatterns returns the first error among problems, and the others as warnings.
func CheckPatterns(problems []PatternProblem) (warnings []string, err error) {
	for _, m := range problems {
		err = cmp.Or(err, m.Err())
		if m.Err() == nil {
			warnings = append(warnings, m.String())
		}
	}
	return warnings, err
}

// PatternProblems checks the patterns of the configured policies and exceptions for a command
// about the directory current, which counts as a stack whatever it holds.
func (c Config) PatternProblems(current string) []PatternProblem {
	return slices.Concat(c.lintPolicyPatterns(current, nil, Config.listUnseenFiles), c.lintExceptionPatterns(current, nil))
}

// PatternProblems checks the patterns of the configured policies and exceptions against all stacks.
func (r *Repository) PatternProblems(unseen UnseenFiles) []PatternProblem {
	return slices.Concat(r.Config.lintPolicyPatterns("", r.Scan.Stacks, unseen), r.Config.lintExceptionPatterns("", r.Scan.Stacks))
}

// PatternProblemsUnder checks the policy patterns of other settings against the stacks of r.
func (r *Repository) PatternProblemsUnder(other *settings.Root, unseen UnseenFiles) []PatternProblem {
	return Config{Root: r.Config.Root, Settings: other}.lintPolicyPatterns("", r.Scan.Stacks, unseen)
}

// lintPolicyPatterns checks the patterns of policies and checks. If unseen is nil, none of them counts as mandatory.
func (c Config) lintPolicyPatterns(current string, known []stack.Stack, unseen UnseenFiles) (out []PatternProblem) {
	for _, file := range c.governingConfigs() {
		check := c.patternCheck(file, current, known)
		listUnseen := sync.OnceValue(func() []string { return unseen(file) })
		add := func(enforcement api.Enforcement, problems []PatternProblem) {
			for _, m := range problems {
				isMandatory := enforcement != api.Advisory && unseen != nil
				matchesNothing := m.Below == "" && m.Replacement == "" && !strings.HasPrefix(m.Pattern, "!")
				m.Disables = isMandatory && matchesNothing && !check.mayMatchScan(m.Pattern) && !file.mayMatchFiles(m.Pattern, listUnseen())
				out = append(out, m)
			}
		}
		for _, p := range file.Settings.Policies {
			add(p.Enforcement, check.lintPatterns(path.Join(file.rootFrom(c), ConfigName)+": policy "+p.Path+": stacks", p.Stacks, false))
		}
		for _, each := range file.Settings.Checks {
			add(each.Enforcement, check.lintCheckPatterns(path.Join(file.rootFrom(c), ConfigName)+": check "+each.Name+": stacks", each.Stacks))
		}
	}
	return out
}

func (c Config) lintExceptionPatterns(current string, known []stack.Stack) (out []PatternProblem) {
	for _, file := range c.governingConfigs() {
		name := file.Settings.PolicySet(file.rootFrom(c), ".").Exceptions.Value
		// Read the exceptions file only if it is inside the checkout. A server checks pull requests, and they must not
		// make it read other files.
		if _, err := relativeToRoot(file.Root, resolvePath(c.Root, name)); name != "" && err == nil {
			out = append(out, c.patternCheck(file, current, known).lintExceptionPatterns(readExceptions(c.Root, name))...)
		}
	}
	return out
}

// lintExplicitPatterns checks exceptions that a flag names. Their patterns start at the
// root of the Git checkout that contains dir.
func lintExplicitPatterns(dir string, files []except.File) (out []PatternProblem) {
	abs, _ := filepath.Abs(dir)
	real, err := filepath.EvalSymlinks(abs)
	if len(files) == 0 || err != nil || checkoutRoot(real) == "" {
		return nil
	}
	for _, f := range files {
		out = append(out, patternCheck{root: checkoutRoot(real), current: PathInCheckout(dir)}.lintExceptionPatterns(f)...)
	}
	return out
}

// A patternCheck matches patterns against the directories below one root. It reads only
// where a pattern leads, because commands for a single stack do not scan the repository.
type patternCheck struct {
	root    string
	rules   scan.Rules
	tool    string
	current string          // the directory that the command is about; "" for the whole repository
	known   map[string]bool // stack directories, which need not be read again
	units   []string        // the directories in known that are Terragrunt units; they may not exist on disk

	scanOnce func() (scan.Result, error) // optional; called only if reading directories is not enough
}

func (c Config) patternCheck(file Config, current string, known []stack.Stack) patternCheck {
	p := patternCheck{root: file.Root, rules: file.scanRules(), tool: file.Settings.Tool.Value, known: map[string]bool{}}
	p.scanOnce = sync.OnceValues(func() (scan.Result, error) { return file.Stacks("") })
	prefix := c.rootFrom(file)
	if current != "" {
		p.current = path.Join(prefix, current)
	}
	for _, s := range known {
		p.known[path.Join(prefix, s.Key.Path)] = true
		if s.Unit != "" {
			p.units = append(p.units, path.Join(prefix, s.Key.Path))
		}
	}
	return p
}

func (p patternCheck) lintExceptionPatterns(f except.File) (out []PatternProblem) {
	for _, e := range f.Entries {
		out = append(out, p.lintPatterns(e.At+": stacks", e.Stacks, true)...)
	}
	return out
}

// lintPatterns checks one list of patterns. A stack that any of them matches is not missed.
func (p patternCheck) lintPatterns(setting string, patterns []string, instances bool) (out []PatternProblem) {
	if len(patterns) == 0 {
		return nil
	}
	files, err := scan.Checkout(p.root)
	if err != nil {
		return nil // reading the policies will fail too, and report the error
	}
	globs := slices.Clone(patterns)
	for i := range globs {
		if instances {
			globs[i], _, _ = strings.Cut(globs[i], ":")
		}
	}
	for i, glob := range globs {
		if m, ok := p.checkGlob(files, glob, globs); ok {
			m.Setting, m.Pattern = setting, patterns[i]
			if !instances && m.Below == "" {
				m.Replacement = p.replacementPattern(files, glob, globs)
			}
			out = append(out, m)
		}
	}
	return out
}

// replacementPattern returns a pattern for the stacks that a policy misses because glob is negated
// or names an instance. It returns "" if other patterns in all may cover them.
func (p patternCheck) replacementPattern(files fs.FS, glob string, all []string) string {
	if !slices.ContainsFunc(all, func(other string) bool { return !strings.HasPrefix(other, "!") }) {
		return "**"
	}
	dir, _, named := stack.CutInstance(glob)
	if !named || dir == "" || matchesAny(all, dir) {
		return ""
	}
	switch m, found := p.checkGlob(files, dir, all); {
	case !found:
		return dir
	case m.Below != "":
		return withDescendants(dir)
	}
	return ""
}

// checkGlob checks whether one stack pattern misses the stacks that it was probably written for. all is the list of
// patterns that glob belongs to.
func (p patternCheck) checkGlob(files fs.FS, glob string, all []string) (m PatternProblem, ok bool) {
	recursive := withDescendants(glob)
	if p.current != "" && doublestar.MatchUnvalidated(recursive, p.current) {
		for dir := p.current; ; dir = path.Dir(dir) {
			if doublestar.MatchUnvalidated(glob, dir) && p.inspectDir(files, dir).Deployable {
				return m, false
			}
			if dir == "." {
				break
			}
		}
		if !matchesAny(all, p.current) {
			m.Below = p.current
		}
	}
	missesCurrent, configured := m.Below != "", false
	for _, dir := range p.units {
		if doublestar.MatchUnvalidated(glob, dir) {
			m.Partial, configured = true, true
		} else if m.Below == "" && terragrunt.IsGenerated(dir) && doublestar.MatchUnvalidated(recursive, dir) && !matchesAny(all, dir) {
			m.Below = dir
		}
	}
	base, _ := doublestar.SplitPattern(recursive)
	// only a full scan can tell which units Terragrunt generates
	if p.current != "" && !missesCurrent && terragrunt.IsGenerated(glob) {
		return m, false
	}
	if info, err := fs.Lstat(files, base); err != nil || !info.IsDir() { // no stack's path has a link in it
		return m, m.Below != "" || !configured
	}
	err := fs.WalkDir(files, base, func(dir string, e fs.DirEntry, err error) error {
		switch {
		case err != nil || !e.IsDir():
			return err
		case scan.Generated(e.Name()):
			return fs.SkipDir
		case m.Partial && (p.current != "" || m.Below != ""):
			return fs.SkipAll
		}
		matched := doublestar.MatchUnvalidated(glob, dir)
		if !matched && (m.Below != "" || !doublestar.MatchUnvalidated(recursive, dir)) {
			return nil
		}
		contents := p.inspectDir(files, dir)
		configured = configured || contents.Deployable || contents.Configuration && matched
		if contents.Deployable && matched {
			m.Partial = true
			return fs.SkipDir // stacks nested in a matched stack are assumed to be left out on purpose
		}
		if contents.Deployable && !matchesAny(all, dir) && !matchesAny(p.rules.Modules, dir) && !matchesAny(p.rules.Exclude, dir) {
			m.Below = dir
		}
		return nil
	})
	// after a read error, report nothing: the unread part of the tree may contain a match
	if err != nil || m.Partial && p.current != "" && !missesCurrent {
		return m, false
	}
	return m, m.Below != "" || !configured
}

func (p patternCheck) inspectDir(files fs.FS, dir string) scan.Contents {
	if dir == p.current || p.known[dir] || matchesAny(p.rules.Include, dir) {
		return scan.Contents{Configuration: true, Deployable: true}
	}
	contents := scan.Inspect(files, dir, p.tool)
	if contents.Deployable && !contents.Backend && p.isParentModule(dir) {
		contents.Deployable = false
	}
	if p.rules.Terragrunt && p.current != "" { // without a current directory, the scan has already listed all units
		_, err := fs.Stat(files, path.Join(dir, terragrunt.StackName))
		unit, _ := terragrunt.NewLoader(files, terragrunt.Options{Prefix: p.rules.Prefix}).Load(dir, nil)
		contents.Configuration = contents.Configuration || err == nil || unit != nil
		contents.Deployable = contents.Deployable || unit != nil && len(unit.Includes) > 0
	}
	return contents
}

// withDescendants extends a glob to everything below what it matches.
func withDescendants(glob string) string {
	if path.Base(glob) == "**" {
		return glob
	}
	return path.Join(glob, "**")
}

func matchesAny(globs []string, dir string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool { return doublestar.MatchUnvalidated(glob, dir) })
}
