// Package vcslink describes how a stack, a policy set or a module follows a connected
// repository, with the rules of HCP Terraform (docs/reference/vcs.md). It does no I/O.
package vcslink

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/bmatcuk/doublestar/v4"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Kind is the type of thing that follows a repository.
type Kind string

// These are the kinds of things that can follow a repository.
const (
	Stack     Kind = "stack"
	PolicySet Kind = "policy-set"
	Module    Kind = "module"
)

// A Link says which branch, tags and directory of a repository a stack, policy set or module follows.
type Link struct {
	Repository string `json:"repository"`       // owner/name
	Branch     string `json:"branch,omitempty"` // "" is the default branch
	Directory  string `json:"directory"`        // relative to the repository's root, as [CleanPath] returns it

	Patterns  []string `json:"patterns,omitempty"`
	Prefixes  []string `json:"prefixes,omitempty"`
	Always    bool     `json:"always,omitempty"`     // a change to any file triggers a run
	TagsRegex string   `json:"tags_regex,omitempty"` // if set, a stack runs on matching tags instead of pushes
	TagPrefix string   `json:"tag_prefix,omitempty"` // the text before the version in a module's tags

	SkipSubmodules bool `json:"skip_submodules,omitempty"`
}

// Limits of a [Link].
const (
	textMax     = 255 // bytes in one setting
	triggersMax = 200
)

// CleanPath returns a clean path relative to the repository's root. The root itself is ".".
func CleanPath(name string) string { return path.Clean(strings.TrimLeft(name, "/")) }

// Validate rejects a link that could never take effect for a stack, policy set or module of the given kind.
func (l Link) Validate(kind Kind) error {
	invalid := func(format string, args ...any) *problem.Error { return problem.New(api.Invalid, format, args...) }
	for _, text := range slices.Concat([]string{l.Repository, l.Branch, l.Directory, l.TagsRegex, l.TagPrefix}, l.Patterns, l.Prefixes) {
		if len(text) > textMax || strings.ContainsFunc(text, unicode.IsControl) {
			return invalid("invalid repository setting %.40q: must be one line of at most %d bytes", text, textMax)
		}
	}
	for _, pattern := range l.Patterns {
		if pattern == "" || !doublestar.ValidatePattern(pattern) {
			return invalid("invalid trigger pattern %q", pattern).WithHint("use a glob, such as /modules/**/*.tf")
		}
	}
	if _, err := regexp.Compile(l.TagsRegex); err != nil {
		return invalid("invalid tags regex %q: %w", l.TagsRegex, err).WithHint("use RE2 syntax, which has no lookahead")
	}
	switch {
	case l.Repository == "":
		return invalid("the link has no repository").WithHint("choose a connected repository")
	case !strings.Contains(strings.Trim(l.Repository, "/"), "/") || strings.Contains(l.Repository, ":"):
		return invalid("invalid repository identifier: must be OWNER/NAME")
	case strings.HasPrefix(l.Directory+"/", "../"):
		return invalid("the directory %q is outside the repository", l.Directory)
	case kind == Stack && strings.Contains(l.Directory, ":"):
		return invalid("the working directory %q has a colon, which separates the instance in a stack's key", l.Directory).WithHint("rename the directory")
	case len(l.Patterns)+len(l.Prefixes) > triggersMax:
		return invalid("at most %d trigger patterns and prefixes are allowed", triggersMax)
	case kind == Module && l.Branch != "":
		return invalid("modules are published from version tags, not from a branch").WithHint("omit the branch, and push a tag such as v1.2.3")
	case kind != Stack && (l.TagsRegex != "" || l.Always || len(l.Prefixes) > 0) || kind == Module && len(l.Patterns) > 0:
		return invalid("these triggers do not apply to a %s", kind).WithHint("see docs/reference/vcs.md")
	case kind != Module && l.TagPrefix != "":
		return invalid("only a module can have a tag prefix")
	}
	return nil
}

// SameBranch reports whether both links name the same branch of the same repository.
func (l Link) SameBranch(other Link) bool {
	return strings.EqualFold(l.Repository, other.Repository) && l.Branch == other.Branch
}

// SameSource reports whether both links read the same files. It ignores their trigger patterns and prefixes.
func (l Link) SameSource(other Link) bool {
	return l.SameBranch(other) && l.Directory == other.Directory && l.TagsRegex == other.TagsRegex && l.TagPrefix == other.TagPrefix &&
		l.SkipSubmodules == other.SkipSubmodules
}

// Triggers reports whether a commit that changes these paths must start a run or publish a version. For a stack, trigger
// patterns replace the working directory as the condition, whereas trigger prefixes add to it.
func (l Link) Triggers(kind Kind, changed []string) bool {
	return l.Always || slices.ContainsFunc(changed, func(name string) bool {
		matches := slices.ContainsFunc(l.Patterns, func(pattern string) bool { return matchPattern(pattern, name) })
		if matches || kind == Stack && len(l.Patterns) > 0 {
			return matches
		}
		// A changed path can also be a submodule that contains the link's directory.
		return containsPath(l.Directory, name) || containsPath(name, l.Directory) ||
			slices.ContainsFunc(l.Prefixes, func(prefix string) bool { return strings.HasPrefix(name, trimRoot(prefix)) })
	})
}

func trimRoot(name string) string { return strings.TrimLeft(strings.TrimPrefix(name, "./"), "/") }

func containsPath(dir, name string) bool { return dir == "." || strings.HasPrefix(name+"/", dir+"/") }

func matchPattern(pattern, name string) bool {
	if strings.HasSuffix(pattern, "/") {
		pattern += "**"
	}
	return doublestar.MatchUnvalidated(trimRoot(pattern), name)
}

// Progress records how far the server has followed the repository of a [Link].
type Progress struct {
	Commit  string      `json:"commit,omitempty"`  // the last commit seen; "" before the first
	Stored  string      `json:"stored,omitempty"`  // the commit of the newest configuration or version
	Tags    []string    `json:"tags,omitempty"`    // the matching tags that have been handled
	Pending *PendingRun `json:"pending,omitempty"` // the run that a stack still has to start
	Error   string      `json:"error,omitempty"`   // why the repository could not be read
	Skipped string      `json:"skipped,omitempty"` // why the last change started no run or made no version

	// Unenforceable says why the settings in Trusted, a commit of the default branch, rule out a linked stack, or is "".
	Unenforceable string `json:"unenforceable,omitempty"`
	Trusted       string `json:"trusted,omitempty"`

	// ErrorRemedy and SkipRemedy hold the summary and the next step for Error and Skipped, if there is a next step.
	ErrorRemedy problem.Notice `json:"error_remedy,omitzero"`
	SkipRemedy  problem.Notice `json:"skip_remedy,omitzero"`

	// Restored is set after the server is restored from a backup, until the link has caught up with its repository. The
	// original server may already have applied the changes that were pushed since the backup.
	Restored bool `json:"restored,omitempty"`
}

// Skip records why the last change started no run or made no version. It clears the remedy of any earlier reason.
func (p *Progress) Skip(reason string) { p.Skipped, p.SkipRemedy = reason, problem.Notice{} }

// A PendingRun is a run that a push has asked for, and that has not been created yet.
type PendingRun struct {
	Configuration string `json:"configuration"` // the ID of the stored configuration
	Ref           string `json:"ref"`           // the branch or tag
}
