package postgres

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Survivor is a state that the artifact store has and a restored database lacks
// (docs/operations/backup.md#surviving-states).
type Survivor struct {
	ID       string
	Owner    string // ID of the stack that wrote it
	Artifact string // digest
	StackLabel
	state.Stored
	Readable  bool
	Resources int
	LaterName string // a name that the state's stack got after the backup and lacks now, or ""

	// Changed is set if the state is offered because the restored database lacks a later rename or rollback of its
	// stack. It is the time of that change.
	Changed *time.Time `db:"-"`

	Project         string // project of the stack that wrote the state; "" if the database lacks that stack
	HasOrganisation bool   // the database has the organisation of the stack that wrote the state
	Held            string // ID of the stack that waits for the decision, or ""
	HeldProject     string
	CurrentSerial   *int64 // current state serial of the stack that Held names
}

// Name returns ORGANISATION/NAME of the stack that wrote the state, or else that stack's ID.
func (x Survivor) Name() string {
	if x.StackName == "" {
		return x.Owner
	}
	return x.OrganisationName + "/" + x.StackName
}

// covers reports whether adopting or discarding the surviving state x also settles other. It compares stacks by name,
// because after two restores one stack's history can be spread over several stack IDs.
func (x Survivor) covers(other Survivor) bool {
	return x.Name() == other.Name() && (x.Artifact == other.Artifact || x.Supersedes(other.Stored))
}

// call describes an action on the surviving state x, for the permission check and the audit log. Creating a stack of
// the same name must not give access to a lost stack's secrets. So the state of a stack that the database lacks needs
// an owner of its organisation or, if that is missing too, a site administrator.
func (x Survivor) call(who identity.Principal, action string) call {
	c := call{who: who, action: action, needs: identity.SiteAdmin, object: x.Owner}
	c.detail = map[string]string{"name": cmp.Or(x.StackName, x.Owner), "artifact": x.Artifact, "serial": strconv.FormatInt(x.Serial, 10)}
	switch {
	case x.Project != "":
		c.needs, c.at = identity.StateRecover, identity.Scope{Organisation: x.Organisation, Project: x.Project, Stack: x.Owner}
	case x.HasOrganisation:
		c.needs, c.at = identity.OrganisationAdmin, identity.Scope{Organisation: x.Organisation}
	}
	return c
}

const sqlSurvivors = `
	SELECT x.id, x.owner, x.artifact, x.organisation, coalesce(o.name, x.organisation_name), coalesce(s.name, x.stack_name),
		x.serial, x.lineage, x.written_at, x.readable, x.resources, CASE WHEN x.renamed AND x.stack_name <> s.name THEN x.stack_name ELSE '' END,
		coalesce(s.project, ''), o.id IS NOT NULL, coalesce(h.stack, ''), coalesce((SELECT project FROM stacks WHERE id = h.stack), ''),
		(SELECT serial FROM state_versions WHERE stack = h.stack AND sequence IS NOT NULL ORDER BY sequence DESC LIMIT 1)
	FROM (SELECT * FROM surviving_states WHERE id = @id
		UNION ALL SELECT * FROM undecided_states WHERE owner = @owner OR lower(stack_name) = lower(@name)
		UNION ALL SELECT * FROM undecided_states WHERE @all::boolean) x
	LEFT JOIN stacks s ON s.id = x.owner LEFT JOIN organisations o ON o.id = x.organisation
	LEFT JOIN LATERAL (SELECT stack FROM state_holds WHERE state = x.id ORDER BY stack <> x.owner LIMIT 1) h ON true
	ORDER BY 5, 6, x.serial DESC, x.written_at DESC`

// readSurvivors returns the surviving states that selector names. "id" selects one state, "owner" and "name" select the
// undecided states of a stack, and "all" selects every undecided state.
func (v *View) readSurvivors(ctx context.Context, selector pgx.NamedArgs) ([]Survivor, error) {
	rows, err := v.tx.Query(ctx, sqlSurvivors, selector)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[Survivor])
}

// SurvivingStates returns the undecided states that the caller may recover, or whose stack the caller can see. A site
// administrator gets all undecided states.
func (v *View) SurvivingStates(ctx context.Context, who identity.Principal) ([]v1.SurvivingState, error) {
	all, err := v.readSurvivors(ctx, pgx.NamedArgs{"all": true})
	if err != nil || len(all) == 0 {
		return nil, err
	}
	seesAll, err := v.isSiteAdmin(ctx, who)
	if err != nil {
		return nil, err
	}
	grants, err := v.grantsOf(ctx, who)
	if err != nil {
		return nil, err
	}

	var states []v1.SurvivingState
	latest := map[string][]Survivor{} // by name; higher serials come first
	for _, x := range all {
		c := x.call(who, "")
		seesStack := x.Held != "" && identity.Sees(grants, identity.Scope{Organisation: x.Organisation, Project: x.HeldProject, Stack: x.Held})
		if !seesAll && !seesStack && !identity.Allowed(grants, c.needs, c.at) {
			continue
		}
		superseded := slices.ContainsFunc(latest[x.Name()], func(later Survivor) bool { return later.covers(x) })
		if !superseded {
			latest[x.Name()] = append(latest[x.Name()], x)
		}
		states = append(states, v1.SurvivingState{
			ID: x.ID, Name: x.Name(), LaterName: x.LaterName, Stack: x.Held, Readable: x.Readable, Serial: x.Serial, Lineage: x.Lineage,
			Resources: x.Resources, Written: x.Written.UTC(), CurrentSerial: x.CurrentSerial, Superseded: superseded,
		})
	}
	return states, nil
}

