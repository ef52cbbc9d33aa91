package simtest

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	v1 "github.com/assize-iac/assize/api/v1"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/pullrequest"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

// A database is the store, with the operations of the runners, the users and the clock.
type database interface {
	pullrequest.Store
	AddLinkedConfiguration(context.Context, *postgres.VCSLink, vcslink.Progress, postgres.Archive) error
	repositoryID() string

	dueSubjects(within time.Duration) []string // sorted
	claimSubject(name string) postgres.Subject
	rolloutOf(subject string) string
	passTime(time.Duration)

	createRun(stack, id string, n control.NewRun) (*postgres.Run, error)
	readRun(id string) *postgres.Run       // nil if there is none
	listRuns(stages ...run.Stage) []string // oldest first, without those that wait for a lock
	changeRun(id string, change func(*postgres.Run, run.Actor))
	grantApply(id string) bool
	endApply(id string, outcome run.Outcome)
	setManualLock(stack string, locked bool) (changed bool)
	setPause(paused bool) // of all applies

	backUp()
	restore() // the last backup, and resumes the server
}

// The faults. Those from forgeError on strike at an action's nth call or write.
const (
	lostWebhook     = "lost-webhook"
	repeatedWebhook = "repeated-webhook"
	failedApply     = "failed-apply"
	uncertainApply  = "uncertain-apply"
	forgeError      = "forge-error"
	lostResponse    = "lost-response" // the forge makes a write, and reports an error
	crash           = "crash"
	race            = "race"  // the next action, and a second replica's work on it, come in the middle of a pass
	stall           = "stall" // a second replica takes over in the middle of a pass, because the first replica's lease has expired
)

var faults = []string{lostWebhook, repeatedWebhook, failedApply, uncertainApply, forgeError, lostResponse, crash, race, stall}

var errForge = problem.New(api.Unavailable, "the forge is unavailable")

// A replica makes one pass, and suffers the faults.
type replica struct {
	*world
	subject   string
	began     moment
	crashed   bool
	overtaken bool // by a second replica; it then does not crash too
}

// hasLostLease reports whether another replica has taken over the subject. That does not stop writes to the forge.
func (r *replica) hasLostLease() bool { return r.leaseholders[r.subject] != r }

// strikes counts down to a fault, if it is the current one.
func (r *replica) strikes(fault string) bool {
	if r.fault != fault {
		return false
	}
	if r.countdown--; r.countdown >= 0 {
		return false
	}
	r.noteFault()
	r.fault = ""
	return true
}

func (r *replica) beforeCall() {
	if r.passes > 1 {
		return
	}
	if r.strikes(stall) {
		r.passTime(leaseTime)
	} else if !r.strikes(race) {
		return
	}
	r.takeAction()
	r.overtaken = true
	r.logf("  the first replica continues")
}

func (r *replica) afterWrite() {
	if !r.overtaken && r.strikes(crash) {
		r.crashed = true
		panic(crash)
	}
}

func (r *replica) callForge() error {
	r.count("forge", "request")
	r.beforeCall()
	if r.strikes(forgeError) {
		return errForge
	}
	return nil
}

func (r *replica) writeForge(write func()) error {
	if err := r.callForge(); err != nil {
		return err
	}
	write()
	r.afterWrite()
	if r.strikes(lostResponse) {
		return errForge
	}
	return nil
}

func (r *replica) write(do func() error) error {
	r.beforeCall()
	err := do()
	r.afterWrite()
	return err
}

// A store is the database as one replica reaches it.
type store struct {
	pullrequest.Store
	*replica
}

func (s store) ConnectedRepository(ctx context.Context, id string) (forge.Repository, error) {
	r, err := s.db.ConnectedRepository(ctx, id)
	r.WithholdsSecrets, r.PlanOnly = s.withholdsAllSecrets(), s.onTrial
	return r, err
}

func (s store) RepositoryStacks(ctx context.Context, id string) (map[string]hosted.ServerStack, error) {
	s.beforeCall()
	return s.db.RepositoryStacks(ctx, id)
}

func (s store) NamedChecks(_ context.Context, r *hosted.Rollout) (all []v1.NamedCheck, _ error) {
	if head := s.lookUp(r.Head); s.reported(head, scanCheck, s.moment) == forge.Failure {
		for _, key := range slices.Sorted(maps.Keys(head.listStates())) {
			all = append(all, v1.NamedCheck{Key: key, Name: scanCheck, Status: "fail"})
		}
	}
	return all, nil
}

