package postgres

import (
	"context"
	"fmt"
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

// NameValue returns a name for the value that x has now.
func (x Variable) NameValue() string { return fmt.Sprint(x.ID, "/", x.Version) }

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

func describeAllWithheld(variables []Variable) (withheld []run.WithheldSecret) {
	for _, x := range variables {
		if x.isWithheld() {
			withheld = append(withheld, x.describeWithheld())
		}
	}
	return withheld
}

// listWithheld returns the secrets that keep a stack's plan from running unreviewed code: those among its inputs,
// and those in the states that it can read.
func (v *View) listWithheld(ctx context.Context, stack string, in RunInputs, reads []string) ([]run.WithheldSecret, error) {
	var withheld []run.WithheldSecret
	if k := in.SSHKey; k.ID != "" && !k.PullRequests {
		withheld = append(withheld, run.WithheldSecret{Name: k.Name, Of: run.SecretOwner{Kind: run.OfSSHKey, ID: k.ID, Name: k.Name}})
	}
	inStates, err := v.listWithheldInStates(ctx, stack, reads)
	if err != nil {
		return nil, err
	}
	for _, s := range slices.Concat(describeAllWithheld(in.Variables), inStates) {
		if len(withheld) < withheldMax && !slices.Contains(withheld, s) {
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
	SELECT id, (SELECT jsonb_agg(jsonb_build_object('Input', input, 'Source', source) ORDER BY input) FROM state_secrets WHERE stack = readable.id AND withheld)
	FROM readable ORDER BY id`

type readableState struct {
	Stack string
	Holds []HeldInput // the withheld ones
}

// listWithheldInStates returns the withheld input variables whose values a stack's plan can find in a state.
// A value that the state's stack no longer gets counts as that stack's own, until it has left the state.
func (v *View) listWithheldInStates(ctx context.Context, stack string, reads []string) ([]run.WithheldSecret, error) {
	rows, err := v.tx.Query(ctx, sqlReadableStates, pgx.NamedArgs{"stack": stack, "reads": reads})
	if err != nil {
		return nil, err
	}
	readable, err := pgx.CollectRows(rows, pgx.RowToStructByPos[readableState])
	if err != nil {
		return nil, err
	}
	var withheld []run.WithheldSecret
	for _, state := range readable {
		current, err := v.effectiveVariables(ctx, state.Stack, "")
		if err != nil {
			return nil, err
		}
		current = slices.DeleteFunc(current, func(x Variable) bool { return x.Input() == "" })
		withheld = append(withheld, describeAllWithheld(current)...)
		for _, held := range state.Holds {
			if !slices.ContainsFunc(current, func(x Variable) bool { return x.NameValue() == held.Source }) {
				withheld = append(withheld, run.WithheldSecret{Name: held.Input, Former: true, Of: run.SecretOwner{Kind: run.OfStack, ID: state.Stack}})
			}
		}
	}
	return withheld, nil
}

const sqlAllowFormerInput = `
	UPDATE state_secrets SET withheld = false WHERE stack = @stack AND input = @key`

// allowFormerInput lets unapproved plans read a state that holds a value which its stack no longer gets.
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
