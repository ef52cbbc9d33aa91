//go:build integration

package simtest

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/postgres/postgrestest"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/vcslink"
)

var sample = flag.Int("sample", 4, "number of random histories to compare with PostgreSQL")

// TestSameOnPostgres requires the same plans, applies, comments and checks, in the same order, from both stores.
func TestSameOnPostgres(t *testing.T) {
	for n := range *sample {
		seed := *firstSeed + n
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			w := runSeed(seed, newMemory, &observer{})
			for next := seed; w.RunApproval || w.hasExpiredOverride(); { // the real store has neither that rule nor the simulation's clock
				next += *sample
				w = runSeed(next, newMemory, &observer{})
			}
			h := history{w.setup, w.taken}
			compareNarrations(t, h, narrate(h, newMemory), narrate(h, func(s setup, _ time.Time) database { return newRealDatabase(t, s) }))
		})
	}
}

// timeScale stretches the simulation's durations, so that the real clock makes no subject due.
const timeScale = 3600

type realDatabase struct {
	*postgres.Store
	t           *testing.T
	conn        *pgx.Conn
	url, backup string
	operator    identity.Principal
	repository  forge.Repository
}

func newRealDatabase(t *testing.T, s setup) database {
	d, ctx := &realDatabase{t: t, url: postgrestest.URL(t), operator: postgres.NewUser(manualLock)}, t.Context()
	d.connect()
	t.Cleanup(d.disconnect)

	must(d.Update(ctx, func(u *postgres.Update) error { return u.Register(ctx, d.operator) }))
	must(d.Update(ctx, func(u *postgres.Update) error {
		must(u.SetSiteAdmin(ctx, postgres.Server(), d.operator.ID, true))
		o, err := u.CreateOrganisation(ctx, d.operator, "acme")
		d.repository = forge.Repository{Organisation: o.ID, Name: "acme/infra", Executor: forge.Sandbox}
		return err
	}))
	must(d.Update(ctx, func(u *postgres.Update) error {
		r := d.repository
		project, err := u.CreateProject(ctx, d.operator, r.Organisation, "infra")
		must(err)
		c, err := u.PrepareConnection(ctx, d.operator, forge.Connection{Organisation: r.Organisation, Name: "forge", Kind: forge.Gitea, Sealed: []byte{1}})
		must(err)
		must(u.SaveConnection(ctx, d.operator, c))
		r.Project, r.Connection = project.ID, c.ID
		d.repository, err = u.ConnectRepository(ctx, d.operator, r)
		return err
	}))
	d.execute(`DELETE FROM rollout_subjects`)
	// On a slow machine, real time would otherwise add notices about long waits.
	d.execute(`ALTER TABLE run_attempts ALTER created_at SET DEFAULT clock_timestamp() + interval '1 day'`)
	if s.Linked {
		must(d.Update(ctx, func(u *postgres.Update) error {
			settings := json.RawMessage(`{"execution-mode": "remote", "auto-apply": true, "queue-all-runs": true}`)
			_, err := u.CreateStack(ctx, d.operator, postgres.Stack{Project: d.repository.Project, Name: "ext", Settings: settings})
			must(err)
			_, err = u.EditVCSLink(ctx, d.operator, d.repository.Organisation, vcslink.Stack, "ext", func(l *vcslink.Link) { l.Repository, l.Directory = "acme/infra", "ext" })
			return err
		}))
	}
	return d
}

func (d *realDatabase) connect() {
	var err error
	d.Store, err = postgres.Open(d.t.Context(), d.url)
	must(err)
	d.conn, err = pgx.Connect(d.t.Context(), d.url)
	must(err)
}

func (d *realDatabase) disconnect() {
	d.Close()
	_ = d.conn.Close(context.Background()) // its database may be gone
}

func (d *realDatabase) execute(sql string, args ...any) []string {
	rows, err := d.conn.Query(d.t.Context(), sql, args...)
	must(err)
	column, err := pgx.CollectRows(rows, pgx.RowTo[string])
	must(err)
	return column
}

func (d *realDatabase) repositoryID() string { return d.repository.ID }

func (d *realDatabase) backUp() {
	d.disconnect()
	d.backup = postgrestest.Copy(d.t, d.url)
	d.connect()
}

func (d *realDatabase) restore() {
	ctx := d.t.Context()
	d.disconnect()
	d.url = postgrestest.Copy(d.t, d.backup)
	must(postgres.PauseRestored(ctx, d.url, ""))
	d.connect()
	must(d.Update(ctx, func(u *postgres.Update) error { return u.EndPause(ctx, d.operator, v1.RestorePause) }))
	d.passTime(leaseTime)
}

func (d *realDatabase) passTime(by time.Duration) {
	d.execute(`UPDATE rollout_subjects SET due_at = due_at - $1::interval, leased_until = leased_until - $1::interval`, by*timeScale)
}

