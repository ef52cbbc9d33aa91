package migrate

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A legacyOrder says on which side a variable set was created before Assize adopted HCP Terraform's order of
// precedence. On that side, the set's rank ignores its owner and the case of its name, so a stack can get a different
// value.
type legacyOrder struct{ atSource, atDestination bool }

func (p *pass) findLegacySets(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "varsets")
	for _, set := range p.variableSets {
		stored := takeMatch(&existing, p.matchSet(set))
		set.legacy = legacyOrder{atSource: p.source.Assize && !set.Flag(attributeOrder), atDestination: stored.ID != "" && !stored.Flag(attributeOrder)}
	}
	return err
}

// The ways in which a variable reaches a workspace, the nearest first.
const (
	reachOwn = iota
	reachWorkspace
	reachProject
	reachGlobal
)

// A candidate is one of the competing definitions of a workspace's variable: the workspace's own, or one from a
// variable set.
type candidate struct {
	variable, set origin.Resource
	reach         int
	legacy        legacyOrder
}

// signed negates the rank of a value from a priority set, so that priority sets come first and in reverse order.
func (c candidate) signed(rank int) int {
	if c.set.Flag("priority") {
		return -rank
	}
	return rank
}

func (c candidate) rank(legacy bool) int {
	switch {
	case c.reach == reachOwn:
		return 0
	case parentProject(c.set) != "" && !legacy:
		return c.signed(min(c.reach, reachProject))
	}
	return c.signed(reachProject + c.reach)
}

func compareCandidates(a, b candidate, legacyA, legacyB bool) int {
	tie := strings.Compare(a.set.Name(), b.set.Name())
	switch {
	case legacyA && legacyB:
		tie = strings.Compare(strings.ToLower(a.set.Name()), strings.ToLower(b.set.Name()))
	case legacyA:
		tie = -1
	case legacyB:
		tie = 1
	}
	return cmp.Or(a.rank(legacyA)-b.rank(legacyB), tie)
}

func compareAtSource(a, b candidate) int {
	return compareCandidates(a, b, a.legacy.atSource, b.legacy.atSource)
}

func compareAtDestination(a, b candidate) int {
	return compareCandidates(a, b, a.legacy.atDestination, b.legacy.atDestination)
}

// reachOf returns how a variable set or policy set applies to a workspace, and false if it does not.
func reachOf(set, workspace origin.Resource) (int, bool) {
	project := workspace.One("project").ID
	switch parent := parentProject(set); {
	case parent != "" && parent != project:
		return 0, false
	case slices.Contains(set.Many("workspace-exclusions"), workspace.ID) || slices.Contains(set.Many("project-exclusions"), project):
		return 0, false
	case slices.Contains(set.Many("workspaces"), workspace.ID):
		return reachWorkspace, true
	case slices.Contains(set.Many("projects"), project):
		return reachProject, true
	}
	return reachGlobal, set.Flag("global")
}

// hasSameValue reports whether two variable definitions have the same value. It is false for sensitive values, which
// cannot be compared.
func (c candidate) hasSameValue(other candidate) bool {
	a, b := c.variable, other.variable
	return !a.Flag("sensitive") && !b.Flag("sensitive") && a.Text("value") == b.Text("value") && a.Flag("hcl") == b.Flag("hcl")
}

// collectCandidates returns the values that reach a workspace, by category and key.
func collectCandidates(w *container, sets []*container) map[[2]string][]candidate {
	byKey := map[[2]string][]candidate{}
	collect := func(variables []origin.Resource, set *container, reach int) {
		for _, v := range variables {
			key := keyOf(v)
			byKey[key] = append(byKey[key], candidate{variable: v, set: set.Resource, reach: reach, legacy: set.legacy})
		}
	}
	collect(w.variables, &container{}, reachOwn)
	for _, set := range sets {
		if reach, applies := reachOf(set.Resource, w.Resource); applies {
			collect(set.variables, set, reach)
		}
	}
	return byKey
}

// changedWinners finds a workspace's variables whose value may change because precedence differs between the source and
// the destination. For each, it returns the definition that wins at the source and the definition that wins at the
// destination.
func changedWinners(w *container, sets []*container) (changed [][2]candidate) {
	for _, all := range collectCandidates(w, sets) {
		was, is := slices.MinFunc(all, compareAtSource), slices.MinFunc(all, compareAtDestination)
		if was.set.ID != is.set.ID && !was.hasSameValue(is) {
			changed = append(changed, [2]candidate{was, is})
		}
	}
	return changed
}

