package postgres

import (
	"context"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	ownedVariablesMax = 5000
	patternMax        = 255 // bytes
	patternGroupsMax  = 4   // each {a,b} multiplies the time to match
)

// A VariableOwner has the ID of one stack, project or repository.
type VariableOwner struct{ Stack, Project, Repository, Set string }

func (o VariableOwner) args() pgx.NamedArgs {
	return pgx.NamedArgs{"stack": nullIfEmpty(o.Stack), "project": nullIfEmpty(o.Project), "repository": nullIfEmpty(o.Repository), "set": nullIfEmpty(o.Set)}
}

// ownerScope returns a variable with only its owner fields set.
func (v *View) ownerScope(ctx context.Context, who identity.Principal, o VariableOwner) (Variable, error) {
	switch {
	case o.Repository != "":
		r, err := v.Repository(ctx, who, o.Repository)
		return Variable{Organisation: r.Organisation, Project: r.Project, Repository: r.ID}, err
	case o.Set != "":
		s, err := v.variableSet(ctx, o.Set)
		return Variable{Organisation: s.Organisation, Project: s.Project, Set: s.ID}, err
	case o.Project != "":
		p, err := v.readProject(ctx, o.Project)
		return Variable{Organisation: p.Organisation, Project: p.ID}, err
	}
	s, err := v.readStack(ctx, o.Stack)
	return Variable{Organisation: s.Organisation, Project: s.Project, Stack: s.ID}, err
}

const sqlOwnedVariables = `
	SELECT id, organisation, @scope::text, coalesce(stack, ''), coalesce(variable_set, ''), category, key, description, hcl, sensitive, value, version,
		coalesce(repository, ''), pattern, apply_only, missing, pull_requests
	FROM variables WHERE stack = @stack OR project = @project OR repository = @repository OR variable_set = @set ORDER BY category, key, pattern, apply_only`

// OwnedVariables returns the variables that are set on a stack, project or repository itself.
func (v *View) OwnedVariables(ctx context.Context, who identity.Principal, o VariableOwner) ([]Variable, error) {
	scope, err := v.ownerScope(ctx, who, o)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, variableCall(who, "variable:read", identity.VariableRead, scope)); err != nil {
		return nil, err
	}
	args := o.args()
	args["scope"] = scope.Project
	rows, err := v.tx.Query(ctx, sqlOwnedVariables, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Variable])
}

const sqlSaveVariable = `
	INSERT INTO variables AS v (id, organisation, stack, project, repository, variable_set, pattern, apply_only, category, key, description, hcl, sensitive, value, pull_requests, version, created_at)
	VALUES (@id, @organisation, @stack, @project, @repository, @set, @pattern, @apply_only, @category, @key, '', @hcl, @sensitive, @value, @pull_requests, 1, @at)
	ON CONFLICT (id) DO UPDATE SET hcl = excluded.hcl, sensitive = v.sensitive OR excluded.sensitive, value = excluded.value,
		pull_requests = excluded.pull_requests, missing = false, version = v.version + 1
	WHERE v.stack = @stack OR v.project = @project OR v.repository = @repository OR v.variable_set = @set`

const sqlDeleteOwnedVariable = `
	DELETE FROM variables WHERE id = @id AND (stack = @stack OR project = @project OR repository = @repository OR variable_set = @set)`

const sqlChooseVariable = `
	UPDATE variables SET pull_requests = @pull_requests
	WHERE id = @id AND (stack = @stack OR project = @project OR repository = @repository OR variable_set = @set)`

const sqlCountOwnedVariables = `
	SELECT count(*) FROM variables WHERE stack = @stack OR project = @project OR repository = @repository OR variable_set = @set`

// A VariableBatch lists changes to one owner's variables, all by ID.
type VariableBatch struct {
	Set    []Variable // created if the version is 0, and otherwise replaced
	Choose []Variable // only PullRequests is stored
	Remove []Variable

	AllowFormer []Variable // by key: inputs whose earlier values the stack's state holds
}

// MissingVariable is the error for a variable that its owner does not have.
func MissingVariable(x Variable) error {
	kind := x.Category
	if x.ApplyOnly {
		kind = "apply-only " + kind
	}
	return problem.New(api.NotFound, "no %s variable %.100q is set there", kind, x.Key).
		WithHint("find it with assize variable list, and repeat the --repository, --stacks, --project, --set, --env and --apply-only that it was set with")
}

