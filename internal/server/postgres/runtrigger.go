package postgres

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

const runTriggerID = "trg_"

// A RunTrigger starts a run of a stack after another stack, its source, is applied.
type RunTrigger struct {
	ID            string
	Organisation  string // id
	Stack, Source string // ids
	StackName     string
	SourceName    string
	Created       time.Time

	// Set only by CreateRunTrigger.
	ClosesCycle  bool     `db:"-"`
	InRepository bool     `db:"-"` // the stack belongs to a repository, so triggered runs have no configuration
	LocalStacks  []string `db:"-"` // names of the stack and the source, each only if it is in local mode
}

// Warning explains that a new trigger has no effect or closes a cycle, or returns "".
func (t RunTrigger) Warning() string {
	var sentences []string
	for _, name := range t.LocalStacks {
		sentences = append(sentences, "The trigger starts no run while "+name+" is in local execution mode (assize stack set "+name+" --execution-mode remote).")
	}
	if t.InRepository {
		sentences = append(sentences, "A run trigger cannot plan "+t.StackName+", which belongs to a repository: set depends_on there instead.")
	}
	if t.ClosesCycle {
		sentences = append(sentences, "The run triggers form a cycle: applies of "+t.StackName+" also lead to runs of "+t.SourceName+
			". With auto-apply, the stacks can keep running each other.")
	}
	return strings.Join(sentences, " ")
}

func runTriggerCall(who identity.Principal, action string, needs identity.Permission, stack Stack, t RunTrigger) call {
	return call{who: who, action: action, needs: needs, at: stack.scope(), object: t.ID, detail: map[string]string{"source": t.Source}}
}

const sqlInsertRunTrigger = `
	INSERT INTO run_triggers (id, organisation, stack, source, created_at) VALUES (@id, @organisation, @stack, @source, @at)`

const sqlRunTriggerReaches = `
	WITH RECURSIVE reached (id) AS (
		SELECT stack FROM run_triggers WHERE source = @stack
		UNION SELECT t.stack FROM reached r JOIN run_triggers t ON t.source = r.id
	)
	SELECT EXISTS (SELECT FROM reached WHERE id = @source)`

// CreateRunTrigger adds a trigger from a source stack, which the principal must be allowed to see.
func (u *Update) CreateRunTrigger(ctx context.Context, who identity.Principal, stack, source string) (RunTrigger, error) {
	k, err := u.readStack(ctx, stack)
	if err != nil {
		return RunTrigger{}, err
	}
	t := RunTrigger{ID: newID(runTriggerID), Organisation: k.Organisation, Stack: stack, Source: source, StackName: k.Name, Created: u.at}
	err = u.guardChange(ctx, runTriggerCall(who, "run_trigger:create", identity.StackAdmin, k, t), func() error {
		from, err := u.Stack(ctx, who, source)
		if err != nil {
			return err
		}
		t.SourceName = from.Name
		switch {
		case source == stack:
			return problem.New(api.Invalid, "invalid run trigger: a stack cannot trigger itself")
		case from.Organisation != k.Organisation:
			return notFound()
		}
		if err := u.tx.QueryRow(ctx, sqlRunTriggerReaches, pgx.NamedArgs{"stack": stack, "source": source}).Scan(&t.ClosesCycle); err != nil {
			return err
		}
		if err := u.tx.QueryRow(ctx, sqlInRepository, pgx.NamedArgs{"stack": stack}).Scan(&t.InRepository); err != nil {
			return err
		}
		for _, s := range []Stack{k, from} {
			var mode string
			if err := u.tx.QueryRow(ctx, sqlStackMode, pgx.NamedArgs{"stack": s.ID}).Scan(&mode, nil); err != nil {
				return err
			}
			if mode == run.ModeLocal {
				t.LocalStacks = append(t.LocalStacks, s.Name)
			}
		}
		_, err = u.tx.Exec(ctx, sqlInsertRunTrigger, pgx.NamedArgs{"id": t.ID, "organisation": k.Organisation, "stack": stack, "source": source, "at": u.at})
		return err
	})
	return t, err
}

