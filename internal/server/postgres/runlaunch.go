package postgres

import (
	"cmp"
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
)

// LaunchControls let an operator stop runs from starting (docs/guides/runs.md#launch-controls).
type LaunchControls struct {
	PauseRuns    bool
	PauseApplies bool
	OnlyStacks   []string // IDs; empty admits every stack
	Suspended    []string // IDs of organisations
	Reason       string
}

// A client that writes back what it has read must not resume a restored server.
const sqlLaunchControls = `
	SELECT pause_runs, pause_applies OR restored, only_stacks, suspended,
		CASE WHEN restored AND reason = '' THEN 'restored from a backup' ELSE reason END FROM launch_controls`

// LaunchControls returns the controls to a site administrator.
func (v *View) LaunchControls(ctx context.Context, who identity.Principal) (l LaunchControls, err error) {
	if err := v.permitSite(ctx, call{who: who, action: "run:read_launch_controls"}); err != nil {
		return l, err
	}
	err = v.tx.QueryRow(ctx, sqlLaunchControls).Scan(&l.PauseRuns, &l.PauseApplies, &l.OnlyStacks, &l.Suspended, &l.Reason)
	if errors.Is(err, pgx.ErrNoRows) {
		return l, nil
	}
	return l, err
}

const sqlSetLaunchControls = `
	INSERT INTO launch_controls SELECT true, @runs, @applies, @stacks::text[], @suspended::text[], @reason
	WHERE NOT EXISTS (SELECT FROM unnest(@stacks) x WHERE NOT EXISTS (SELECT FROM stacks WHERE id = x))
		AND NOT EXISTS (SELECT FROM unnest(@suspended) x WHERE NOT EXISTS (SELECT FROM organisations WHERE id = x))
	ON CONFLICT (singleton) DO UPDATE SET pause_runs = @runs, pause_applies = @applies, only_stacks = @stacks, suspended = @suspended, reason = @reason`

// SetLaunchControls replaces the controls. Clearing them all also ends the pause after a restore.
func (u *Update) SetLaunchControls(ctx context.Context, who identity.Principal, l LaunchControls) error {
	c := call{who: who, action: "run:launch_controls", detail: map[string]string{"pause_runs": strconv.FormatBool(l.PauseRuns),
		"pause_applies": strconv.FormatBool(l.PauseApplies), "only_stacks": strings.Join(l.OnlyStacks, ","), "suspended": strings.Join(l.Suspended, ","), "reason": l.Reason}}
	return u.guardSite(ctx, c, func() error {
		if err := run.ValidateText("reason", l.Reason); err != nil {
			return err
		}
		u.notifyListeners(QueueTopic(""))
		tag, err := u.tx.Exec(ctx, sqlSetLaunchControls, pgx.NamedArgs{"runs": l.PauseRuns, "applies": l.PauseApplies,
			"stacks": toStrings(l.OnlyStacks), "suspended": toStrings(l.Suspended), "reason": l.Reason})
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Invalid, "invalid launch controls: unknown stack or organisation ID")
		}
		if err != nil || l.PauseRuns || l.PauseApplies || len(l.OnlyStacks)+len(l.Suspended) > 0 {
			return err
		}
		return u.resumeRestored(ctx, who)
	})
}

const sqlLaunchBlocked = `
	SELECT reason, stack_held(@stack) FROM launch_controls WHERE launch_blocked(@organisation, @stack, @phase)`

func (v *View) checkLaunch(ctx context.Context, s Stack, phase run.Phase) error {
	var reason string
	var held bool
	err := v.tx.QueryRow(ctx, sqlLaunchBlocked, pgx.NamedArgs{"organisation": s.Organisation, "stack": s.ID, "phase": string(phase)}).Scan(&reason, &held)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil
	}
	if held {
		return heldError(s.Name)
	}
	paused := problem.New(api.Refused, pausedMessage+"%s", reasonSuffix(reason)).WithHint("try again after: assize run resume")
	return cmp.Or(err, error(withCause(paused, ErrRunsPaused)))
}

const pausedMessage = "the server's operator has paused runs"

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
