package postgres

import (
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	pauseID   = "pau_"
	pausesMax = 50
)

const sqlPauses = `
	SELECT to_jsonb(p) FROM all_pauses p ORDER BY set_at NULLS FIRST, id DESC`

func (v *View) readPauses(ctx context.Context) ([]v1.Pause, error) {
	rows, err := v.tx.Query(ctx, sqlPauses)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[v1.Pause])
}

// Pauses returns the pauses in force, oldest first. Only a site administrator learns that another
// organisation is suspended, or has a pause of its own.
func (v *View) Pauses(ctx context.Context, who identity.Principal) ([]v1.Pause, error) {
	all, err := v.readPauses(ctx)
	if err != nil || len(all) == 0 {
		return all, err
	}
	if seesAll, err := v.isSiteAdmin(ctx, who); err != nil || seesAll {
		return all, err
	}
	grants, err := v.grantsOf(ctx, who)
	for i, p := range all {
		all[i].Suspended = slices.DeleteFunc(p.Suspended, func(id string) bool { return !identity.Member(grants, id) })
	}
	return slices.DeleteFunc(all, func(p v1.Pause) bool {
		isForeign := p.Selection != nil && !identity.Member(grants, p.Selection.Organisation)
		return isForeign || LaunchControls(p.LaunchControls).isEmpty()
	}), err
}

// Pauses returns all pauses, for monitoring.
func (s *Store) Pauses(ctx context.Context) ([]v1.Pause, error) {
	return queryRows(ctx, s, sqlPauses, nil, pgx.RowTo[v1.Pause])
}

func (l LaunchControls) call(who identity.Principal, action string) call {
	return call{who: who, action: action, detail: map[string]string{
		"pause_runs": strconv.FormatBool(l.PauseRuns), "pause_applies": strconv.FormatBool(l.PauseApplies),
		"only_stacks": strings.Join(l.OnlyStacks, ","), "suspended": strings.Join(l.Suspended, ","), "reason": l.Reason,
	}}
}

func (l LaunchControls) args(who identity.Principal) pgx.NamedArgs {
	return pgx.NamedArgs{"runs": l.PauseRuns, "applies": l.PauseApplies, "stacks": toStrings(l.OnlyStacks),
		"suspended": toStrings(l.Suspended), "reason": l.Reason, "by": who.Name}
}

// sqlPreparePause creates the single row of launch_controls, without which the scheduler does not look for pauses. It
// reports whether any given stack or organisation is unknown.
const sqlPreparePause = `
	WITH controls AS (INSERT INTO launch_controls VALUES (true, false, false, '{}', '{}', '') ON CONFLICT DO NOTHING)
	SELECT EXISTS (SELECT FROM unnest(@stacks::text[]) x WHERE NOT EXISTS (SELECT FROM stacks WHERE id = x))
		OR EXISTS (SELECT FROM unnest(@suspended::text[]) x WHERE NOT EXISTS (SELECT FROM organisations WHERE id = x))`

// preparePause validates l, and makes the scheduler notice it.
func (u *Update) preparePause(ctx context.Context, l LaunchControls) error {
	if err := run.ValidateText("reason", l.Reason); err != nil {
		return err
	}
	u.notifyListeners(QueueTopic(""))
	u.editsPauses = true
	var unknown bool
	err := u.tx.QueryRow(ctx, sqlPreparePause, pgx.NamedArgs{"stacks": l.OnlyStacks, "suspended": l.Suspended}).Scan(&unknown)
	if unknown {
		return problem.New(api.Invalid, "invalid launch controls: unknown stack or organisation ID").WithHint("assize organisation list shows the IDs")
	}
	return err
}

// A new pause replaces its author's earlier pauses that have the same selection of stacks, and the same reason or none.
// Scripts for earlier releases rely on this to narrow a pause. A pause without a reason is replaced only by one of the
// same kind: both must suspend the same organisations, and both or neither must pause only applies.
const sqlCreatePause = `
	WITH replaced AS (
		DELETE FROM pauses WHERE set_by = @by AND reason IN (@reason, '')
			AND selection - '{project_name,stacks}'::text[] IS NOT DISTINCT FROM @selection::jsonb - '{project_name,stacks}'::text[]
			AND (reason <> '' OR suspended = @suspended AND (pause_applies AND NOT pause_runs) = (@applies AND NOT @runs)) RETURNING id)
	INSERT INTO pauses SELECT @id, @runs, @applies, @stacks, @suspended, @reason, @by, @at, @selection
	WHERE (SELECT count(*) FROM pauses) - (SELECT count(*) FROM replaced) < @most`

