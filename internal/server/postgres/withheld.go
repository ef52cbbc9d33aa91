package postgres

import (
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
)

const withheldMax = 20 // the most secrets that a waiting stack names

// isWithheld reports whether a plan that gets x must wait until its pull request is approved.
func (x Variable) isWithheld() bool { return x.Sensitive && !x.ApplyOnly && !x.PullRequests }

// Input returns the name of the input variable that x sets, or "". Unlike a provider's credentials, those end up in states.
func (x Variable) Input() string { return InputName(x.Key, x.Category == "env") }

// InputName is [Variable.Input] for a variable's key and category.
func InputName(key string, isEnv bool) string {
	if !isEnv {
		return key
	}
	if name, isInput := strings.CutPrefix(key, "TF_VAR_"); isInput {
		return name
	}
	return ""
}

func (x Variable) describeWithheld() run.WithheldSecret {
	owner := run.SecretOwner{Kind: run.OfProject, ID: x.Project}
	switch {
	case x.Stack != "":
		owner = run.SecretOwner{Kind: run.OfStack, ID: x.Stack}
	case x.Set != "":
		owner = run.SecretOwner{Kind: run.OfSet, ID: x.Set}
	case x.Repository != "":
		owner = run.SecretOwner{Kind: run.OfRepository, ID: x.Repository, Pattern: x.Pattern}
	}
	return run.WithheldSecret{Name: x.Key, Env: x.Category == "env", Of: owner}
}

// listWithheld returns the secrets that keep a stack's plan from running unreviewed code: those among its inputs,
// and those in the states that it can read.
func (v *View) listWithheld(ctx context.Context, stack string, in RunInputs, reads []string) ([]run.WithheldSecret, error) {
	var withheld []run.WithheldSecret
	if k := in.SSHKey; k.ID != "" && !k.PullRequests {
		withheld = append(withheld, run.WithheldSecret{Name: k.Name, Of: run.SecretOwner{Kind: run.OfSSHKey, ID: k.ID, Name: k.Name}})
	}
	stored, err := v.listInputsOfStates(ctx, stack, reads)
	if err != nil {
		return nil, err
	}
	for _, x := range slices.Concat(in.Variables, stored) {
		if s := x.describeWithheld(); x.isWithheld() && len(withheld) < withheldMax && !slices.Contains(withheld, s) {
			withheld = append(withheld, s)
		}
	}
	return withheld, v.nameOwners(ctx, withheld)
}

// sqlReadableStates must list every stack whose state sqlGrantsOfRun lets a run read. It adds the stacks that those have
// read in turn, because a state keeps a copy of the outputs that it reads. It lists none if no input is withheld anywhere.
const sqlReadableStates = `
	WITH RECURSIVE own AS (
		SELECT id, organisation, project FROM stacks k WHERE id = @stack AND (
			EXISTS (SELECT FROM variables WHERE organisation = k.organisation AND sensitive AND NOT pull_requests AND NOT apply_only
				AND (category <> 'env' OR starts_with(key, 'TF_VAR_')))
			OR EXISTS (SELECT FROM state_secrets WHERE withheld))
	), readable (id) AS (
		SELECT s.id FROM own JOIN stacks s ON s.organisation = own.organisation WHERE s.id = own.id OR s.id = ANY (@reads)
			OR s.settings @> '{"global-remote-state": true}' OR s.settings @> '{"project-remote-state": true}' AND s.project = own.project
		UNION SELECT source.id FROM readable r, LATERAL (
			SELECT stack FROM state_consumers WHERE consumer = r.id
			UNION ALL SELECT jsonb_array_elements(upstream)->>'id' FROM (
				SELECT record #> '{rollout,upstream}' AS upstream FROM runs WHERE stack = r.id AND jsonb_typeof(record->'granted') <> 'null'
				ORDER BY position DESC LIMIT 1) applied
		) source (id)
	)
	SELECT id, array(SELECT DISTINCT input FROM state_secrets WHERE stack = readable.id AND withheld ORDER BY input)
	FROM readable ORDER BY id`

type readableState struct {
	Stack string
	Holds []string // the withheld input variables whose values it holds
}

// listInputsOfStates returns the input variables of the stacks whose values a stack's plan can find in a state.
// A variable that such a stack no longer gets counts as the stack's own, until its value has left the state.
func (v *View) listInputsOfStates(ctx context.Context, stack string, reads []string) ([]Variable, error) {
	rows, err := v.tx.Query(ctx, sqlReadableStates, pgx.NamedArgs{"stack": stack, "reads": reads})
	if err != nil {
		return nil, err
	}
	readable, err := pgx.CollectRows(rows, pgx.RowToStructByPos[readableState])
	if err != nil {
		return nil, err
	}
	var inputs []Variable
	for _, state := range readable {
		current, err := v.effectiveVariables(ctx, state.Stack, "")
		if err != nil {
			return nil, err
		}
		current = slices.DeleteFunc(current, func(x Variable) bool { return x.Input() == "" })
		inputs = append(inputs, current...)
		for _, name := range state.Holds {
			if !slices.ContainsFunc(current, func(x Variable) bool { return x.Input() == name && x.Sensitive && !x.ApplyOnly }) {
				inputs = append(inputs, Variable{Stack: state.Stack, Category: "terraform", Key: name, Sensitive: true})
			}
		}
	}
	return inputs, nil
}

const sqlAllowFormerInput = `
	UPDATE state_secrets SET withheld = false WHERE stack = @stack AND input = @key`

// allowFormerInput lets unapproved plans read a state that holds the value of a variable which its stack no longer gets.
func (u *Update) allowFormerInput(ctx context.Context, who identity.Principal, x Variable) error {
	return u.guardChange(ctx, variableCall(who, "variable:change", identity.VariableWrite, x), func() error {
		changed, err := u.tx.Exec(ctx, sqlAllowFormerInput, pgx.NamedArgs{"stack": x.Stack, "key": x.Key})
		if err == nil && changed.RowsAffected() == 0 && x.ID == "" {
			return MissingVariable(x)
		}
		return err
	})
}

const sqlOwnerNames = `
	SELECT jsonb_object_agg(id, name) FROM (
		SELECT id, name FROM stacks WHERE id = ANY (@ids)
		UNION ALL SELECT id, name FROM repositories WHERE id = ANY (@ids)
		UNION ALL SELECT id, name FROM projects WHERE id = ANY (@ids)
		UNION ALL SELECT id, name FROM variable_sets WHERE id = ANY (@ids)
		UNION ALL SELECT id, name FROM ssh_keys WHERE id = ANY (@ids)) owners`

func (v *View) nameOwners(ctx context.Context, secrets []run.WithheldSecret) error {
	if len(secrets) == 0 {
		return nil
	}
	var ids []string
	for _, s := range secrets {
		ids = append(ids, s.Of.ID)
	}
	var names map[string]string
	err := v.tx.QueryRow(ctx, sqlOwnerNames, pgx.NamedArgs{"ids": ids}).Scan(&names)
	for i, s := range secrets {
		secrets[i].Of.Name = names[s.Of.ID]
	}
	return err
}
