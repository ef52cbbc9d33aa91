package postgres

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
)

// StateSecretValue names the column that holds the encrypted secrets of states.
const StateSecretValue = "state_secrets.value"

// StateSecrets is an encrypted list of secret texts that a stack's states hold.
type StateSecrets struct {
	ID      string
	Version string // the only state version to which the list applies, or "" for all of the stack's
	Value   []byte // nil for an empty list
	HeldInput
}

// HeldInput describes a list of the values of an input variable that a stack's current state holds. It is zero for other lists.
type HeldInput struct {
	Input    string // the variable's name
	Withheld bool   // unapproved pull requests did not get these values
	Source   string // the [Variable.NameValue] that they last belonged to, if that is known
}

// NewStateSecretsID returns the ID for a new [StateSecrets].
func NewStateSecretsID() string { return newID("sts_") }

const sqlStateSecrets = `
	SELECT id, '', value, coalesce(input, ''), withheld, source FROM state_secrets WHERE stack = @stack AND version IS NULL
	UNION ALL SELECT id, version, value, '', false, '' FROM state_secrets WHERE version = @version`

// StateSecrets returns the lists that apply to a state version.
func (s *Store) StateSecrets(ctx context.Context, v StateVersion) ([]StateSecrets, error) {
	return queryRows(ctx, s, sqlStateSecrets, pgx.NamedArgs{"stack": v.Stack, "version": v.ID}, pgx.RowToStructByPos[StateSecrets])
}

const sqlAddStateSecrets = `
	INSERT INTO state_secrets (id, stack, version, value, input, withheld, source)
	VALUES (@id, @stack, nullif(@version, ''), @value, nullif(@input, ''), @withheld, @source) ON CONFLICT DO NOTHING`

// AddStateSecrets stores a list, unless its version already has one.
func (s *Store) AddStateSecrets(ctx context.Context, stack string, x StateSecrets) error {
	_, err := s.pool.Exec(ctx, sqlAddStateSecrets, pgx.NamedArgs{"id": x.ID, "stack": stack, "version": x.Version, "value": x.Value,
		"input": x.Input, "withheld": x.Withheld, "source": x.Source})
	return translateError(err)
}

const sqlDeleteStateSecrets = `
	DELETE FROM state_secrets WHERE id = ANY (@ids)`

// DeleteStateSecrets deletes lists.
func (s *Store) DeleteStateSecrets(ctx context.Context, ids []string) error {
	_, err := s.pool.Exec(ctx, sqlDeleteStateSecrets, pgx.NamedArgs{"ids": ids})
	return translateError(err)
}

const sqlStateSecretValues = `
	SELECT id, value FROM state_secrets WHERE id > @after AND value IS NOT NULL ORDER BY id LIMIT 100`

const sqlReplaceStateSecretValue = `
	UPDATE state_secrets SET value = @value WHERE id = @id AND value = @was`

// StoredInputs returns a stack's variables that have a value, and its SSH key.
func (s *Store) StoredInputs(ctx context.Context, id string) (in RunInputs, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		stack, err := v.readStack(ctx, id)
		if err != nil {
			return err
		}
		in, err = v.readInputs(ctx, stack, "")
		return err
	})
	in.Variables = slices.DeleteFunc(in.Variables, func(x Variable) bool { return x.Missing })
	return in, err
}

// HasSensitiveVariables reports whether a stack's runs get a sensitive variable.
func (s *Store) HasSensitiveVariables(ctx context.Context, stack string) (has bool, err error) {
	err = s.Lookup(ctx, func(v *View) error {
		all, err := v.effectiveVariables(ctx, stack, "")
		has = slices.ContainsFunc(all, func(x Variable) bool { return x.Sensitive })
		return err
	})
	return has, err
}

const sqlApplyBefore = `
	SELECT id FROM runs WHERE stack = @stack AND created_at <= @before AND jsonb_typeof(record->'granted') <> 'null'
	ORDER BY position DESC LIMIT 1`

// ApplyBefore returns the ID of a stack's newest run that was created by the given time and began to apply, or "".
func (s *Store) ApplyBefore(ctx context.Context, stack string, before time.Time) (id string, err error) {
	err = s.pool.QueryRow(ctx, sqlApplyBefore, pgx.NamedArgs{"stack": stack, "before": before}).Scan(&id)
	if errors.Is(err, pgx.ErrNoRows) {
		return "", nil
	}
	return id, translateError(err)
}

// StateOfCopy returns the version that a rollback has copied, if it still has its content.
func (s *Store) StateOfCopy(ctx context.Context, v StateVersion) (original StateVersion, found bool, err error) {
	original, err = scanState(s.pool.QueryRow(ctx, sqlState, pgx.NamedArgs{"id": v.CopyOf}))
	if errors.Is(err, pgx.ErrNoRows) {
		return original, false, nil
	}
	return original, err == nil, translateError(err)
}