// CreatePause implements [v1.CreatePause].
func (u *Update) CreatePause(ctx context.Context, who identity.Principal, in v1.CreatePause) (v1.Pause, error) {
	l := LaunchControls(in.LaunchControls)
	p := v1.Pause{ID: newID(pauseID), LaunchControls: in.LaunchControls, SetBy: who.Name, SetAt: u.at}
	c := l.call(who, "run:launch_controls")
	c.object = p.ID
	err := u.guardSite(ctx, c, func() error {
		if l.isEmpty() {
			return problem.New(api.Invalid, "invalid pause: it stops nothing").WithHint("set pause_runs, pause_applies, only_stacks or suspended")
		}
		if err := u.preparePause(ctx, l); err != nil {
			return err
		}
		args := l.args(who)
		args["id"], args["at"], args["most"] = p.ID, p.SetAt, pausesMax
		if in.Selection != nil {
			selection, err := u.resolvePauseSelection(ctx, l, *in.Selection)
			if err != nil {
				return err
			}
			p.Selection, args["selection"] = &selection.PauseSelection, selection
			c.detail["organisation"], c.detail["selection"] = selection.Organisation, wait.DescribeSelection(*p.Selection)
		}
		tag, err := u.tx.Exec(ctx, sqlCreatePause, args)
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Refused, "%d pauses are in force, which is the limit", pausesMax).WithHint("end one with assize run resume ID")
		}
		return err
	})
	return p, err
}

const sqlCountSelected = `
	SELECT count(*) FROM selected_stacks(@selection) JOIN stacks USING (id)`

const sqlSelectedProject = `
	SELECT coalesce((SELECT name FROM projects WHERE id = @project AND organisation = @organisation), '')`

// resolvePauseSelection validates the selection of a new pause, and adds its project's name and its number of stacks.
// It refuses tags, a pattern and an environment that match nothing, because a mistyped freeze would look as if it held.
func (u *Update) resolvePauseSelection(ctx context.Context, l LaunchControls, in v1.PauseSelection) (s storedSelection, err error) {
	switch {
	case len(l.OnlyStacks)+len(l.Suspended) > 0:
		return s, problem.New(api.Invalid, "invalid pause: a selection cannot be combined with excepted stacks or suspended organisations").WithHint("set two pauses")
	case in.IsZero():
		return s, problem.New(api.Invalid, "invalid pause: its selection has no project, tag or pattern").WithHint("add one of them, or omit the selection to pause the whole server")
	case !identity.IsID(identity.OrganisationID, in.Organisation) || in.Project != "" && !identity.IsID(identity.ProjectID, in.Project):
		return s, problem.New(api.Invalid, "invalid pause: its organisation and project must be IDs").WithHint("assize organisation list and assize project list show the IDs")
	}
	if s, err = compileSelection(in.Organisation, in.StackSelection); err != nil {
		return s, err
	}

	args := pgx.NamedArgs{"selection": s, "project": s.Project, "organisation": s.Organisation}
	if err := u.tx.QueryRow(ctx, sqlSelectedProject, args).Scan(&s.ProjectName); err != nil {
		return s, err
	}
	if s.Project != "" && s.ProjectName == "" {
		return s, problem.New(api.Invalid, "invalid pause: its organisation has no project %s", s.Project).WithHint("assize project list shows the IDs")
	}
	if err := u.tx.QueryRow(ctx, sqlCountSelected, planned, args).Scan(&s.Stacks); err != nil {
		return s, err
	}
	if s.Stacks == 0 && (len(s.Tags) > 0 || s.Pattern != "" || s.Environment != "") {
		return s, problem.New(api.Invalid, "invalid pause: there is no stack %s", wait.DescribeSelection(s.PauseSelection)).
			WithHint("check the spelling; assize stack list takes the same selection")
	}
	return s, nil
}

// sqlPausesOfLock selects the pauses that forbid locking a stack. A pause of the whole server is not among them: it
// holds only runs, so that an upgrade does not stop the stacks in local mode.
const sqlPausesOfLock = `
	SELECT array(SELECT to_jsonb(p) FROM all_pauses p WHERE pause_applies AND pause_covers(id, selection, @stack) ORDER BY set_at)`

// pausedLockError returns the refusal of a lock for a tool's command that may write a paused stack's state. The lock is the only
// point at which the server can stop an apply that runs elsewhere: a refused write would lose the state of what was applied.
func pausedLockError(pauses []v1.Pause, purpose LockPurpose) error {
	w := wait.Explain(wait.Facts{Pauses: pauses})
	if purpose == LockForAnyCommand {
		w.Hint = "assize plan works during the pause, but an apply has to wait; " + w.Hint
	}
	return pausedError(w)
}

const sqlEndPause = `
	WITH ended AS (DELETE FROM pauses WHERE id = @id)
	UPDATE launch_controls SET pause_runs = false, pause_applies = false, only_stacks = '{}', suspended = '{}', reason = '', set_by = '', set_at = NULL
	WHERE @id = 'default'`

// EndPause ends one pause.
func (u *Update) EndPause(ctx context.Context, who identity.Principal, id string) error {
	c := call{who: who, action: "run:end_pause", object: id, detail: map[string]string{}}
	return u.guardSite(ctx, c, func() error {
		all, err := u.readPauses(ctx)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(p v1.Pause) bool { return p.ID == id })
		if i < 0 {
			return problem.New(api.NotFound, "pause not found; it may have ended").WithHint("assize run resume --dry-run")
		}
		c.detail["reason"], c.detail["set_by"] = all[i].Reason, all[i].SetBy
		u.notifyListeners(QueueTopic(""))
		if id == v1.RestorePause {
			return u.resumeRestored(ctx, who)
		}
		if _, err := u.tx.Exec(ctx, sqlEndPause, pgx.NamedArgs{"id": id}); err != nil {
			return err
		}
		u.editsPauses = true
		return nil
	})
}
