package migrate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/origin"
	"github.com/assize-iac/assize/internal/problem"
)

// HCP Terraform ranks variable sets by their owner before their scope, and compares names
// with case. Assize does neither, so the same sets can give a stack another value.

// The ways in which a variable reaches a workspace, the nearest first.
const (
	reachOwn = iota
	reachWorkspace
	reachProject
	reachGlobal
)

// A candidate is one of the values that a workspace has for a key.
type candidate struct {
	variable, set origin.Resource
	reach         int
}

// signed puts priority sets first, and reverses their order.
func (c candidate) signed(rank int) int {
	if c.set.Flag("priority") {
		return -rank
	}
	return rank
}

func (c candidate) sourceRank() int {
	switch {
	case c.reach == reachOwn:
		return 0
	case parentProject(c.set) != "":
		return c.signed(min(c.reach, reachProject))
	}
	return c.signed(reachProject + c.reach)
}

func compareAtSource(a, b candidate) int {
	return cmp.Or(a.sourceRank()-b.sourceRank(), strings.Compare(a.set.Name(), b.set.Name()))
}

func compareAtDestination(a, b candidate) int {
	return cmp.Or(a.signed(a.reach)-b.signed(b.reach), strings.Compare(strings.ToLower(a.set.Name()), strings.ToLower(b.set.Name())))
}

// reachOf returns how a variable set or policy set applies to a workspace, and false if it does not.
func reachOf(set, workspace origin.Resource) (int, bool) {
	project := workspace.One("project").ID
	switch parent := parentProject(set); {
	case parent != "" && parent != project:
		return 0, false
	case slices.Contains(set.Many("workspaces"), workspace.ID):
		return reachWorkspace, true
	case slices.Contains(set.Many("projects"), project):
		return reachProject, true
	}
	return reachGlobal, set.Flag("global")
}

// hasSameValue is false for sensitive values, which cannot be compared.
func (c candidate) hasSameValue(other candidate) bool {
	a, b := c.variable, other.variable
	return !a.Flag("sensitive") && !b.Flag("sensitive") && a.Text("value") == b.Text("value") && a.Flag("hcl") == b.Flag("hcl")
}

// collectCandidates returns the values that reach a workspace, by category and key.
func collectCandidates(w *container, sets []*container) map[[2]string][]candidate {
	byKey := map[[2]string][]candidate{}
	collect := func(variables []origin.Resource, set origin.Resource, reach int) {
		for _, v := range variables {
			key := keyOf(v)
			byKey[key] = append(byKey[key], candidate{variable: v, set: set, reach: reach})
		}
	}
	collect(w.variables, origin.Resource{}, reachOwn)
	for _, set := range sets {
		if reach, applies := reachOf(set.Resource, w.Resource); applies {
			collect(set.variables, set.Resource, reach)
		}
	}
	return byKey
}

// changedWinners returns the candidates that win at the source and at the destination, for
// each of a workspace's keys whose value may differ.
func changedWinners(w *container, sets []*container) (changed [][2]candidate) {
	for _, all := range collectCandidates(w, sets) {
		was, is := slices.MinFunc(all, compareAtSource), slices.MinFunc(all, compareAtDestination)
		if was.set.ID != is.set.ID && !was.hasSameValue(is) {
			changed = append(changed, [2]candidate{was, is})
		}
	}
	return changed
}

// standsFor reports whether a candidate at the destination gives the value of the source's winner.
// A stack's own sensitive variable is taken on trust, because only its author can compare it.
func (c candidate) standsFor(winner candidate) bool {
	return c.set.ID == winner.set.ID || c.hasSameValue(winner) || c.reach == reachOwn && c.variable.Flag("sensitive")
}

func keyOf(v origin.Resource) [2]string { return [2]string{v.Text("category"), v.Text("key")} }

// restoresWinner reports whether a variable that only a stack has corrects a changed winner.
func (p *pass) restoresWinner(w *container, v origin.Resource) bool {
	return !p.source.Assize && slices.ContainsFunc(changedWinners(w, p.variableSets), func(winners [2]candidate) bool {
		return keyOf(winners[0].variable) == keyOf(v) && candidate{variable: v}.standsFor(winners[0])
	})
}

// checkPrecedence holds the stacks that would run with another value than their workspaces.
// It takes the corrections into account that the pass leaves at the destination.
func (p *pass) checkPrecedence() {
	if p.source.Assize {
		return
	}
	var sets []*container
	for _, set := range p.variableSets {
		sets = append(sets, cmp.Or(p.copies[set.ID], set))
	}
	for _, w := range p.copiedWorkspaces() {
		for _, winners := range changedWinners(w, p.variableSets) {
			was, is := winners[0], winners[1]
			if all := collectCandidates(cmp.Or(p.copies[w.ID], w), sets)[keyOf(was.variable)]; len(all) > 0 {
				is = slices.MinFunc(all, compareAtDestination)
			}
			if is.standsFor(was) {
				continue
			}
			from, hint := "the set "+is.set.Name(), "give the stack the source's value with assize variable set"
			if is.reach == reachOwn {
				from = "the stack's own variable, which has another value"
			} else if is.set.Flag("priority") {
				hint = "change the value or priority of that set"
			}
			p.held[w.ID] = true
			p.checkError(kindVariable, w.Name()+": "+was.variable.Text("key"),
				problem.New(api.Conflict, "the source takes it from the set %s, but Assize from %s", was.set.Name(), from).WithHint("%s, and copy again", hint))
		}
	}
}