// SaveVariables makes the changes of a batch.
func (u *Update) SaveVariables(ctx context.Context, who identity.Principal, o VariableOwner, batch VariableBatch) error {
	scope, err := u.ownerScope(ctx, who, o)
	if err != nil {
		return err
	}
	if err := u.permitCall(ctx, variableCall(who, "variable:change", identity.VariableWrite, scope)); err != nil {
		return err
	}
	write := func(action, query string, x Variable) error {
		x.Organisation, x.Project, x.Stack, x.Repository, x.Set = scope.Organisation, scope.Project, scope.Stack, scope.Repository, scope.Set
		return u.guardChange(ctx, variableCall(who, action, identity.VariableWrite, x), func() error {
			if err := x.validate(); err != nil {
				return err
			}
			_, err := u.tx.Exec(ctx, query, pgx.NamedArgs{"id": x.ID, "organisation": x.Organisation, "stack": nullIfEmpty(o.Stack), "project": nullIfEmpty(o.Project),
				"repository": nullIfEmpty(o.Repository), "set": nullIfEmpty(o.Set), "pattern": x.Pattern, "apply_only": x.ApplyOnly, "category": x.Category, "key": x.Key,
				"hcl": x.HCL, "sensitive": x.Sensitive, "value": x.Value, "pull_requests": x.PullRequests, "at": u.at})
			return err
		})
	}
	for _, x := range batch.Remove {
		if err := write("variable:delete", sqlDeleteOwnedVariable, x); err != nil {
			return err
		}
	}
	for _, x := range batch.Choose {
		if err := write("variable:change", sqlChooseVariable, x); err != nil {
			return err
		}
	}
	for _, x := range batch.AllowFormer {
		x.Organisation, x.Project, x.Stack, x.PullRequests = scope.Organisation, scope.Project, scope.Stack, true
		if err := u.allowFormerInput(ctx, who, x); err != nil {
			return err
		}
	}
	for _, x := range batch.Set {
		action := "variable:change"
		if x.Version == 0 {
			action = "variable:create"
		}
		if err := write(action, sqlSaveVariable, x); err != nil {
			return err
		}
	}
	var count int
	if err := u.tx.QueryRow(ctx, sqlCountOwnedVariables, o.args()).Scan(&count); err != nil {
		return err
	}
	if len(batch.Set) > 0 && count > ownedVariablesMax {
		return problem.New(api.TooLarge, "a stack, project, repository or set can have at most %d variables", ownedVariablesMax).
			WithHint("set shared values once, for a pattern of stacks")
	}
	return nil
}

// checkPattern refuses a pattern that is malformed or cannot match a key.
func checkPattern(pattern string) error {
	if pattern == "" {
		return nil
	}
	if len(pattern) > patternMax || strings.Count(pattern, "{") > patternGroupsMax {
		return problem.New(api.Invalid, "invalid stack pattern %.40q: must have at most %d bytes and %d groups in braces", pattern, patternMax, patternGroupsMax)
	}
	if k, err := stack.ParseKey(pattern); !strings.Contains(pattern, "{") && (err != nil || k.Repo != "" || k.String() != pattern) {
		return problem.New(api.Invalid, "invalid stack pattern %q: must be relative to the repository's root, without ./ or a final slash", pattern).
			WithHint("use a key or a quoted glob, such as 'infra/**' or '**:prod'")
	}
	return stack.CheckPattern(pattern)
}

const sqlHasApplyOnlySecret = `
	WITH near AS (SELECT id FROM projects WHERE organisation = @organisation AND @project IN ('', id))
	SELECT EXISTS (
		SELECT FROM (
			SELECT v.* FROM near JOIN variables v ON v.project = near.id
			UNION ALL SELECT v.* FROM near JOIN stacks k ON k.project = near.id JOIN variables v ON v.stack = k.id
			UNION ALL SELECT v.* FROM near JOIN repositories r ON r.organisation = @organisation AND r.project = near.id JOIN variables v ON v.repository = r.id
		) v WHERE apply_only AND sensitive AND category = @category AND key = @key)`

// HasApplyOnlySecret reports whether any owner in the project of a stored variable has a secret of the same name for applies only.
// For a variable of an organisation's set, all projects count.
func (v *View) HasApplyOnlySecret(ctx context.Context, who identity.Principal, x Variable) (found bool, err error) {
	if err := v.permitCall(ctx, variableCall(who, "variable:read", identity.VariableRead, x)); err != nil {
		return false, err
	}
	args := pgx.NamedArgs{"organisation": x.Organisation, "project": x.Project, "category": x.Category, "key": x.Key}
	err = v.tx.QueryRow(ctx, sqlHasApplyOnlySecret, args).Scan(&found)
	return found, err
}
