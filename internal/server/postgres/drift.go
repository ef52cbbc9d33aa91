package postgres

import (
	"context"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Limits of an ignored drift.
const (
	IgnoreDaysMax   = 365
	IgnoreReasonMax = 200 // characters
)

// A StackDrift is one kind of drift in one stack, according to its last check.
type StackDrift struct {
	run.DriftKind
	Stack, Project, StackName string
	Key                       string // in its repository, if it has one
	Repository                string // "" unless the stack belongs to a repository that the reader can see
	Check                     string // ID of the run
	Checked                   time.Time
	Addresses                 []string

	Ignored           bool
	Reason, IgnoredBy string
	Until             time.Time
}

// Label prefers a stack's key in its repository to its generated name.
func (d StackDrift) Label() string {
	if d.Key != "" {
		return d.Key
	}
	return d.StackName
}

const sqlDrift = `
	WITH checks AS MATERIALIZED (
		SELECT s.id, s.project, s.name, t.last_check FROM stacks s JOIN stack_statuses t ON t.stack = s.id
		WHERE s.organisation = @organisation AND (@whole OR s.project = ANY (@projects) OR s.id = ANY (@stacks))
			AND (@stack::text IS NULL OR s.id = @stack) AND (@project::text IS NULL OR s.project = @project)
			AND (@repository::text IS NULL OR @repository = ANY (@repositories) AND s.id IN (
				SELECT stack FROM repository_stacks WHERE repository = @repository UNION ALL SELECT stack FROM vcs_links WHERE repository = @repository))
			AND (@selection::jsonb IS NULL OR s.id IN (SELECT id FROM selected_stacks(@selection))))
	SELECT f.cause, f.type, f.attribute, f.action, c.id, c.project, c.name, coalesce(l.key, ''), coalesce(p.name, ''), r.id, r.created_at,
		f.addresses, f.ignored, coalesce(i.reason, ''), coalesce(i.created_by, ''), coalesce(i.expires_at, '0001-01-01Z')
	FROM checks c JOIN runs r ON r.id = c.last_check
		CROSS JOIN LATERAL (SELECT cause, type, attribute, action, ignored, array_agg(address ORDER BY address) AS addresses
			FROM drift_findings WHERE run = c.last_check GROUP BY 1, 2, 3, 4, 5) f
		LEFT JOIN drift_ignores i ON f.ignored AND (i.stack, i.cause, i.type, i.attribute, i.action) = (c.id, f.cause, f.type, f.attribute, f.action)
		LEFT JOIN repository_stacks l ON l.stack = c.id LEFT JOIN repositories p ON p.id = l.repository AND p.id = ANY (@repositories)
	ORDER BY lower(coalesce(l.key, c.name)), lower(c.name), f.cause DESC, f.type, f.attribute, f.action, f.ignored LIMIT @limit`

// Drift returns the current drift of the stacks whose runs the caller may read, ordered by stack name. It uses only the
// IDs, the selection and the limit of q.
func (v *View) Drift(ctx context.Context, who identity.Principal, q ListQuery) ([]StackDrift, error) {
	if _, err := v.HomeOf(ctx, who, q.Organisation); err != nil {
		return nil, err
	}
	args, err := v.listArgs(ctx, who, q)
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlDrift, planned, args)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[StackDrift])
}

// A DriftIgnore hides one kind of drift for a time, in the resources in which a check found it.
type DriftIgnore struct {
	run.DriftKind
	Reason string
	Days   int
}

func (d DriftIgnore) validate() error {
	switch {
	case d.Type == "":
		return problem.New(api.Invalid, "cannot ignore drift that the check does not list").WithHint("revert it, or wait for the next check")
	case strings.TrimSpace(d.Reason) == "" || !utf8.ValidString(d.Reason) || utf8.RuneCountInString(d.Reason) > IgnoreReasonMax || strings.ContainsFunc(d.Reason, unicode.IsControl):
		return problem.New(api.Invalid, "invalid reason: must be one line of 1 to %d characters", IgnoreReasonMax).WithHint("say why this drift is expected")
	case d.Days < 1 || d.Days > IgnoreDaysMax:
		return problem.New(api.Invalid, "invalid expiry: must be 1 to %d days", IgnoreDaysMax).WithHint("enter a whole number of days")
	}
	return nil
}

const sqlIgnoreDrift = `
	INSERT INTO drift_ignores (stack, cause, type, attribute, action, addresses, reason, created_by, created_at, expires_at)
	VALUES (@stack, @cause, @type, @attribute, @action, @addresses, @reason, @by, @at, @until)
	ON CONFLICT (stack, cause, type, attribute, action) DO UPDATE SET addresses = excluded.addresses, reason = excluded.reason,
		created_by = excluded.created_by, created_at = excluded.created_at, expires_at = excluded.expires_at`

