package postgres

import (
	"context"
	"strconv"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const variableID = "var_"

// NewVariableID returns an ID for a new variable, so that its value can be encrypted for it.
func NewVariableID() string { return newID(variableID) }

// VariableValue names the column that holds encrypted variable values.
const VariableValue = "variables.value"

// A Variable is a named input to a stack's runs.
type Variable struct {
	ID           string
	Organisation string // id
	Project      string // id of the project that it belongs to, directly or through its owner; "" in an organisation's set
	Stack        string // id, if a stack owns it
	Set          string // id, if a variable set owns it
	Category     string // "terraform": an input of the configuration; "env": of the environment
	Key          string
	Description  string
	HCL          bool   // the value is an expression, not a text
	Sensitive    bool   // the value is never shown again
	Value        []byte // encrypted (docs/guides/secrets.md)
	Version      int64  // incremented on every change
	Repository   string // ID, instead of a stack or set
	Pattern      string // selects the repository's stacks by key; "" for all
	ApplyOnly    bool   // plans do not get it
	Missing      bool   // it awaits a value, and runs that would get it are refused
	PullRequests bool   // it is sensitive, and the plans of unapproved pull requests get it
}

// OfProject reports whether the variable is set on its project itself.
func (x Variable) OfProject() bool { return x.Stack == "" && x.Set == "" && x.Repository == "" }

func (x Variable) scope() identity.Scope {
	return identity.Scope{Organisation: x.Organisation, Project: x.Project, Stack: x.Stack}
}

// variableOf returns a variable with only its owner set: a stack or a variable set.
func (v *View) variableOf(ctx context.Context, of string) (Variable, error) {
	if identity.IsID(identity.StackID, of) {
		s, err := v.readStack(ctx, of)
		return Variable{Organisation: s.Organisation, Project: s.Project, Stack: of}, err
	}
	s, err := v.variableSet(ctx, of)
	return Variable{Organisation: s.Organisation, Project: s.Project, Set: of}, err
}

// variableCall describes an action on a variable, for the permission check and the audit log. The value is never
// logged.
func variableCall(who identity.Principal, action string, needs identity.Permission, x Variable) call {
	detail := map[string]string{"key": x.Key, "category": x.Category, "set": x.Set}
	if x.Repository != "" {
		detail["repository"], detail["stacks"] = x.Repository, x.Pattern
	}
	if x.ApplyOnly {
		detail["apply_only"] = "true"
	}
	if x.PullRequests {
		detail["pull_requests"] = "true"
	}
	switch {
	case x.Set != "" && needs == identity.VariableRead:
		needs = identity.VariableSetRead
	case x.Set != "":
		needs = identity.VariableSetWrite
	}
	return call{who: who, action: action, needs: needs, at: x.scope(), object: x.ID, detail: detail}
}

// variableKey has no length limit; the length is checked separately. Compiling a pattern that repeats a large character
// class hundreds of times takes longer than evaluating a small plan.
var variableKey = lazy.Regexp(`^[^\pC\s=]+$`)

// validate validates the variable, with clearer errors than the table's constraints.
func (x Variable) validate() error {
	switch {
	case !utf8.ValidString(x.Key) || utf8.RuneCountInString(x.Key) > 255 || !variableKey().MatchString(x.Key):
		return problem.New(api.Invalid, "invalid variable key").
			WithHint("use 1 to 255 characters, without whitespace or =")
	case x.Category != "terraform" && x.Category != "env":
		return problem.New(api.Invalid, "invalid variable category").WithHint("use terraform or env")
	case x.Category == "env" && x.HCL:
		return problem.New(api.Invalid, "invalid variable: an environment variable cannot be an HCL expression")
	}
	if err := checkPattern(x.Pattern); err != nil {
		return err
	}
	return checkDescription(x.Description)
}

const sqlInsertVariable = `
	INSERT INTO variables (id, organisation, stack, variable_set, category, key, description, hcl, sensitive, value, missing, pull_requests, version, created_at)
	VALUES (@id, @organisation, @stack, @set, @category, @key, @description, @hcl, @sensitive, @value, @missing, @pull_requests, 1, @at)`

// CreateVariable creates a variable in a stack or variable set. It overwrites the organisation, project, stack
// and set of x.
func (u *Update) CreateVariable(ctx context.Context, who identity.Principal, of string, x Variable) (Variable, error) {
	owner, err := u.variableOf(ctx, of)
	if err != nil {
		return Variable{}, err
	}
	x.Organisation, x.Project, x.Stack, x.Set, x.Version = owner.Organisation, owner.Project, owner.Stack, owner.Set, 1
	x.PullRequests = x.PullRequests && x.Sensitive
	err = u.guardChange(ctx, variableCall(who, "variable:create", identity.VariableWrite, x), func() error {
		if err := x.validate(); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlInsertVariable, pgx.NamedArgs{"id": x.ID, "organisation": x.Organisation, "stack": nullIfEmpty(x.Stack),
			"set": nullIfEmpty(x.Set), "category": x.Category, "key": x.Key, "description": x.Description, "hcl": x.HCL,
			"sensitive": x.Sensitive, "value": x.Value, "missing": x.Missing, "pull_requests": x.PullRequests, "at": u.at})
		return err
	})
	return x, err
}

