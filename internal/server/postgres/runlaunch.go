package postgres

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/support/problem"
)

// LaunchControls let an operator stop runs from starting (docs/reference/runs.md#launch-controls).
type LaunchControls struct {
	PauseRuns    bool
	PauseApplies bool
	OnlyStacks   []string // IDs; empty admits every stack
	Suspended    []string // IDs of organisations
	Reason       string
}

func (l LaunchControls) isEmpty() bool {
	return !l.PauseRuns && !l.PauseApplies && len(l.OnlyStacks)+len(l.Suspended) == 0
}

// LaunchControls returns the combined effect of all pauses that have no stack selection. The caller must be a site
// administrator.
func (v *View) LaunchControls(ctx context.Context, who identity.Principal) (l LaunchControls, err error) {
	if err := v.permitSite(ctx, call{who: who, action: "run:read_launch_controls"}); err != nil {
		return l, err
	}
	pauses, err := v.readPauses(ctx)
	for _, p := range slices.DeleteFunc(pauses, hasSelection) {
		l.PauseRuns, l.PauseApplies = l.PauseRuns || p.PauseRuns, l.PauseApplies || p.PauseApplies
		l.Suspended = append(l.Suspended, p.Suspended...)
		l.Reason = cmp.Or(p.Reason, l.Reason)
		if len(l.OnlyStacks) == 0 {
			l.OnlyStacks = p.OnlyStacks
		} else if len(p.OnlyStacks) > 0 {
			l.OnlyStacks = slices.DeleteFunc(l.OnlyStacks, func(id string) bool { return !slices.Contains(p.OnlyStacks, id) })
			if len(l.OnlyStacks) == 0 { // the two pauses exempt no stack in common, so everything is paused
				l.PauseRuns, l.PauseApplies = true, true
			}
		}
	}
	return l, err
}

func hasSelection(p v1.Pause) bool { return p.Selection != nil }

const sqlSetLaunchControls = `
	UPDATE launch_controls SET pause_runs = @runs, pause_applies = @applies, only_stacks = @stacks, suspended = @suspended,
		reason = @reason, set_by = @by, set_at = now()`

// SetLaunchControls implements [v1.SetLaunchControls].
func (u *Update) SetLaunchControls(ctx context.Context, who identity.Principal, l LaunchControls) error {
	return u.guardSite(ctx, l.call(who, "run:launch_controls"), func() error {
		if err := u.preparePause(ctx, l); err != nil {
			return err
		}
		if l.isEmpty() {
			return u.clearLaunchControls(ctx, who)
		}
		_, err := u.tx.Exec(ctx, sqlSetLaunchControls, l.args(who))
		return err
	})
}

// clearLaunchControls ends pauses for a client whose resume request has no pause ID.
func (u *Update) clearLaunchControls(ctx context.Context, who identity.Principal) error {
	all, err := u.readPauses(ctx)
	if err != nil {
		return err
	}
	meant := slices.DeleteFunc(slices.Clone(all), func(p v1.Pause) bool { return identity.IsID(pauseID, p.ID) })
	// Refuse to end a pause of selected stacks: a client that sends no pause ID was never shown such pauses.
	if len(meant) == 0 && len(all) == 1 && hasSelection(all[0]) {
		return problem.New(api.Refused, "the pause in force is for selected stacks").WithHint("end it with DELETE /v1/pauses/%s", all[0].ID)
	}
	if len(meant) == 0 && len(all) > 1 {
		return problem.New(api.Refused, "%d pauses are in force", len(all)).WithHint("end one with assize run resume ID, or DELETE /v1/pauses/ID")
	}
	if len(meant) == 0 {
		meant = all
	}
	for _, p := range meant {
		if err := u.EndPause(ctx, who, p.ID); err != nil {
			return err
		}
	}
	return nil
}

const sqlLaunchBlocked = `
	SELECT stack_held(@stack), array(SELECT to_jsonb(p) FROM blocking_pauses(@organisation, @stack, @phase) p ORDER BY set_at)`

func (v *View) checkLaunch(ctx context.Context, s Stack, phase run.Phase) error {
	f := wait.Facts{Stack: s.Name}
	err := v.tx.QueryRow(ctx, sqlLaunchBlocked, pgx.NamedArgs{"organisation": s.Organisation, "stack": s.ID, "phase": string(phase)}).Scan(&f.Held, &f.Pauses)
	return cmp.Or(err, launchError(f))
}

// launchError returns the error that refuses new work because of a pause, or because the stack awaits a decision on a
// state that survived a restore. Otherwise it returns nil.
func launchError(f wait.Facts) error {
	w := wait.Explain(f)
	if w.Cause == "" {
		return nil
	}
	return pausedError(w)
}

func pausedError(w wait.Wait) error {
	return withCause(problem.New(api.Refused, "%s", w.Message).WithHint("%s", w.Hint), ErrRunsPaused)
}

// ErrRunsPaused is the cause of a refusal by the launch controls.
var ErrRunsPaused = errors.New("runs are paused")

const sqlPinTool = `
	INSERT INTO tool_pins (release, digest) VALUES (@release, @digest)
	ON CONFLICT (release) DO UPDATE SET digest = tool_pins.digest RETURNING digest`

// PinRelease records the checksum of a downloaded tool, and refuses one that has changed.
func (s *Store) PinRelease(ctx context.Context, release, digest string) error {
	var pinned string
	err := s.pool.QueryRow(ctx, sqlPinTool, pgx.NamedArgs{"release": release, "digest": digest}).Scan(&pinned)
	if err == nil && pinned != digest {
		return problem.New(api.Refused, "%s has checksum %s, but was pinned at %s", release, digest, pinned).WithHint("check the tool mirror")
	}
	return translateError(err)
}
