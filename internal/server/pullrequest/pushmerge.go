package pullrequest

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"reflect"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/stack"
)

const closedReply = "This pull request is closed. Open another one to plan or apply."

// A mergedSource is the merged pull request that has a pending stack exactly as the tip does.
type mergedSource struct {
	PullRequest int    `json:"pull_request"`
	Author      string `json:"author"`
	Head        string `json:"head"`
	Run         string `json:"run,omitempty"` // its plan of the stack
	VoidReviews int    `json:"void_reviews,omitempty"`

	Pushers    []string `json:"pushers,omitempty"`
	Requesters []string `json:"requesters,omitempty"` // of its operations

	// Of that plan.
	Edits   string `json:"edits,omitempty"`   // digest of the imports and state removals
	Deletes bool   `json:"deletes,omitempty"` // it had -replace or -destroy, which a merge does not carry over
}

// hasOperationOf reports whether the reviewed plan is of the same kind as one with o. The
// effect of -target shows when the plans are compared.
func (s *mergedSource) hasOperationOf(o *api.Operation) bool {
	return !s.Deletes && s.Edits == digestEdits(o)
}

// A contributor is a pull request that may have applied pending stacks.
type contributor struct {
	record
	rollout *rollout.Remote // empty if it has none
}

// describeSource returns what the default branch's gate needs to know of the review of m.
func (c contributor) describeSource(m *rollout.Member) *mergedSource {
	pr := c.PullRequest
	s := &mergedSource{PullRequest: pr.Number, Author: pr.Author, Head: pr.Head, Run: m.Run, VoidReviews: c.VoidReviews, Pushers: c.Pushers,
		Edits: digestEdits(m.Operation), Deletes: m.Destroys() || m.Operation != nil && len(m.Operation.Replace) > 0}
	if c.Diverged { // the merge came before the void reviews were counted
		s.VoidReviews = math.MaxInt32
	}
	for _, o := range c.Operations {
		s.Requesters = rollout.Union(s.Requesters, o.RequestedBy)
	}
	return s
}

// handleClosedCommands passes the commands of a merged pull request on to its base branch's
// subject, which plans what the merge left unapplied.
func (p *pass) handleClosedCommands(ctx context.Context, commands []command) error {
	for _, c := range commands {
		if c.Verb == rollout.VerbApprove && p.mergedSubject() != "" {
			p.refuseCommand(c, "this pull request does not apply on merge. To approve the plans of its base branch, run `assize rollout approve ROLLOUT`.")
			continue
		}
		plain := (c.Verb == rollout.VerbPlan || c.Verb == rollout.VerbApply) && !c.Operation.HasOptions()
		if p.mergedSubject() == "" || c.login == "" || !plain {
			p.queueReply(p.describeClosed())
			continue
		}
		if c.Project != (rollout.Project{}) {
			key, err := p.projectKey(ctx, c.Project)
			if err != nil && control.Retryable(err) {
				return err
			} else if err != nil {
				p.refuseCommand(c, explainError(err))
				continue
			}
			c.Stacks = []string{key}
		}
		c.Push = &rollout.PushRequest{PullRequest: p.PullRequest.Number, Login: c.login}
		if err := p.Store.QueueSubject(ctx, p.repository.ID, p.mergedSubject(), c.Command); err != nil {
			return err
		}
	}
	return nil
}

func (p *pass) describeClosed() string {
	if p.mergedSubject() != "" {
		return "This pull request is closed. Only a plain `assize plan` or `assize apply` works here, for what the merge left unapplied. For anything else, open another one."
	}
	return closedReply
}

// announceMerge wakes the base branch's subject once a merged pull request has nothing left to do.
func (p *pass) announceMerge(ctx context.Context) error {
	if p.mergedSubject() == "" || p.MergeApply || p.rollout != nil && p.rollout.Busy() {
		return nil
	}
	return p.Store.QueueSubject(ctx, p.repository.ID, p.mergedSubject())
}