const sqlDeleteRunTrigger = `
	DELETE FROM run_triggers WHERE id = @id`

// DeleteRunTrigger deletes a run trigger.
func (u *Update) DeleteRunTrigger(ctx context.Context, who identity.Principal, id string) error {
	t, k, err := u.runTrigger(ctx, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, runTriggerCall(who, "run_trigger:delete", identity.StackAdmin, k, t), func() error {
		_, err := u.tx.Exec(ctx, sqlDeleteRunTrigger, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlRunTrigger = `
	SELECT t.id, t.organisation, t.stack, t.source, k.name, s.name, t.created_at
	FROM run_triggers t JOIN stacks k ON k.id = t.stack JOIN stacks s ON s.id = t.source WHERE t.id = @id`

// runTrigger loads a trigger by ID, with the stack that it runs.
func (v *View) runTrigger(ctx context.Context, id string) (RunTrigger, Stack, error) {
	rows, err := v.tx.Query(ctx, sqlRunTrigger, pgx.NamedArgs{"id": id})
	if err != nil {
		return RunTrigger{}, Stack{}, err
	}
	t, err := pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[RunTrigger])
	if err != nil {
		return RunTrigger{}, Stack{}, err
	}
	k, err := v.readStack(ctx, t.Stack)
	return t, k, err
}

// RunTrigger returns the run trigger with this ID.
func (v *View) RunTrigger(ctx context.Context, who identity.Principal, id string) (RunTrigger, error) {
	t, k, err := v.runTrigger(ctx, id)
	if err != nil {
		return RunTrigger{}, err
	}
	if err := v.permitCall(ctx, runTriggerCall(who, "run_trigger:read", identity.StackRead, k, t)); err != nil {
		return RunTrigger{}, err
	}
	return t, nil
}

const sqlRunTriggersInto = `
	SELECT t.id, t.organisation, t.stack, t.source, k.name, s.name, t.created_at
	FROM run_triggers t JOIN stacks k ON k.id = t.stack JOIN stacks s ON s.id = t.source
	WHERE t.stack = @stack ORDER BY t.created_at, t.id`

const sqlRunTriggersFrom = `
	SELECT t.id, t.organisation, t.stack, t.source, k.name, s.name, t.created_at
	FROM run_triggers t JOIN stacks k ON k.id = t.stack JOIN stacks s ON s.id = t.source
	WHERE t.source = @stack ORDER BY t.created_at, t.id`

// RunTriggers returns a stack's inbound triggers or, if outbound is set, those with it as their source.
func (v *View) RunTriggers(ctx context.Context, who identity.Principal, stack string, outbound bool) ([]RunTrigger, error) {
	k, err := v.readStack(ctx, stack)
	if err != nil {
		return nil, err
	}
	c := runTriggerCall(who, "run_trigger:read", identity.StackRead, k, RunTrigger{})
	c.object = stack
	if err := v.permitCall(ctx, c); err != nil {
		return nil, err
	}
	query := sqlRunTriggersInto
	if outbound {
		query = sqlRunTriggersFrom
	}
	rows, err := v.tx.Query(ctx, query, pgx.NamedArgs{"stack": stack})
	if err != nil {
		return nil, err
	}
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[RunTrigger])
	if err != nil {
		return nil, err
	}
	return all, v.hideTriggerNames(ctx, who, k.Organisation, all)
}

// hideTriggerNames replaces the names of the stacks that the caller cannot see.
func (v *View) hideTriggerNames(ctx context.Context, who identity.Principal, organisation string, all []RunTrigger) error {
	if len(all) == 0 {
		return nil
	}
	var ids []string
	for _, t := range all {
		ids = append(ids, t.Stack, t.Source)
	}
	names, err := v.StackNames(ctx, who, organisation, ids)
	for i, t := range all {
		all[i].StackName, all[i].SourceName = cmp.Or(names[t.Stack], "(no access)"), cmp.Or(names[t.Source], "(no access)")
	}
	return err
}