// standsFor reports whether the variable definition c at the destination gives the same value as winner, the definition
// that takes precedence at the source. A stack's own sensitive variable is assumed to, because only its author can
// compare the value.
func (c candidate) standsFor(winner candidate) bool {
	return c.set.ID == winner.set.ID || c.hasSameValue(winner) || c.reach == reachOwn && c.variable.Flag("sensitive")
}

func keyOf(v origin.Resource) [2]string { return [2]string{v.Text("category"), v.Text("key")} }

// restoresWinner reports whether v, a variable that only the destination's stack has, restores a value that the
// destination's different order of precedence would otherwise change.
func (p *pass) restoresWinner(w *container, v origin.Resource) bool {
	return slices.ContainsFunc(changedWinners(w, p.variableSets), func(winners [2]candidate) bool {
		return keyOf(winners[0].variable) == keyOf(v) && candidate{variable: v}.standsFor(winners[0])
	})
}

// relateSources returns a to-many relationship with the source objects in all that ids lists, either by their own ID or
// by the ID of their copy.
func (p *pass) relateSources(all []*container, ids []string) origin.Relationship {
	var related []origin.Resource
	for _, c := range all {
		if slices.Contains(ids, c.ID) || slices.Contains(ids, p.idOf(c.ID)) {
			related = append(related, origin.Resource{ID: c.ID})
		}
	}
	data, _ := json.Marshal(related) // identifiers always encode
	return origin.Relationship{Data: data}
}

// keepAttachments extends the in-memory copy of a variable set with the workspaces and projects to which the set is
// attached only at the destination.
func (p *pass) keepAttachments(copied *container, stored origin.Resource) {
	relationships := map[string]origin.Relationship{}
	maps.Copy(relationships, copied.Relationships)
	for relation, all := range map[string][]*container{"workspaces": p.workspaces, "projects": p.projects} {
		relationships[relation] = p.relateSources(all, slices.Concat(copied.Many(relation), stored.Many(relation)))
	}
	copied.Relationships = relationships
}

// stackAfterPass returns a copy of a workspace with the variables and the project that its stack will have after this
// pass.
func (p *pass) stackAfterPass(w *container) *container {
	stack := *cmp.Or(p.copies[w.ID], w)
	if project := p.stacks[w.ID].One("project").ID; project != "" && !p.Overwrite {
		if i := slices.IndexFunc(p.projects, func(c *container) bool { return p.idOf(c.ID) == project }); i >= 0 {
			project = p.projects[i].ID
		}
		stack.Relationships = map[string]origin.Relationship{"project": origin.RelationTo("projects", project)}
	}
	return &stack
}

// checkPrecedence holds each stack that would get a different value for a variable than its workspace does, because
// another definition of the variable wins at the destination.
func (p *pass) checkPrecedence() {
	var sets []*container
	for _, set := range p.variableSets {
		sets = append(sets, cmp.Or(p.copies[set.ID], set))
	}
	for _, w := range p.copiedWorkspaces() {
		copied := collectCandidates(p.stackAfterPass(w), sets)
		for key, all := range collectCandidates(w, p.variableSets) {
			if len(copied[key]) == 0 { // a variable set that the stack lacks is reported elsewhere
				continue
			}
			was, is := slices.MinFunc(all, compareAtSource), slices.MinFunc(copied[key], compareAtDestination)
			if is.standsFor(was) || p.isRemoved(was.variable.ID) {
				continue
			}
			hint := "copy again with --overwrite --prune, or give the stack the source's value with assize variable set"
			if is.set.Flag("priority") {
				hint = "change the value or priority of that set, or copy again with --overwrite --prune"
			}
			p.held[w.ID] = true
			p.checkError(kindVariable, w.Name()+": "+was.variable.Text("key"),
				problem.New(api.Conflict, "the source takes it from %s, but Assize from %s", was.describePlace(), is.describePlace()).WithHint("%s", hint))
		}
	}
}

func (c candidate) describePlace() string {
	if c.reach == reachOwn {
		return "the stack's own variables"
	}
	return "the set " + c.set.Name()
}
