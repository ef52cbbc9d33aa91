package settings

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/stack"
)

// Evidence is what shows a pipeline that a requirement is met.
type Evidence int

// The kinds of evidence.
const (
	OnlyServer Evidence = iota // nothing does
	ByApproval                 // a person has approved the job
	ByMerge                    // the code is on the branch that the job applies
)

// A Written is a requirement for applying a stack that a file declares. A default is never one.
type Written struct {
	Key      string
	At       string // file:line
	Evidence Evidence
}

// NeedsServer reports whether no pipeline can meet the requirement.
func (w Written) NeedsServer() bool { return w.Evidence == OnlyServer }

// ListWritten returns the requirements for applying a stack that a laptop cannot check.
func (r *Root) ListWritten(e Effective) (all []Written) {
	evidence := map[string]Evidence{"apply.require_approvals": ByApproval, "apply.require_mergeable": ByMerge, "branches": ByMerge}
	add := func(key string, set bool, at string) {
		if set {
			all = append(all, Written{Key: key, At: at, Evidence: evidence[key]})
		}
	}
	for _, q := range e.Requirements.List() {
		add(q.Key, q.Refuses, q.At.String())
	}
	add("apply.require_codeowner_review", r.Apply.RequireCodeownerReview.Value, r.Apply.RequireCodeownerReview.At.String())
	add("apply.allowed_teams", len(e.AllowedTeams) > 0, cmp.Or(e.Origins["apply.allowed_teams"]...))
	add("apply.four_eyes", r.Apply.FourEyes.Value, r.Apply.FourEyes.At.String())
	key := stack.Key{Path: e.Path, Instance: e.Instance}.String()
	for _, b := range r.Branches {
		add("branches", slices.ContainsFunc(b.Stacks, func(pattern string) bool { return stack.Selects(pattern, key) }), b.At.String())
	}
	return all
}

// DescribeWritten lists requirements with their positions.
func DescribeWritten(all []Written) string {
	var texts []string
	for _, w := range all {
		texts = append(texts, w.Key+" ("+w.At+")")
	}
	return strings.Join(texts, ", ")
}