func (d *realDatabase) dueSubjects(within time.Duration) []string {
	return d.execute(`SELECT name FROM rollout_subjects WHERE coalesce(leased_until, due_at) <= now() + $1::interval ORDER BY name COLLATE "C"`, within*timeScale)
}

// claimSubject moves the subject to the front of the queue.
func (d *realDatabase) claimSubject(name string) postgres.Subject {
	d.execute(`UPDATE rollout_subjects SET due_at = '-infinity', leased_until = leased_until - interval '1000 years' WHERE name = $1`, name)
	claimed, err := d.ClaimSubject(d.t.Context(), leaseTime*timeScale)
	must(err)
	return claimed
}

func (d *realDatabase) ReleaseSubject(ctx context.Context, claimed postgres.Subject, next time.Duration, failure string) error {
	return d.Store.ReleaseSubject(ctx, claimed, next*timeScale, failure)
}

// KnownPullRequests has no order of its own.
func (d *realDatabase) KnownPullRequests(ctx context.Context, id string) ([]forge.PullRequest, error) {
	open, err := d.Store.KnownPullRequests(ctx, id)
	slices.SortFunc(open, func(a, b forge.PullRequest) int { return cmp.Compare(strconv.Itoa(a.Number), strconv.Itoa(b.Number)) })
	return open, err
}

func (d *realDatabase) rolloutOf(name string) string {
	return cmp.Or(d.execute(`SELECT rollout FROM rollout_subjects WHERE name = $1`, name)...)
}

func (d *realDatabase) createRun(stack, id string, n control.NewRun) (x *postgres.Run, err error) {
	ctx := d.t.Context()
	if n.Rollout != nil {
		return d.CreateRolloutRun(ctx, stack, id, anyDigest, n.Request, *n.Rollout)
	}
	err = d.UpdateStack(ctx, stack, func(u *postgres.Update) (err error) {
		x, err = u.CreateRun(ctx, postgres.Server(), stack, id, anyDigest, n.Request)
		return err
	})
	return x, err
}

func (d *realDatabase) readRun(id string) (x *postgres.Run) {
	err := d.Lookup(d.t.Context(), func(v *postgres.View) (err error) {
		x, err = v.Run(d.t.Context(), postgres.Server(), id, identity.RunRead)
		return err
	})
	if problem.Code(err) != api.NotFound {
		must(err)
	}
	return x
}

func (d *realDatabase) listRuns(stages ...run.Stage) []string {
	return d.execute(`SELECT id FROM runs WHERE stage = ANY ($1) AND NOT waiting ORDER BY position`, stages)
}

func (d *realDatabase) changeRun(id string, change func(*postgres.Run, run.Actor)) {
	must(d.UpdateStack(d.t.Context(), d.readRun(id).Stack.ID, func(u *postgres.Update) error {
		_, err := u.ChangeRun(d.t.Context(), postgres.Server(), id, "", "", func(x *postgres.Run, by run.Actor) error {
			change(x, by)
			return nil
		})
		return err
	}))
}

// takeAttempt returns the run's attempt as if an executor had claimed it.
func (d *realDatabase) takeAttempt(id string) postgres.Attempt {
	taken := d.execute(`UPDATE run_attempts SET status = 'running' WHERE run = $1 AND status <> 'ended' RETURNING id`, id)
	return postgres.Attempt{ID: taken[0], Run: id, Stack: d.readRun(id).Stack.ID}
}

func (d *realDatabase) grantApply(id string) bool {
	x, err := d.GrantApply(d.t.Context(), d.takeAttempt(id))
	must(err)
	return x.Granted != nil
}

func (d *realDatabase) endApply(id string, outcome run.Outcome) {
	must(d.EndAttempt(d.t.Context(), d.takeAttempt(id), outcome, problem.Notice{Message: "the provider failed"}, diagnostic.Report{}))
}

func (d *realDatabase) setPause(paused bool) {
	ctx := d.t.Context()
	must(d.Update(ctx, func(u *postgres.Update) error {
		if !paused {
			return u.SetLaunchControls(ctx, d.operator, postgres.LaunchControls{})
		}
		_, err := u.CreatePause(ctx, d.operator, v1.CreatePause{LaunchControls: v1.LaunchControls{PauseApplies: true, Reason: pauseReason}})
		return err
	}))
}

func (d *realDatabase) setManualLock(stack string, locked bool) bool {
	ctx := d.t.Context()
	err := d.UpdateStack(ctx, stack, func(u *postgres.Update) error {
		if !locked {
			return u.UnlockStack(ctx, d.operator, stack, "")
		}
		_, err := u.LockStack(ctx, d.operator, stack, postgres.LockRequest{})
		return err
	})
	must(d.AdvanceRuns(ctx))
	return err == nil
}