// A VariableChange holds updates to a variable. Nil fields are left unchanged.
type VariableChange struct {
	Category, Key, Description *string
	HCL, Sensitive             *bool
	PullRequests               *bool
	Value                      []byte // encrypted
	Missing                    bool   // marks the variable as awaiting a value; Value then only erases the old value
}

// applyTo returns x with the changes applied. A sensitive variable can never become readable again.
func (c VariableChange) applyTo(x Variable) (Variable, error) {
	if c.Sensitive != nil && !*c.Sensitive && x.Sensitive {
		return x, problem.New(api.Invalid, "a sensitive variable cannot be made non-sensitive").
			WithHint("delete the variable and create it again")
	}
	assignIfSet(&x.Category, c.Category)
	assignIfSet(&x.Key, c.Key)
	assignIfSet(&x.Description, c.Description)
	assignIfSet(&x.HCL, c.HCL)
	assignIfSet(&x.Sensitive, c.Sensitive)
	assignIfSet(&x.PullRequests, c.PullRequests)
	x.PullRequests = x.PullRequests && x.Sensitive
	if c.Value != nil {
		x.Value, x.Missing = c.Value, c.Missing
	}
	x.Version++
	return x, x.validate()
}

// assignIfSet sets *it to *with unless with is nil.
func assignIfSet[T any](it, with *T) {
	if with != nil {
		*it = *with
	}
}

const sqlChangeVariable = `
	UPDATE variables SET category = @category, key = @key, description = @description, hcl = @hcl, sensitive = @sensitive,
		value = @value, missing = @missing, pull_requests = @pull_requests, version = @version
	WHERE id = @id`

// ChangeVariable changes a variable of a stack or of a set.
func (u *Update) ChangeVariable(ctx context.Context, who identity.Principal, of, id string, c VariableChange) (Variable, error) {
	x, err := u.readVariable(ctx, of, id)
	if err != nil {
		return Variable{}, err
	}
	change := variableCall(who, "variable:change", identity.VariableWrite, x)
	if c.Key != nil && *c.Key != x.Key {
		change.detail["now"] = *c.Key
	}
	if c.PullRequests != nil && *c.PullRequests != x.PullRequests {
		change.detail["pull_requests"] = strconv.FormatBool(*c.PullRequests)
	}
	err = u.guardChange(ctx, change, func() (err error) {
		if x, err = c.applyTo(x); err != nil {
			return err
		}
		_, err = u.tx.Exec(ctx, sqlChangeVariable, pgx.NamedArgs{"id": id, "category": x.Category, "key": x.Key, "description": x.Description,
			"hcl": x.HCL, "sensitive": x.Sensitive, "value": x.Value, "missing": x.Missing, "pull_requests": x.PullRequests, "version": x.Version})
		return err
	})
	return x, err
}

