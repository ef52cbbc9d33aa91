package postgres

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The outcomes of an audit entry.
const (
	done      = "done"
	forbidden = "forbidden"
)

// A call describes one requested operation, for the permission check and the audit log. Every exported method of [View]
// and [Update] builds one and passes it through guardChange, permitCall or a variant of them.
type call struct {
	who    identity.Principal
	action string              // action name in the audit log
	needs  identity.Permission // "" for operations on the caller's own resources
	at     identity.Scope
	object string
	detail map[string]string

	// targets are audit details that list the IDs of stored objects. They are kept apart from detail, whose length
	// limit would leave room for only eight IDs.
	targets map[string][]string
}

// auditTargetsMax limits the IDs in one audit entry, to keep it well below the longest line that assize audit verify
// reads.
const auditTargetsMax = 5000

// auditEntry returns the audit entry for c.
func (c call) auditEntry(outcome string) identity.Entry {
	detail := map[string]string{}
	for name, text := range c.detail {
		detail[name] = clipForAudit(text)
	}
	for name, ids := range c.targets {
		if len(ids) > auditTargetsMax {
			ids = append(ids[:auditTargetsMax:auditTargetsMax], "...")
		}
		if len(ids) > 0 {
			detail[name] = strings.Join(ids, " ")
		}
	}
	if c.needs != "" && outcome == forbidden {
		detail["permission"] = string(c.needs)
	}
	e := identity.Entry{Principal: c.who, Scope: c.at, Action: c.action, Object: c.object, Outcome: outcome, Detail: detail}
	for _, text := range []*string{&e.Principal.ID, &e.Principal.Name, &e.Principal.Organisation,
		&e.Scope.Organisation, &e.Scope.Project, &e.Scope.Stack, &e.Object} {
		*text = clipForAudit(*text)
	}
	return e
}

// clipForAudit truncates client-supplied text, so that one call cannot fill the log.
func clipForAudit(text string) string {
	const most = 300
	if len(text) <= most {
		return text
	}
	return strings.ToValidUTF8(text[:most], "") + "..."
}

type probeKey struct{}

// AsProbe returns a context whose denials are not audited, for a read that the server adds to a
// request and can do without. It grants nothing.
func AsProbe(ctx context.Context) context.Context { return context.WithValue(ctx, probeKey{}, true) }

// permitCall authorizes c, or records the denial. Non-members get a not-found error, which hides the
// resource's existence.
func (v *View) permitCall(ctx context.Context, c call) error {
	if ctx.Value(probeKey{}) != nil {
		defer func(n int) { v.entries = v.entries[:n] }(len(v.entries))
	}
	grants, err := v.grantsOf(ctx, c.who)
	if err != nil {
		return err
	}
	if identity.Allowed(grants, c.needs, c.at) {
		return nil
	}
	if c.needs == identity.StackAdmin && v.creating == (stackCreation{c.who, c.at}) && c.at.Stack != "" {
		return nil
	}
	if identity.Member(grants, c.at.Organisation) {
		return v.refuseCall(c, identity.Sees(grants, c.at))
	}
	return v.refuseNonMember(ctx, c)
}

const sqlShut = `
	SELECT EXISTS (SELECT FROM organisations o JOIN memberships m ON m.organisation = o.id
		WHERE o.id = @organisation AND NOT o.user_tokens AND m.user_id = @user)`

// refuseNonMember refuses c for a principal with no role in the organisation. Members are told if
// the organisation does not accept their token.
func (v *View) refuseNonMember(ctx context.Context, c call) error {
	if !identity.IsID(identity.OrganisationID, c.at.Organisation) || !identity.IsID(identity.UserID, c.who.ID) {
		return v.refuseCall(c, false)
	}
	var shut bool
	args := pgx.NamedArgs{"organisation": c.at.Organisation, "user": c.who.ID}
	if err := v.tx.QueryRow(ctx, sqlShut, args).Scan(&shut); err != nil {
		return err
	}
	refused := v.refuseCall(c, false)
	if shut && !c.who.SSO {
		return problem.New(api.Unauthenticated, "user tokens are disabled for this organisation").
			WithHint("use a team or organisation token")
	}
	return refused
}

