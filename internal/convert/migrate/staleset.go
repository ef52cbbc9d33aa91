package migrate

import (
	"context"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Variable sets are matched by name. After a rename at the source, the earlier copy
// is left over, and its values can win over those of the new one.

const reasonSetsIncomplete = "it is kept until every variable set has been copied"

// checkLeftoverSets reports or prunes the attachments of the variable sets that exist only at the destination, and
// reports the variables that these sets still override. complete is false if the copy of any set has failed.
func (p *pass) checkLeftoverSets(ctx context.Context, sets []origin.Resource, complete bool) {
	keep := ""
	if !complete { // the set that failed to copy may be the replacement of a leftover set
		keep = reasonSetsIncomplete
	}
	var leftover []*container
	for _, set := range sets {
		for _, relation := range []string{"workspaces", "projects"} {
			p.copyRelationship(ctx, joinPath("varsets", set.ID, "relationships", relation), relation,
				link{kind: kindAttachment, owner: "variable set " + set.Name(), have: set.Many(relation), keep: keep})
		}
		variables, err := p.destination.listResources(ctx, joinPath("varsets", set.ID, "relationships", "vars"))
		if !p.checkError(kindVariable, "all of "+set.Name(), err) {
			p.holdAll = true
		}
		leftover = append(leftover, &container{Resource: set, variables: variables, legacy: legacyOrder{atDestination: !set.Flag(attributeOrder)}})
	}
	for _, w := range p.copiedWorkspaces() {
		p.checkOverrides(w, leftover, p.Prune && complete)
	}
}

// checkOverrides puts a stack on hold if a variable set that exists only at the destination overrides one of the
// variables that its workspace has.
func (p *pass) checkOverrides(w *container, leftover []*container, pruned bool) {
	project := p.stacks[w.ID].One("project").ID
	if project == "" || p.Overwrite {
		project = p.idOf(w.One("project").ID)
	}
	stack := &container{Resource: origin.Resource{ID: p.idOf(w.ID), Relationships: map[string]origin.Relationship{"project": origin.RelationTo("projects", project)}}}
	var remaining []*container
	for _, set := range leftover {
		left := *set
		if pruned {
			left.Relationships = maps.Clone(set.Relationships)
			delete(left.Relationships, "workspaces")
			if p.isCopy(project) {
				delete(left.Relationships, "projects")
			}
		}
		remaining = append(remaining, &left)
	}
	copied := collectCandidates(w, p.variableSets)
	for key, rivals := range collectCandidates(stack, remaining) {
		if len(copied[key]) == 0 {
			continue
		}
		want, rival := slices.MinFunc(copied[key], compareAtDestination), slices.MinFunc(rivals, compareAtDestination)
		if compareAtDestination(want, rival) < 0 || want.hasSameValue(rival) {
			continue
		}
		err := problem.New(api.Conflict, "the stack takes it from the set %s, which the source lacks", rival.set.Name()).
			WithHint("if the source has renamed or deleted that set, run assize variable-set delete %q", rival.set.Name())
		p.checkError(kindVariable, w.Name()+": "+rival.variable.Text("key"), err)
		p.held[w.ID] = true
	}
}