// deductPullRequests drops the pending stacks that pull requests have applied, and adds those
// that merges have left behind. It reports false while a merge is still being handled.
func (p *pass) deductPullRequests(ctx context.Context) (settled bool, err error) {
	contributors, settled, err := p.findContributors(ctx)
	if !settled || err != nil {
		return false, err
	}
	if p.stacks, err = p.Store.RepositoryStacks(ctx, p.repository.ID); err != nil { // after their unlocks
		return false, err
	}
	for _, c := range contributors {
		if err := p.addMerge(ctx, c); err != nil {
			return false, err
		}
	}
	s, applied, sources := &p.Push, map[string]bool{}, map[string]*mergedSource{}
	for _, c := range contributors {
		same, err := p.unchangedSince(ctx, c.rollout)
		if err != nil {
			return false, err
		}
		pr, finished := c.PullRequest, c.rollout.Finished()
		for _, m := range same {
			if pr.Merged && c.rollout.Commit == pr.Head {
				found, edits := c.describeSource(m), &s.Pending[m.Key].Edits
				if first := sources[m.Key]; first == nil || !first.hasOperationOf(edits) && found.hasOperationOf(edits) {
					sources[m.Key] = found
				}
			}
			if o := m.Operation; o != nil && (o.Destroy || len(o.Targets)+len(o.Remove) > 0) {
				continue // its apply does not make the stack match the commit
			}
			held := p.stacks[m.Key]
			lastHolder := held.Unlocks == m.Unlocks && (held.LockedBy == 0 || held.LockedBy == pr.Number)
			applied[m.Key] = applied[m.Key] || lastHolder && slices.Contains(finished, m.Key)
		}
	}
	for key, pending := range s.Pending {
		if pending.Requested {
			delete(applied, key)
		}
		if pending.Operation.HasOptions() { // no pull request has reviewed it
			continue
		}
		if old, found := pending.Source, sources[key]; old == nil || found == nil || !reflect.DeepEqual(old, found) {
			pending.Source = found
			delete(s.Within, key)
		}
	}
	s.dropApplied(applied)
	return true, nil
}

// dropApplied keeps an applied stack pending while one of its dependencies is.
func (s *pushRecord) dropApplied(applied map[string]bool) {
	for _, n := range s.Notices {
		n.Keys = slices.DeleteFunc(n.Keys, func(key string) bool { return applied[key] && n.Comment == 0 })
	}
	for changed := true; changed; {
		changed = false
		for key, pending := range s.Pending {
			if applied[key] && slices.ContainsFunc(pending.After, func(up string) bool { return s.Pending[up] != nil && !applied[up] }) {
				applied[key], changed = false, true
			}
		}
	}
	maps.DeleteFunc(s.Pending, func(key string, _ *pendingStack) bool { return applied[key] })
}

// findContributors returns the merged pull requests of the recent commits, and the open ones
// that hold a pending stack: the forge may report a push before its merge.
func (p *pass) findContributors(ctx context.Context) (found []contributor, settled bool, err error) {
	subjects, err := p.Store.PullRequestSubjects(ctx, p.repository.ID, p.Push.Commits)
	if err != nil || len(subjects) == 0 {
		return nil, true, err
	}
	open, err := p.client.OpenPullRequests(ctx)
	if err != nil {
		return nil, false, err
	}
	holders := map[int]bool{}
	for key := range p.Push.Pending {
		holders[p.stacks[key].LockedBy] = true
	}
	for _, subject := range subjects {
		var c contributor
		if err := json.Unmarshal(subject.Record, &c.record); err != nil {
			return nil, false, err
		}
		pr, mayRetry := c.PullRequest, subject.Failures < attemptsMax
		unread := pr.Number == 0 || pr.Open && !slices.ContainsFunc(open, func(other forge.PullRequest) bool { return other.Number == pr.Number })
		if mayRetry && (unread || pr.Merged && subject.Due) {
			p.scheduleAfter(time.Second)
			if subject.Due || pr.Number == 0 {
				return nil, false, nil
			}
			return nil, false, p.Store.QueueReconcile(ctx, p.repository.ID, forge.Hint{PullRequest: pr.Number})
		}
		if pr.Base != p.pushedBranch() || !pr.Merged && !holders[pr.Number] {
			continue
		}
		if c.rollout, err = p.readRolloutOrEmpty(ctx, subject.Rollout); err != nil {
			return nil, false, err
		}
		if mayRetry && pr.Merged && (c.MergeApply || c.rollout.Busy()) {
			p.scheduleAfter(p.Poll) // in case it fails; otherwise it announces its end
			return nil, false, nil
		}
		found = append(found, c)
	}
	return found, true, nil
}