// PassedPlans finds none, because the model stores only the failures of named checks.
func (store) PassedPlans(context.Context, *hosted.Rollout) ([]postgres.PassedPlan, error) {
	return nil, nil
}

func (s store) RolloutRuns(ctx context.Context, id string) ([]hosted.RunProgress, error) {
	s.beforeCall()
	runs, err := s.db.RolloutRuns(ctx, id)
	slices.SortFunc(runs, func(a, b hosted.RunProgress) int { return cmp.Compare(a.ID, b.ID) })
	return runs, err
}

func (s store) SaveProgress(ctx context.Context, r forge.Repository, subject postgres.Subject, p postgres.Progress) error {
	return s.write(func() error { return s.db.SaveProgress(ctx, r, subject, p) })
}

func (s store) QueueSubject(ctx context.Context, id, name string, commands ...hosted.Command) error {
	return s.write(func() error { return s.db.QueueSubject(ctx, id, name, commands...) })
}

func (s store) QueueReconcile(ctx context.Context, id string, h forge.Hint) error {
	return s.write(func() error { return s.db.QueueReconcile(ctx, id, h) })
}

func (s store) WakeRollouts(ctx context.Context, r *hosted.Rollout) error {
	return s.write(func() error { return s.db.WakeRollouts(ctx, r) })
}

func (s store) ForgetApplies(ctx context.Context, id, stackID string, pulls []int) error {
	return s.write(func() error { return s.db.ForgetApplies(ctx, id, stackID, pulls) })
}

func (s store) SaveGraph(ctx context.Context, id, commit string, g api.Graph) error {
	return s.write(func() error { return s.db.SaveGraph(ctx, id, commit, g) })
}

func (s store) MarkDrift(ctx context.Context, r *hosted.Rollout) error {
	return s.write(func() error { return s.db.MarkDrift(ctx, r) })
}

func (s store) SaveLinkProgress(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress) error {
	return s.write(func() error { return s.db.SaveLinkProgress(ctx, l, next) })
}

func (s store) UnlinkUnusedStacks(ctx context.Context, id string, keys []string) error {
	return s.write(func() error { return s.db.UnlinkUnusedStacks(ctx, id, keys) })
}

func (s store) EnsureRepositoryStacks(ctx context.Context, r forge.Repository, wanted map[string]string) (map[string]hosted.ServerStack, error) {
	s.beforeCall()
	defer s.afterWrite()
	return s.db.EnsureRepositoryStacks(ctx, r, wanted)
}

func (s store) RecordStates(ctx context.Context, r forge.Repository, holder int, states map[string]stack.State) error {
	return s.write(func() error { return s.db.RecordStates(ctx, r, holder, states) })
}

func (s store) LockStacks(ctx context.Context, r forge.Repository, subject postgres.Subject, of *hosted.Rollout, selected []string) (bool, error) {
	s.beforeCall()
	defer s.afterWrite()
	return s.db.LockStacks(ctx, r, subject, of, selected)
}

func (s store) UnlockStacks(ctx context.Context, r forge.Repository, subject postgres.Subject, holder int, stacks []string) error {
	return s.write(func() error { return s.db.UnlockStacks(ctx, r, subject, holder, stacks) })
}

func (s store) ChangeRolloutRun(ctx context.Context, subject postgres.Subject, who identity.Principal, stack, id string, change func(*postgres.Run, run.Actor)) error {
	return s.write(func() error {
		return s.db.ChangeRolloutRun(ctx, subject, who, stack, id, func(x *postgres.Run, by run.Actor) {
			held := !x.Rollout.Released
			owner := x.Rollout.ID
			change(x, by)
			if x.Rollout.ID != owner {
				s.checkKept(x, s.overtaken)
			}
			if held && x.Rollout.Released {
				p := s.planOf(x)
				p.requester, p.decided, p.released = strings.Fields(who.Name)[0], s.began, s.moment
			}
		})
	})
}

func (s store) RenameRepositoryStack(ctx context.Context, r forge.Repository, subject postgres.Subject, from, to string) (renamed bool, _ error) {
	err := s.write(func() (err error) {
		renamed, err = s.db.RenameRepositoryStack(ctx, r, subject, from, to)
		return err
	})
	return renamed, err
}