// IgnoreDrift ignores drift that a check found, and replaces an earlier ignore of that kind in the check's stack. The
// caller names the check, so that drift which appeared after that check is not ignored unseen.
func (u *Update) IgnoreDrift(ctx context.Context, who identity.Principal, check string, d DriftIgnore) error {
	r, err := u.loadRun(ctx, who, check)
	if err != nil {
		return err
	}
	c := driftCall(who, "drift:ignore", r.Stack, d.DriftKind)
	return u.guardChange(ctx, c, func() error {
		if err := d.validate(); err != nil {
			return err
		}
		var addresses []string
		for _, f := range r.DriftFindings {
			if f.DriftKind == d.DriftKind {
				addresses = append(addresses, f.Address)
			}
		}
		if len(addresses) == 0 {
			return problem.New(api.Conflict, "the check of stack %s did not find this drift", r.Stack.Name).WithHint("reload the drift page")
		}
		until, args := u.at.AddDate(0, 0, d.Days), driftArgs(r.Stack.ID, d.DriftKind)
		c.detail["reason"], c.detail["expires"], c.detail["addresses"] = d.Reason, until.UTC().Format(time.RFC3339), strings.Join(addresses, " ")
		args["addresses"], args["reason"], args["by"], args["at"], args["until"] = addresses, d.Reason, who.Name, u.at, until
		_, err := u.tx.Exec(ctx, sqlIgnoreDrift, args)
		return err
	})
}

const sqlUnignoreDrift = `
	DELETE FROM drift_ignores WHERE (stack, cause, type, attribute, action) = (@stack, @cause, @type, @attribute, @action)`

// UnignoreDrift ends the ignore of a kind of drift in a check's stack.
func (u *Update) UnignoreDrift(ctx context.Context, who identity.Principal, check string, kind run.DriftKind) error {
	r, err := u.loadRun(ctx, who, check)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, driftCall(who, "drift:unignore", r.Stack, kind), func() error {
		tag, err := u.tx.Exec(ctx, sqlUnignoreDrift, driftArgs(r.Stack.ID, kind))
		if err == nil && tag.RowsAffected() == 0 {
			return problem.New(api.Conflict, "this drift is not ignored in stack %s", r.Stack.Name).WithHint("reload the drift page")
		}
		return err
	})
}

func driftCall(who identity.Principal, action string, s Stack, kind run.DriftKind) call {
	c := stackCall(who, action, identity.RunApply, s)
	c.detail["cause"], c.detail["type"], c.detail["attribute"], c.detail["action"] = string(kind.Cause), kind.Type, kind.Attribute, kind.Action
	return c
}

func driftArgs(stack string, kind run.DriftKind) pgx.NamedArgs {
	return pgx.NamedArgs{"stack": stack, "cause": string(kind.Cause), "type": kind.Type, "attribute": kind.Attribute, "action": kind.Action}
}

const sqlUnignoredDrift = `
	SELECT count(*), count(DISTINCT address) FILTER (WHERE cause = 'outside'), count(*) FILTER (WHERE type = '')
	FROM drift_findings WHERE run = @run AND NOT ignored`

// countUnignoredDrift reports whether a saved drift check found drift that is not ignored. outside is the number of
// resources whose drift is an outside change that is not ignored.
func (u *Update) countUnignoredDrift(ctx context.Context, r *Run) (found bool, outside int, err error) {
	var all, unlisted int
	err = u.tx.QueryRow(ctx, sqlUnignoredDrift, pgx.NamedArgs{"run": r.ID}).Scan(&all, &outside, &unlisted)
	if unlisted > 0 {
		outside = r.Drifted
	}
	return all > 0, outside, err
}

const sqlIgnoredDriftKeys = `
	SELECT l.key FROM repository_stacks l JOIN stack_statuses t USING (stack)
	WHERE l.repository = @repository AND l.stack IN (SELECT stack FROM drift_ignores) AND t.drift = 'drift_ignored' AND t.failed_check IS NULL`

// IgnoredDriftKeys returns the keys of a repository's stacks whose last check found only ignored drift.
func (s *Store) IgnoredDriftKeys(ctx context.Context, repository string) ([]string, error) {
	return queryRows(ctx, s, sqlIgnoredDriftKeys, pgx.NamedArgs{"repository": repository}, pgx.RowTo[string])
}