// refuseCall records that c was denied and returns the error.
func (v *View) refuseCall(c call, sees bool) error {
	v.entries = append(v.entries, c.auditEntry(forbidden))
	if !sees {
		return notFound()
	}
	return problem.New(api.Forbidden, "permission denied for %s: requires %s", c.action, c.needs).
		WithAction(problem.GiveGrant.Action().Between("ask an organisation owner for the "+string(cmp.Or(c.needs.LeastRole(), identity.Owner))+" role or a higher one (", ")"))
}

func notFound() *problem.Error {
	return problem.New(api.NotFound, "resource not found, or you do not have access")
}

// guardChange authorizes c, runs do and audits the call in the same transaction.
func (u *Update) guardChange(ctx context.Context, c call, do func() error) error {
	if err := u.permitCall(ctx, c); err != nil {
		return err
	}
	// The organisation's lock is taken before any row lock. Taking it also ends a transaction attempt whose snapshot is
	// already stale.
	if err := u.lockOrganisation(ctx, c.at.Organisation); err != nil {
		return err
	}
	return u.recordChange(ctx, c, do)
}

// guardTargets is guardChange for a change of the IDs that a query returns as an array.
// Its entry lists the added ones as "to", and the removed ones as "from".
func (u *Update) guardTargets(ctx context.Context, c call, query string, args pgx.NamedArgs, do func() error) error {
	c.targets = map[string][]string{}
	return u.guardChange(ctx, c, func() error {
		var before, after []string
		if err := u.tx.QueryRow(ctx, query, args).Scan(&before); err != nil {
			return err
		}
		if err := do(); err != nil {
			return err
		}
		err := u.tx.QueryRow(ctx, query, args).Scan(&after)
		c.targets["to"] = slices.DeleteFunc(slices.Clone(after), func(id string) bool { return slices.Contains(before, id) })
		c.targets["from"] = slices.DeleteFunc(before, func(id string) bool { return slices.Contains(after, id) })
		return err
	})
}

// guardOwn is like guardChange, for operations on a user's own resources.
func (u *Update) guardOwn(ctx context.Context, c call, user string, do func() error) error {
	if err := u.permitOwn(ctx, c, user); err != nil {
		return err
	}
	return u.recordChange(ctx, c, do)
}

const sqlUserExists = `
	SELECT EXISTS (SELECT FROM users WHERE id = @id)`

// permitOwn authorizes c if the principal is this user and the user exists.
func (v *View) permitOwn(ctx context.Context, c call, user string) error {
	var exists bool
	if err := v.tx.QueryRow(ctx, sqlUserExists, pgx.NamedArgs{"id": user}).Scan(&exists); err != nil {
		return err
	}
	if exists && c.who.Kind == identity.Person && c.who.ID == user {
		return nil
	}
	return v.refuseCall(c, false)
}

// recordChange runs do and audits c.
func (u *Update) recordChange(ctx context.Context, c call, do func() error) error {
	u.grants, u.unchanged, u.changing = nil, nil, true
	err := do()
	u.changing = false
	if err != nil {
		return err
	}
	u.entries = append(u.entries, c.auditEntry(done))
	return u.lockOrganisation(ctx, c.at.Organisation)
}

// forbiddenEntries returns the audit entries of denied calls, which are kept even if the rest of the transaction is
// rolled back.
func (v *View) forbiddenEntries() []identity.Entry {
	return slices.DeleteFunc(slices.Clone(v.entries), func(e identity.Entry) bool { return e.Outcome != forbidden })
}