func (p *pass) readRolloutOrEmpty(ctx context.Context, id string) (r *rollout.Remote, err error) {
	r, err = p.Store.StoredRollout(ctx, id)
	if err != nil && problem.Code(err) == api.NotFound {
		return &rollout.Remote{}, nil
	}
	return r, err
}

// addMerge adds the stacks of a newly merged pull request. They include those that it only
// named, or applied and then reverted.
func (p *pass) addMerge(ctx context.Context, c contributor) error {
	s, pr := &p.Push, c.PullRequest
	if !pr.Merged || slices.Contains(s.Merges, pr.Number) {
		return nil
	}
	keys := c.rollout.OwnKeys()
	if c.rollout.Head != pr.Head || c.rollout.Error != "" {
		found, err := p.compareCommits(ctx, pr.MergeCommit+"^", pr.MergeCommit)
		if err != nil && (ctx.Err() != nil || control.Retryable(err)) {
			return err
		}
		for _, m := range found.Members {
			keys = rollout.Union(keys, []string{m.Key})
		}
	}
	for key, o := range c.Operations {
		if o.EditsState() && !slices.Contains(keys, key) { // the merge came before its plan
			keys = append(keys, key)
		}
	}
	for _, key := range keys {
		pending := p.addPending(key)
		pending.Approvals = max(pending.Approvals, c.Consent.Stacks[key].Approvals)
		before := digestEdits(&pending.Edits)
		if before == c.DeclinedEdits[key] { // or an import whose resource it deletes would fail every plan
			pending.Edits = api.Operation{}
		}
		o := c.Operations[key]
		if o.EditsState() {
			pending.Edits = mergeStateEdits(pending.Edits, o.Operation)
		}
		if (o.EditsState() || before != digestEdits(&pending.Edits)) && p.rollout != nil && p.rollout.Member(key) != nil {
			p.rollout.Stale = true
		}
	}
	s.Merges, _ = rollout.Limit(append([]int{pr.Number}, s.Merges...), commitsMax)
	s.Removed = slices.DeleteFunc(s.Removed, func(gone api.RemovedStack) bool { // its comment has reported them
		return c.rollout.Head == pr.Head && (gone.RenamedTo != "" || slices.Contains(c.rollout.Removed, gone) ||
			slices.ContainsFunc(keys, func(key string) bool {
				return stack.Selects(gone.Key, key) && slices.Contains(c.rollout.Finished(), key)
			}))
	})
	takesCommands := c.rollout.Rules.OnMerge && !c.rollout.Retired()
	if len(keys) > 0 && !takesCommands {
		if s.Notices == nil {
			s.Notices = map[int]*notice{}
		}
		s.Notices[pr.Number] = &notice{Keys: keys}
	}
	return nil
}

// unchangedSince returns the pending stacks of a rollout that are the same at the tip.
func (p *pass) unchangedSince(ctx context.Context, r *rollout.Remote) ([]*rollout.Member, error) {
	members := slices.DeleteFunc(slices.Clone(r.Members), func(m *rollout.Member) bool { return p.Push.Pending[m.Key] == nil })
	if len(members) == 0 {
		return nil, nil
	}
	if err := p.ensureCommit(ctx, r); err != nil {
		return nil, err
	}
	found, err := p.compareCommits(ctx, r.Commit, p.pushedTip())
	if err != nil && (ctx.Err() != nil || control.Retryable(err)) {
		return nil, err
	} else if err != nil {
		return nil, nil // in doubt, they are planned
	}
	return slices.DeleteFunc(members, func(m *rollout.Member) bool {
		return slices.ContainsFunc(found.Members, func(changed *rollout.Member) bool { return changed.Key == m.Key })
	}), nil
}

// ensureCommit fetches the head of a rollout's pull request if the mirror lacks it, as
// another replica's does after a squash.
func (p *pass) ensureCommit(ctx context.Context, r *rollout.Remote) error {
	_, absent := p.source.SameFiles(ctx, r.Commit, p.pushedTip())
	if absent == nil || p.subject.Failures >= attemptsMax {
		return nil
	}
	_, err := p.source.FetchRef(ctx, fmt.Sprintf("refs/pull/%d/head", r.PullRequest.Number))
	return err
}
