package commits

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Claims are the directories and states that linked stacks take from a repository's own stacks, so that no
// directory and no state has two identities (docs/reference/vcs.md#directories-of-linked-stacks).
type Claims struct {
	Directories []string
	Names       []string // the names of the linked stacks, in lower case
	Host        string   // the host name of this server
}

func (c Claims) hasDirectory(dir string) bool { return slices.Contains(c.Directories, dir) }

// coversStack reports whether a stack is in a claimed directory or has a linked stack's state.
func (c Claims) coversStack(key string, state stack.State) bool {
	dir, _, _ := strings.Cut(key, ":")
	return c.hasDirectory(dir) || slices.Contains(c.Names, strings.ToLower(WorkspaceName(c.Host, state)))
}

// dropClaimed deselects the stacks whose directory or state belongs to a linked stack.
func (r *selector) dropClaimed() {
	for _, key := range slices.Sorted(maps.Keys(r.via)) {
		k, _ := stack.ParseKey(key) // keys from the scan are valid
		s, _ := r.head.Graph.Stack(k)
		if !r.Claims.coversStack(key, s.State) {
			continue
		}
		delete(r.via, key)
		if r.Open {
			r.out.warn(problem.Notice{Code: rollout.Claimed, Subject: k.Path,
				Message: k.Path + " is not planned: it belongs to a linked stack whose settings exclude this change; see assize repo links"})
		}
	}
}

// ignoreClaimed excludes the directories of linked stacks from the comparison of two commits. Such a directory needs no
// backend, and would otherwise look like a stack that was hidden or forgotten. It returns the base commit's scan
// without these directories.
func (r *selector) ignoreClaimed() *repo.Repository {
	if len(r.Claims.Directories) == 0 {
		return r.base
	}
	r.head.Scan.Stateless = slices.DeleteFunc(r.head.Scan.Stateless, r.Claims.hasDirectory)
	for dir, callers := range r.head.Scan.StatelessCallers {
		r.head.Scan.StatelessCallers[dir] = slices.DeleteFunc(slices.Clone(callers), r.Claims.hasDirectory)
	}
	base := *r.base
	root := *r.base.Config.Settings
	root.Stacks.Exclude = slices.Clone(root.Stacks.Exclude)
	for _, dir := range r.Claims.Directories {
		root.Stacks.Exclude = append(root.Stacks.Exclude, settings.QuoteGlob(dir))
	}
	base.Config.Settings = &root
	return &base
}

// dropClaimedResults removes the states, removals and warnings in which the scan has treated a linked stack as one of
// the repository's own stacks.
func (r *selector) dropClaimedResults() {
	maps.DeleteFunc(r.out.States, r.Claims.coversStack)
	r.out.Removed = slices.DeleteFunc(r.out.Removed, func(s api.RemovedStack) bool { return r.Claims.coversStack(s.Key, stack.State{}) })
	r.out.Warnings, r.out.Notices = problem.Retract(r.out.Warnings, r.out.Notices, func(n problem.Notice) bool {
		return (n.Code == stack.Moved || n.Code == repo.LeftOut) && r.Claims.coversStack(n.Subject, stack.State{})
	})
}

// WorkspaceName returns the stack that a cloud block names on the server at host, or "".
func WorkspaceName(host string, s stack.State) string {
	if parts := strings.Split(s.ID, "/"); s.Type == "remote" && len(parts) == 3 && strings.EqualFold(parts[0], host) {
		return parts[2]
	}
	return ""
}