const sqlGrantsOfUser = `
	SELECT g.role, g.organisation, coalesce(g.project, ''), coalesce(g.stack, ''), g.permissions FROM (
		SELECT role, organisation, project, stack, permissions FROM held_grants WHERE user_id = @id OR team_id = ANY(ARRAY(
			SELECT t.team_id FROM team_memberships t JOIN memberships m ON m.id = t.membership WHERE m.user_id = @id))
		UNION ALL SELECT 'member', organisation, NULL, NULL, NULL FROM memberships WHERE user_id = @id
	) g JOIN organisations o ON o.id = g.organisation
	WHERE (o.user_tokens OR @sso) AND NOT EXISTS (SELECT FROM users WHERE id = @id AND disabled_at IS NOT NULL)`

const sqlGrantsOfToken = `
	WITH t AS (SELECT id, team_id, organisation FROM tokens WHERE id = @id AND (expires_at IS NULL OR expires_at > @at))
	SELECT g.role, g.organisation, coalesce(g.project, ''), coalesce(g.stack, ''), g.permissions
	FROM t JOIN held_grants g ON g.token_id = t.id OR g.team_id = t.team_id
	UNION ALL SELECT 'member', organisation, '', '', NULL FROM t WHERE team_id IS NOT NULL`

// grantsOf returns all of a principal's grants. A table constraint keeps a team's grants within its
// organisation. A user has none in organisations that disable user tokens
// (docs/reference/protocol.md#organisations). An expired token has none, since URLs issued to it
// may still be presented. Grants are cached for the transaction, which sees one snapshot, and
// reloaded after each change it makes.
func (v *View) grantsOf(ctx context.Context, who identity.Principal) ([]identity.Grant, error) {
	query := grantsQuery(who)
	if query == "" {
		return nil, nil
	}
	if known, ok := v.grants[holderOf(who)]; ok {
		return slices.Clone(known), nil
	}
	grants, err := v.collectGrants(ctx, query, who)
	if err == nil && !v.changing {
		v.knowGrants(who, slices.Clone(grants))
	}
	return grants, err
}

// grantsQuery returns the query for a principal's grants, or "" if it can have none.
func grantsQuery(who identity.Principal) string {
	switch who.Kind {
	case identity.Person:
		return sqlGrantsOfUser
	case identity.Bearer:
		return sqlGrantsOfToken
	case identity.Runner:
		return sqlGrantsOfRun
	}
	return ""
}

// queueGrants adds the grants query to a batch, which saves grantsOf a round trip.
func (v *View) queueGrants(b *pgx.Batch, who identity.Principal) {
	query := grantsQuery(who)
	if _, known := v.grants[holderOf(who)]; query == "" || known || v.changing {
		return
	}
	b.Queue(query, pgx.NamedArgs{"id": who.ID, "sso": who.SSO, "at": v.at}).Query(func(rows pgx.Rows) error {
		grants, err := scanGrants(rows)
		if err == nil {
			v.knowGrants(who, grants)
		}
		return err
	})
}

func (v *View) knowGrants(who identity.Principal, grants []identity.Grant) {
	if v.grants == nil {
		v.grants = map[[2]string][]identity.Grant{}
	}
	v.grants[holderOf(who)] = grants
}

func holderOf(who identity.Principal) [2]string {
	if who.SSO {
		return [2]string{"sso", who.ID}
	}
	return [2]string{string(who.Kind), who.ID}
}

func (v *View) collectGrants(ctx context.Context, query string, who identity.Principal) ([]identity.Grant, error) {
	rows, err := v.tx.Query(ctx, query, pgx.NamedArgs{"id": who.ID, "sso": who.SSO, "at": v.at})
	if err != nil {
		return nil, err
	}
	return scanGrants(rows)
}

func scanGrants(rows pgx.Rows) ([]identity.Grant, error) {
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (identity.Grant, error) {
		var g identity.Grant
		var exact []identity.Permission
		err := row.Scan(&g.Role, &g.Scope.Organisation, &g.Scope.Project, &g.Scope.Stack, &exact)
		g.Exact = identity.SetOf(exact...)
		return g, err
	})
}
