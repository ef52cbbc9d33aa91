package pullrequest

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/linkfollow"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A record is the state that a subject stores across its rollouts.
type record struct {
	DefaultBranch string `json:"default_branch,omitempty"`

	Resumed time.Time `json:"resumed,omitzero"` // after the last restore that the subject has seen

	PullRequest forge.PullRequest `json:"pull_request,omitzero"`
	EnvBase     string            `json:"env_base,omitempty"` // its base, if that is an environment branch
	Read        time.Time         `json:"read,omitzero"`
	Requested   []string          `json:"requested,omitempty"`    // stacks that plan commands added
	ForkScanned string            `json:"fork_scanned,omitempty"` // the head that a maintainer asked to plan

	Operations    map[string]pendingOperation `json:"operations,omitempty"`     // by stack key
	ForceUnlocks  map[string]string           `json:"force_unlocks,omitempty"`  // lock IDs for the next rollout, by stack key
	DeclinedEdits map[string]string           `json:"declined_edits,omitempty"` // digests of the [unappliedEdits] to plan without, by stack key

	Edited      []int64     `json:"edited,omitempty"` // comments whose edit has been answered
	LastComment int64       `json:"last_comment,omitempty"`
	Recent      []time.Time `json:"recent,omitempty"` // of commands
	Denied      []string    `json:"denied,omitempty"` // a login for each reply about missing access

	AtlantisAnswered bool `json:"atlantis_answered,omitempty"`

	Pushers []string `json:"pushers,omitempty"` // besides the author; read only with apply.four_eyes

	Approved    string `json:"approved,omitempty"`     // the rollout that was last approved or merged
	SeenReviews int    `json:"seen_reviews,omitempty"` // the first n have been considered for Approved
	VoidReviews int    `json:"void_reviews,omitempty"` // the first n predate a plan that exceeded its preview
	Diverged    bool   `json:"diverged,omitempty"`     // VoidReviews must be updated
	MergeSeen   bool   `json:"merge_seen,omitempty"`
	MergeApply  bool   `json:"merge_apply,omitempty"` // the merge's apply waits for plans or locks
	Propagated  int    `json:"propagated,omitempty"`  // applies that other repositories know of

	Consent rollout.MergeConsent `json:"consent,omitzero"`

	ChecksBlock bool          `json:"checks_block,omitempty"` // the gate waits for other checks, which must be polled
	Waiting     *waitingApply `json:"waiting,omitempty"`
	Merge       pendingMerge  `json:"merge,omitzero"`

	Published published  `json:"published,omitzero"`
	Starter   *run.Actor `json:"starter,omitempty"` // the user who asked for the next rollout

	Push   pushRecord        `json:"push,omitzero"`   // of the default branch's subject
	Linked linkfollow.Record `json:"linked,omitzero"` // of the links' subject

	// Of the repository itself.
	Tip       string    `json:"tip,omitempty"`
	Schedule  string    `json:"schedule,omitempty"`
	NextDrift time.Time `json:"next_drift,omitzero"`

	BranchTips map[string]string `json:"branch_tips,omitempty"` // of the environment branches; "" if one does not exist
	BranchesAt string            `json:"branches_at,omitempty"` // the tip that lists them

	MergeGroups map[string]string `json:"merge_groups,omitempty"` // commits that polling has scheduled, by ref
}

// A pass is one reconciliation of a subject.
type pass struct {
	*Engine
	record
	subject    postgres.Subject
	kind       string
	repository forge.Repository
	client     forge.Client
	source     commits.Source
	rollout    *rollout.Remote // nil before the first one
	approved   *rollout.Remote // loaded on demand
	stacks     map[string]postgres.RepositoryStack

	tip       string            // of the default branch; set by fetch
	envBranch rollout.EnvBranch // the pull request's base, or a push's branch; set when it is fetched
	review    *reviewFacts      // set by evaluateGate
	voided    []string          // logins whose approvals of the head are void; set by readReviews

	links     []postgres.VCSLink // set by readLinks
	linksRead bool

	accepted []int64  // comments whose commands this pass has taken
	newPlans []string // stacks whose plans this pass is the first to read

	progress postgres.Progress // not saved yet
	counted  string            // the rollout's status in the metrics
	next     time.Duration     // until the next pass; 0 waits for an event
}

func (p *pass) openRepository(ctx context.Context, id string) (err error) {
	if p.repository, err = p.Store.ConnectedRepository(ctx, id); err != nil {
		return err
	}
	if p.client, err = p.Control.ForgeClient(ctx, p.repository); err != nil {
		return err
	}
	p.source = p.Mirrors.Open(p.repository, p.client, p.subject.Failures)
	return nil
}

