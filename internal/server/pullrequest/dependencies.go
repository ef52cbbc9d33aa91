package pullrequest

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/linkfollow"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// An Engine uses the store, forges and system only through the interfaces in this file, so that package simtest can
// replace them.

// Store is the part of [postgres.Store] that an engine uses.
type Store interface {
	subjectStore
	stackStore
	rolloutStore
	repositoryStore
	linkfollow.Store
}

type subjectStore interface {
	Listen(topics ...string) (wake <-chan struct{}, stop func())
	PollDelay(interval time.Duration) time.Duration
	ClaimSubject(ctx context.Context, lease time.Duration, except ...string) (postgres.Subject, error)
	RenewSubject(ctx context.Context, subject postgres.Subject, lease time.Duration) error
	ReleaseSubject(ctx context.Context, subject postgres.Subject, next time.Duration, failure string) error
	SaveProgress(ctx context.Context, repository forge.Repository, subject postgres.Subject, p postgres.Progress) error

	QueueReconcile(ctx context.Context, repository string, h forge.Hint) error
	QueueSubject(ctx context.Context, repository, name string, commands ...hosted.Command) error
	WakeRollouts(ctx context.Context, r *hosted.Rollout) error
	AddRepositorySubjects(ctx context.Context) error

	EncodeRecord(record any) ([]byte, error)
	DecodeRecord(stored []byte, record any) error
	SubjectRecords(ctx context.Context, repository, name string) ([]json.RawMessage, error)
	PullRequestSubjects(ctx context.Context, repository string, commits []string) ([]postgres.PullRequestSubject, error)
	KnownPullRequests(ctx context.Context, repository string) ([]forge.PullRequest, error)
}

type stackStore interface {
	RepositoryStacks(ctx context.Context, repository string) (map[string]hosted.ServerStack, error)
	EnsureRepositoryStacks(ctx context.Context, repository forge.Repository, wanted map[string]string) (map[string]hosted.ServerStack, error)
	UnlinkRepositoryStacks(ctx context.Context, repository string, wanted map[string]string) error
	UnlinkUnusedStacks(ctx context.Context, repository string, keys []string) error
	RenameRepositoryStack(ctx context.Context, repository forge.Repository, subject postgres.Subject, from, to string) (renamed bool, err error)
	WithheldStacks(ctx context.Context, repository forge.Repository, wanted map[string]string) (withheld map[string]string, err error)
	AnyTakeoverAllowed(ctx context.Context, repository string, names []string) (allowed bool, err error)

	RecordStates(ctx context.Context, repository forge.Repository, holder int, states map[string]stack.State) error
	LockStacks(ctx context.Context, repository forge.Repository, subject postgres.Subject, r *hosted.Rollout, selected []string) (locked bool, err error)
	UnlockStacks(ctx context.Context, repository forge.Repository, subject postgres.Subject, holder int, stacks []string) error
	ForgetApplies(ctx context.Context, repository, stackID string, pulls []int) error

	KeysWithState(ctx context.Context, repository string) ([]string, error)
	HasSharedStates(ctx context.Context, stack string) (bool, error)
	LocalStateFile(ctx context.Context, stack, key string) (held bool, file string, err error)
	ObjectManagers(ctx context.Context, organisation, except string, objects []string) (map[string][]string, error)
	MarkDrift(ctx context.Context, r *hosted.Rollout) error
	IgnoredDriftKeys(ctx context.Context, repository string) ([]string, error)
}

type rolloutStore interface {
	StoredRollout(ctx context.Context, id string) (*hosted.Rollout, error)
	Overlaps(ctx context.Context, r *hosted.Rollout, touches []string) ([]postgres.Overlap, error)
	ExpireRollouts(ctx context.Context, retention time.Duration) error
	RolloutGauges(ctx context.Context) (locked, drifted, due int, err error)

	RolloutRuns(ctx context.Context, id string) ([]hosted.RunProgress, error)
	ChangeRolloutRun(ctx context.Context, subject postgres.Subject, who identity.Principal, stack, id string, change func(*postgres.Run, run.Actor)) error
	RunWaits(ctx context.Context, id string) (map[string]wait.Wait, error)
	ApplyPauses(ctx context.Context, stacks []string) ([]v1.Pause, error)
	LiveRun(ctx context.Context, stack, except string) (string, error)
	AbandonOrphanedRuns(ctx context.Context) error

	NamedChecks(ctx context.Context, r *hosted.Rollout) ([]v1.NamedCheck, error)
	CommitCheckNames(ctx context.Context, repository, commit string) ([]string, error)
	PassedPlans(ctx context.Context, r *hosted.Rollout) ([]postgres.PassedPlan, error)
	MovePasses(ctx context.Context, r *hosted.Rollout, from postgres.PassedPlan, to string) error
	DeletePasses(ctx context.Context, r *hosted.Rollout, of postgres.PassedPlan) error
}

type repositoryStore interface {
	ConnectedRepository(ctx context.Context, id string) (repository forge.Repository, err error)
	FollowedRepositories(ctx context.Context, name string) ([]postgres.FollowedRepository, error)
	GraphCommit(ctx context.Context, repository string) (commit string, err error)
	SaveGraph(ctx context.Context, repository, commit string, g api.Graph) error
	Dependents(ctx context.Context, repository forge.Repository, keys []string) ([]postgres.Dependents, error)
	RepositoryLinks(ctx context.Context, repository string) ([]postgres.VCSLink, error)
	ReleaseToLinks(ctx context.Context, repository forge.Repository, stacks, directories []string) error
}

// Control is the part of [control.Control] that an engine uses.
type Control interface {
	linkfollow.Control

	ForgeClient(ctx context.Context, r forge.Repository) (forge.Client, error)
	Commenter(ctx context.Context, repository forge.Repository, account int64) (who identity.Principal, signIn bool, err error)
	RepositoryGraph(ctx context.Context, who identity.Principal, repository, ref string) (g v1.RepositoryGraph, err error)
	StateIsEmpty(ctx context.Context, stack string) (empty, seen bool, err error)
	StoreRolloutInput(ctx context.Context, organisation, kind string, data []byte) (string, error)
	RolloutURL(id string) string

	Run(ctx context.Context, who identity.Principal, id string) (*postgres.Run, error)
	HasSameInputs(ctx context.Context, r *postgres.Run, n control.NewRun) (bool, error)
	OverrideRun(ctx context.Context, who identity.Principal, id, result, justification string, expires time.Time) (*postgres.Run, error)
	Heavy(ctx context.Context) (release func(), err error)
	ForgePlan(ctx context.Context, r *postgres.Run) (control.ForgePlan, error)
	RunResults(ctx context.Context, r *postgres.Run) (verdicts []api.Verdict, err error)
	ToolText(ctx context.Context, id string, limit int) (string, error)
}

// Mirrors is implemented by [commits.Mirrors].
type Mirrors interface {
	Open(repository forge.Repository, client forge.Client, failures int) commits.Source
	Prune(ctx context.Context) error
	Close()
}

// A System supplies the time and randomness.
type System interface {
	Now() time.Time
	Sleep(time.Duration)
	NewRolloutID() string
}

// RealSystem returns the system of this machine.
func RealSystem() System { return realSystem{} }

type realSystem struct{}

func (realSystem) Now() time.Time        { return time.Now() }
func (realSystem) Sleep(d time.Duration) { time.Sleep(d) }

func (realSystem) NewRolloutID() string {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	return fmt.Sprintf("rollout_%x", id)
}
