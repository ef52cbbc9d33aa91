package postgres

import (
	"context"

	"github.com/jackc/pgx/v5"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
)

// sqlSecretReaders lists the repositories that share every secret, and plan a stack that an owner's variables reach.
// Every repository of a reached project counts, because its pull requests can add stacks to that project.
const sqlSecretReaders = `
	WITH reached_projects AS (
		SELECT id FROM projects WHERE id = @project
		UNION SELECT project FROM variable_set_projects WHERE variable_set = @set
		UNION SELECT p.id FROM variable_sets s JOIN projects p ON p.organisation = s.organisation
			WHERE s.id = @set AND s.global AND (s.project IS NULL OR s.project = p.id)
	), reached_stacks AS (
		SELECT id, settings FROM stacks WHERE organisation = @organisation AND (id = @stack
			OR project IN (SELECT id FROM reached_projects) OR id IN (SELECT stack FROM variable_set_stacks WHERE variable_set = @set))
	)
	SELECT name, project FROM repositories WHERE organisation = @organisation AND shares_secrets AND NOT withholds_secrets AND (id = @repository
		OR project IN (SELECT id FROM reached_projects)
		OR id IN (SELECT repository FROM repository_stacks k JOIN reached_stacks s ON s.id = k.stack)
		OR id IN (SELECT repository FROM vcs_links l JOIN reached_stacks s ON s.id = l.stack WHERE s.settings->>'speculative-enabled' IS DISTINCT FROM 'false'))
	ORDER BY lower(name)`

// SecretReaders returns the repositories whose unapproved pull requests get all secrets of a stack, project, repository
// or variable set, whatever their own choices (docs/reference/secrets.md#keeping-secrets-from-unreviewed-code).
func (v *View) SecretReaders(ctx context.Context, who identity.Principal, of string) (v1.SecretReaders, error) {
	readers := v1.SecretReaders{Repositories: []string{}}
	owner := ownerWithID(of)
	scope, err := v.ownerScope(ctx, who, owner)
	if err != nil {
		return readers, err
	}
	if err := v.permitCall(ctx, variableCall(who, "variable:read", identity.VariableRead, scope)); err != nil {
		return readers, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return readers, err
	}

	args := owner.args()
	args["organisation"] = scope.Organisation
	rows, err := v.tx.Query(ctx, sqlSecretReaders, args)
	if err != nil {
		return readers, err
	}
	var name, project string
	_, err = pgx.ForEachRow(rows, []any{&name, &project}, func() error {
		if identity.Allowed(grants, identity.RunRead, identity.Scope{Organisation: scope.Organisation, Project: project}) {
			readers.Repositories = append(readers.Repositories, name)
		} else {
			readers.Hidden++
		}
		return nil
	})
	return readers, err
}

// ownerWithID takes an ID of an unknown kind for a stack's, which is then not found.
func ownerWithID(id string) VariableOwner {
	switch {
	case identity.IsID(identity.ProjectID, id):
		return VariableOwner{Project: id}
	case identity.IsID(repositoryID, id):
		return VariableOwner{Repository: id}
	case identity.IsID(variableSetID, id):
		return VariableOwner{Set: id}
	}
	return VariableOwner{Stack: id}
}