const sqlDeleteVariable = `
	DELETE FROM variables WHERE id = @id`

// DeleteVariable deletes a variable of a stack or of a set.
func (u *Update) DeleteVariable(ctx context.Context, who identity.Principal, of, id string) error {
	x, err := u.readVariable(ctx, of, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, variableCall(who, "variable:delete", identity.VariableWrite, x), func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteVariable, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlVariable = `
	SELECT v.id, v.organisation, coalesce(k.project, s.project, ''), coalesce(v.stack, ''), coalesce(v.variable_set, ''),
		v.category, v.key, v.description, v.hcl, v.sensitive, v.value, v.version, '', v.pattern, v.apply_only, v.missing, v.pull_requests
	FROM variables v LEFT JOIN stacks k ON k.id = v.stack LEFT JOIN variable_sets s ON s.id = v.variable_set
	WHERE v.id = @id AND coalesce(v.stack, v.variable_set) = @of`

// readVariable loads the variable with this ID from a stack or set.
func (v *View) readVariable(ctx context.Context, of, id string) (Variable, error) {
	rows, err := v.tx.Query(ctx, sqlVariable, pgx.NamedArgs{"id": id, "of": of})
	if err != nil {
		return Variable{}, err
	}
	return pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[Variable])
}

// Variable returns the variable with this ID from a stack or set.
func (v *View) Variable(ctx context.Context, who identity.Principal, of, id string) (Variable, error) {
	x, err := v.readVariable(ctx, of, id)
	if err != nil {
		return Variable{}, err
	}
	if err := v.permitCall(ctx, variableCall(who, "variable:read", identity.VariableRead, x)); err != nil {
		return Variable{}, err
	}
	return x, nil
}

const sqlVariables = `
	SELECT v.id, v.organisation, coalesce(k.project, s.project, ''), coalesce(v.stack, ''), coalesce(v.variable_set, ''),
		v.category, v.key, v.description, v.hcl, v.sensitive, v.value, v.version, '', v.pattern, v.apply_only, v.missing, v.pull_requests
	FROM variables v LEFT JOIN stacks k ON k.id = v.stack LEFT JOIN variable_sets s ON s.id = v.variable_set
	WHERE coalesce(v.stack, v.variable_set) = @of ORDER BY v.created_at, v.id`

// Variables returns the variables of a stack or set, oldest first.
func (v *View) Variables(ctx context.Context, who identity.Principal, of string) ([]Variable, error) {
	owner, err := v.variableOf(ctx, of)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, variableCall(who, "variable:read", identity.VariableRead, owner)); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlVariables, pgx.NamedArgs{"of": of})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Variable])
}

const sqlVariableIDs = `
	SELECT id FROM variables WHERE coalesce(stack, variable_set) = @of ORDER BY created_at, id`

// VariableIDs returns the IDs of the variables of a stack or a set.
func (v *View) VariableIDs(ctx context.Context, who identity.Principal, of string) ([]string, error) {
	owner, err := v.variableOf(ctx, of)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, variableCall(who, "variable:read", identity.VariableRead, owner)); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlVariableIDs, pgx.NamedArgs{"of": of})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[string])
}

const descriptionMax = 512

// checkDescription rejects a description that is too long or is not valid text.
func checkDescription(text string) error {
	if utf8.RuneCountInString(text) > descriptionMax {
		return problem.New(api.Invalid, "the description is too long").WithHint("at most %d characters", descriptionMax)
	}
	return nil
}

var label = lazy.Regexp(`^[^\pC]+$`)

// checkLabel validates the name of a resource that never appears in a URL path.
func checkLabel(what, name string) error {
	if !utf8.ValidString(name) || utf8.RuneCountInString(name) > 90 || !label().MatchString(name) {
		return problem.New(api.Invalid, "invalid %s name", what).WithHint("1 to 90 characters, on one line")
	}
	return nil
}
