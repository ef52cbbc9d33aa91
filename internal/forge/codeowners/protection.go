package codeowners

import (
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
)

// Rule is the phrase for [forge.MergeStatus.Unmet] when a forge requires the review of code owners.
const Rule = forge.OwnersRule

// Fetch returns the CODEOWNERS that GitHub or Gitea enforces: unlike [Read], it accepts only that forge's
// places and syntax. read returns [forge.ErrNotFound] for a missing file.
func Fetch(kind string, read func(name string) (string, error)) (f File, _ error) {
	names, rules, parse := []string{githubFile, "CODEOWNERS", "docs/CODEOWNERS"}, &f.lastMatch, parseGitHubLine
	if kind == forge.Gitea {
		names, rules, parse = []string{"CODEOWNERS", "docs/CODEOWNERS", giteaFile}, &f.everyMatch, parseGiteaLine
	}
	for _, name := range names {
		text, err := read(name)
		if errors.Is(err, forge.ErrNotFound) {
			continue
		}
		f.Name = name
		f.scanLines(text, func(line, position string) { f.addRule(rules, parse(line, position)) })
		return f, err
	}
	return f, nil
}

// A Change is a pull request with the approvals that its forge counts.
type Change struct {
	Files     []string
	Author    string
	Approvers []string
	InTeam    func(team, login string) (bool, error)
}

// Evaluate returns [Rule], with the reason if it cannot be evaluated, unless an owner of each file has approved.
func (f File) Evaluate(c Change) (unmet []string, _ error) {
	lists, invalid := f.Owners(c.Files...)
	if invalid != "" {
		return []string{forge.DescribeUnevaluated(Rule, invalid+" is invalid")}, nil
	}
	for _, owners := range lists {
		if len(owners) == 1 && strings.EqualFold(owners[0], c.Author) {
			continue // the author is the only owner, so no review could approve these files
		}
		switch approved, err := c.isApprovedBy(owners); {
		case err != nil:
			return nil, err
		case approved:
		case slices.ContainsFunc(owners, func(owner string) bool { return strings.Contains(owner, "@") }):
			return []string{forge.DescribeUnevaluated(Rule, f.Name+" names an owner by email address")}, nil
		default:
			return []string{Rule}, nil
		}
	}
	return nil, nil
}

// isApprovedBy reports whether one of the owners has approved. It returns an error only if the result depends on a team
// that cannot be read.
func (c Change) isApprovedBy(owners []string) (_ bool, unknown error) {
	for _, owner := range owners {
		for _, login := range c.Approvers {
			if strings.EqualFold(owner, login) {
				return true, nil
			}
			if !strings.Contains(owner, "/") {
				continue
			}
			if member, err := c.InTeam(owner, login); err != nil {
				unknown = err
			} else if member {
				return true, nil
			}
		}
	}
	return false, unknown
}

// MatchPatterns reports whether the gitignore patterns of a GitHub ruleset select a file. The last match
// wins. A pattern that cannot be parsed selects its whole directory, and excludes nothing.
func MatchPatterns(patterns []string, file string) bool {
	for _, pattern := range slices.Backward(patterns) {
		pattern, negated := strings.CutPrefix(strings.TrimSpace(pattern), "!")
		if !negated && strings.HasSuffix(pattern, "/*") {
			pattern += "*" // unlike in CODEOWNERS, a final /* also matches files in subdirectories
		}
		if globs, valid := ownerGlobs(pattern); (valid || !negated) && matchGlobs(globs...)(file) {
			return !negated
		}
	}
	return false
}