// guardSurvivor authorizes and audits an action on a surviving state.
func (u *Update) guardSurvivor(ctx context.Context, who identity.Principal, action, id string, do func(Survivor) error) error {
	found, err := u.readSurvivors(ctx, pgx.NamedArgs{"id": id})
	if err != nil || len(found) == 0 {
		return cmp.Or(err, error(notFound()))
	}
	c, guard := found[0].call(who, action), u.guardChange
	if c.needs == identity.SiteAdmin {
		guard = u.guardSite
	}
	return guard(ctx, c, func() error { return do(found[0]) })
}

// ReadSurvivor returns a surviving state if who may read its content. The read is audited.
func (u *Update) ReadSurvivor(ctx context.Context, who identity.Principal, id string) (found Survivor, err error) {
	err = u.guardSurvivor(ctx, who, "state:read_surviving", id, func(x Survivor) error {
		found = x
		return nil
	})
	return found, err
}

// CheckName returns an error if the state's stack was renamed after the backup and does not have that name again yet.
// The stack must be renamed before it is released.
func (x Survivor) CheckName() error {
	if x.LaterName == "" {
		return nil
	}
	return problem.New(api.Refused, "stack %s was renamed to %s after the backup, and that name would start with an empty state", x.Name(), x.LaterName).
		WithHint("delete any empty stack of that name, run `assize stack update %s --name %s`, and try again", x.Name(), x.LaterName)
}

// DiscardSurvivor discards a state that survived a database restore, and the surviving states that it supersedes.
func (u *Update) DiscardSurvivor(ctx context.Context, who identity.Principal, id string) error {
	return u.guardSurvivor(ctx, who, "state:discard_surviving", id, func(x Survivor) error {
		if err := x.CheckName(); err != nil {
			return err
		}
		return u.decideSurvivors(ctx, x, x.covers)
	})
}

const sqlDecideSurvivor = `
	UPDATE surviving_states SET decided_at = now() WHERE id = @id`

func (u *Update) decideSurvivors(ctx context.Context, chosen Survivor, include func(Survivor) bool) error {
	undecided, err := u.readSurvivors(ctx, pgx.NamedArgs{"owner": chosen.Owner, "name": chosen.StackName})
	for _, x := range undecided {
		if include(x) {
			u.tx.queueStatement(sqlDecideSurvivor, pgx.NamedArgs{"id": x.ID})
		}
	}
	u.notifyListeners(QueueTopic(""))
	return err
}

// AdoptSurvivor makes a state that survived a database restore the stack's current version; the caller has already
// stored its content. This settles all surviving states of the stack that wrote it. A run may keep its lock, since it
// cannot end while the stack awaits this decision. The gate then refuses the run's outdated plan.
func (u *Update) AdoptSurvivor(ctx context.Context, who identity.Principal, id, stack string, w state.Write, k Kept) (StateVersion, error) {
	d, err := u.readWriteContext(ctx, who, stack)
	if err != nil {
		return StateVersion{}, err
	}
	var wasHeld, isOwner bool
	err = u.guardSurvivor(ctx, who, "state:adopt_surviving", id, func(x Survivor) error {
		wasHeld, isOwner = x.Held == stack, x.Owner == stack
		return u.decideSurvivors(ctx, x, func(other Survivor) bool { return other.Owner == x.Owner || x.covers(other) })
	})
	if err != nil {
		return StateVersion{}, err
	}

	decision, reason := state.CheckWrite(d.head(), w, false)
	if decision == state.Refuse && reason == state.Lineage && !isOwner {
		return StateVersion{}, problem.New(api.Refused, "stack %s has an unrelated state", d.stack.Name).
			WithHint("if it was renamed or deleted after the backup, repeat that and create the stack again; or choose another with --stack")
	}
	if decision == state.Refuse {
		return StateVersion{}, reason.Refusal(d.head(), w).
			WithHint("compare it with the current state (assize state surviving pull %s), then discard it or adopt it with --force", id)
	}
	lockedByRun := d.lock != nil && d.lock.Holder.Kind == identity.Runner
	if !wasHeld || !lockedByRun || decision == state.Replay {
		return u.AdoptState(ctx, who, stack, id, w, k)
	}

	v := StateVersion{ID: newID(state.VersionID), Stack: stack, Serial: w.Serial, Lineage: w.Next(d.head()), MD5: w.MD5,
		Forced: reason, Lock: d.lock.ID, Created: u.at, Writer: who, Kept: k}
	c := stateCall(who, "state:import", identity.StateRecover, d.stack, v.ID)
	c.detail["source"] = id
	err = u.guardChange(ctx, c, func() error {
		u.insertState(d, &v, nil)
		return nil
	})
	return v, err
}

const sqlStackHeld = `
	SELECT stack_held(@stack)`