func (p *pass) reconcileSubject(ctx context.Context) (err error) {
	if err := json.Unmarshal(p.subject.Record, &p.record); err != nil {
		return err
	}
	if err := p.openRepository(ctx, p.subject.Repository); err != nil {
		return err
	}
	if p.subject.Rollout != "" {
		if p.rollout, err = p.Store.StoredRollout(ctx, p.subject.Rollout); err != nil {
			return err
		}
		p.counted = p.rollout.Status
	}

	var argument string
	if p.kind, argument, _ = strings.Cut(p.subject.Name, "/"); p.kind == "" {
		return p.reconcileRepository(ctx)
	}
	if p.kind == postgres.LinksSubject {
		return p.reconcileLinks(ctx)
	}
	p.dropRestoredRequests()
	if err := p.observeRollout(ctx); err != nil {
		return err
	}
	p.noteStarter()
	switch p.kind {
	case v1.RolloutPullRequest:
		p.completeOperations()
		err = p.reconcilePullRequest(ctx, argument)
	case v1.RolloutPush:
		err = p.reconcilePush(ctx, argument)
	default:
		err = p.reconcileBranch(ctx, argument)
	}
	if err != nil {
		return err
	}
	if err := p.advanceRuns(ctx); err != nil {
		return err
	}
	defer p.acknowledgeCommand(ctx)
	if err := p.publishToForge(ctx); err != nil {
		return err
	}
	return p.autoMerge(ctx)
}

// scheduleAfter schedules another pass within d.
func (p *pass) scheduleAfter(d time.Duration) {
	p.next = min(cmp.Or(p.next, d), max(d, time.Millisecond))
}

func (p *pass) saveSubject(ctx context.Context) (err error) {
	if p.subject.Record, err = json.Marshal(p.record); err != nil {
		return err
	}
	r := p.rollout
	p.progress.Rollout = r
	if r != nil {
		r.KeepOpen = r.Rules.AutoMerge != "" && p.Merge.Head != r.Head
		r.Settle()
		p.progress.Touches = p.listTouches()
	}
	if err := p.Store.SaveProgress(ctx, p.repository, p.subject, p.progress); err != nil {
		return err
	}
	p.progress = (postgres.Progress{})
	if r == nil || r.Status == p.counted {
		return nil
	}
	p.subject.Rollout, p.counted = r.ID, r.Status
	p.Metrics.rollouts.WithLabelValues(r.Kind, r.Status).Inc()
	if r.Status == v1.RolloutPlanning || !r.Appliable() {
		return nil
	}
	return p.Store.WakeRollouts(ctx, r.Repository, r.Keys()) // their overlaps and locks have changed
}

// listTouches lists the stacks and resources of a pull request that may still be applied.
func (p *pass) listTouches() (all []string) {
	if r := p.rollout; !r.Stale && !r.Retired() && p.mayApply() {
		for _, m := range r.Members {
			all = append(all, m.Key)
			for _, c := range m.Changes {
				all = append(all, m.Key+"\n"+c.Address)
			}
		}
	}
	return all
}

// retireRollout ends the current rollout. It reports false while one of its applies is running,
// because interrupting that could lose state.
func (p *pass) retireRollout(ctx context.Context, status string) (ended bool, err error) {
	r := p.rollout
	if r == nil || r.Retired() {
		return true, nil
	}
	if r.Selected != nil && len(r.Unapplied()) > 0 {
		p.queueReply("**Apply stopped:** the rollout was " + status + ". Running applies finish, and no others start.")
	}
	r.Stale, r.Selected = true, nil
	if err := p.saveSubject(ctx); err != nil {
		return false, err
	}
	if err := p.stopRuns(ctx); err != nil || len(r.Keys(api.StackApplying)) > 0 {
		return false, err
	}
	if r.Status != v1.RolloutApplied && (r.Busy() || r.Appliable()) {
		r.Status = status
	}
	for _, m := range r.Members {
		m.Waiting = ""
		if m.Is(v1.StackPending, v1.StackPlanning) {
			m.Status = api.StackSkipped
		}
	}
	return true, p.saveSubject(ctx)
}

// beginRollout makes r the subject's rollout.
func (p *pass) beginRollout(ctx context.Context, r *rollout.Remote) error {
	r.ID, r.Kind, r.Created = p.System.NewRolloutID(), p.kind, p.System.Now().UTC()
	r.Repository, r.RepositoryName, r.URL = p.repository.ID, p.repository.Name, p.Control.RolloutURL(r.ID)
	for _, m := range r.Members {
		m.Unlocks, m.Starters = p.stacks[m.Key].Unlocks, p.startersOf(m)
	}
	r.Branch, r.EnvironmentBranch = p.branchOf(r), r.EnvBranch.Name
	p.rollout, p.counted, p.Propagated = r, "", 0
	p.ForceUnlocks, p.Starter = nil, nil
	if p.kind == v1.RolloutPullRequest {
		r.Head = p.PullRequest.Head
		p.describePullRequest()
	}
	observeErr := p.observeRollout(ctx)
	saveErr := p.saveSubject(ctx)
	return cmp.Or(observeErr, saveErr)
}

// branchOf returns the branch that a rollout's commit was read from.
func (p *pass) branchOf(r *rollout.Remote) string {
	switch {
	case p.kind == v1.RolloutMergeGroup:
		return strings.TrimPrefix(p.subject.Name, v1.RolloutMergeGroup+"/refs/heads/")
	case p.kind == v1.RolloutPullRequest && r.Commit == p.PullRequest.Head:
		return p.PullRequest.Branch
	}
	return r.BaseBranch(p.DefaultBranch)
}
