package pullrequest

import (
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
)

const (
	commitsMax = 500 // in which merged pull requests are looked for
	allStacks  = "**"
)

// A pushRecord tracks changes on the default branch, or an environment branch, that may not be applied yet.
type pushRecord struct {
	Tip     string                   `json:"tip,omitempty"`
	Scanned string                   `json:"scanned,omitempty"` // the last tip that could be read
	Pending map[string]*pendingStack `json:"pending,omitempty"` // by key
	Due     bool                     `json:"due,omitempty"`     // Pending may differ from the rollout

	reviews []rollout.MergedReview // as read by this pass; not stored

	// For the next rollout.
	Removed   []api.RemovedStack `json:"removed,omitempty"`
	Warning   string             `json:"warning,omitempty"`
	Requested bool               `json:"requested,omitempty"` // a user waits for it, even if it is empty

	// Since nothing was pending.
	Commits []string `json:"commits,omitempty"`
	Merges  []int    `json:"merges,omitempty"` // pull requests whose stacks have been added

	Within    map[string]bool      `json:"within,omitempty"`    // by key: the plan stays within its merged pull request's
	Requester *rollout.PushRequest `json:"requester,omitempty"` // of the last apply

	Status    string          `json:"status,omitempty"`    // digest of the commit status
	Unsettled bool            `json:"unsettled,omitempty"` // it is not a success
	Notices   map[int]*notice `json:"notices,omitempty"`   // by merged pull request
	Replies   []pushReply     `json:"replies,omitempty"`   // not sent yet
}

// A pendingStack has changed on the default branch, and is not known to be applied.
type pendingStack struct {
	After       []string      `json:"after,omitempty"`
	Owners      [][]string    `json:"owners,omitempty"`    // of its changed files
	Approvals   int           `json:"approvals,omitempty"` // that a change needed, and may itself have lowered
	RenamedFrom string        `json:"renamed_from,omitempty"`
	Source      *mergedSource `json:"source,omitempty"`

	Requested bool          `json:"requested,omitempty"` // by a user, so no pull request stands in for it
	By        *run.Actor    `json:"by,omitempty"`        // that user
	Operation api.Operation `json:"operation,omitzero"`
	// Unknown are its replacements that a failed apply may have made.
	Unknown []string `json:"unknown,omitempty"`

	// Edits are the imports and state removals that merged pull requests have left unapplied.
	// Without them, the plan would create or destroy those resources.
	Edits api.Operation `json:"edits,omitzero"`
}

// announcePush tells the default branch's subject of a new tip. The first tip that the server
// sees is no push, so connecting a repository plans none of its history.
func (p *pass) announcePush(ctx context.Context) error {
	if p.Tip == "" || p.Tip == p.tip {
		return nil
	}
	return p.Store.QueueSubject(ctx, p.repository.ID, v1.RolloutPush, rollout.Command{Push: &rollout.PushRequest{Since: p.Tip}})
}

// reconcilePush keeps one rollout for the stacks that a branch has changed and no pull request
// has applied. envBranch is "" for the default branch.
func (p *pass) reconcilePush(ctx context.Context, envBranch string) error {
	s := &p.Push
	p.redirectReplies(s.Requester)
	p.completeRequests()
	if r := p.rollout; r != nil && !r.Stale {
		for _, key := range r.Finished() {
			delete(s.Pending, key)
		}
	}
	requests := p.readPushCommands()
	if s.Scanned == "" || !p.pushNeedsForge() {
		return nil
	}
	if found, err := p.fetchPushedBranch(ctx, envBranch); !found {
		return err
	}
	if err := p.followSettings(ctx); err != nil {
		return err
	}
	s.Due = s.Due || p.subject.Hinted
	if p.pushedTip() != s.Tip {
		p.withdrawRequests()
		if err := p.followTip(ctx); err != nil {
			return err
		}
	}
	requests = p.addRequestedStacks(requests)
	if err := p.refreshPush(ctx); err != nil {
		return err
	}
	return p.evaluatePushGate(ctx, requests)
}

// pushNeedsForge is false for mere progress of plans.
func (p *pass) pushNeedsForge() bool {
	r := p.rollout
	if p.subject.Hinted || len(p.subject.Commands) > 0 || p.Push.Due || p.Diverged {
		return true
	}
	if r == nil {
		return false
	}
	replan, apply := r.NextApplies()
	return r.Stale || !r.Busy() && p.counted != r.Status || len(replan)+len(apply) > 0
}

// readPushCommands consumes the commands, and returns those for the gate.
func (p *pass) readPushCommands() (requests []rollout.Command) {
	s, r := &p.Push, p.rollout
	for _, c := range p.subject.Commands {
		switch {
		case c.Push != nil && c.Push.Since != "":
			if s.Scanned == "" {
				s.Tip, s.Scanned = c.Push.Since, c.Push.Since
			}
		case c.Push != nil && c.Push.Operation != nil:
			requests = append(requests, c)
		case c.Push != nil && c.Push.PullRequest != 0 && (r == nil || s.Notices[c.Push.PullRequest] == nil):
			p.queueReply(closedReply)
		case c.Verb == rollout.VerbPlan && r != nil && r.Status == v1.RolloutApplying:
			p.queueReply("**Command refused:** an apply is in progress. Wait for it to end.")
		case c.Verb == rollout.VerbPlan && r != nil:
			for _, key := range r.Keys() {
				p.addPending(key)
			}
			r.Stale, s.Tip = true, s.Scanned // a tip that could not be read is read again
		case c.Push != nil:
			requests = append(requests, c)
		}
		p.redirectReplies(c.Push)
	}
	p.progress.Consumed = len(p.subject.Commands)
	return requests
}

// addPending returns the pending stack with a key, which it adds if necessary.
func (p *pass) addPending(key string) *pendingStack {
	s := &p.Push
	if s.Pending == nil {
		s.Pending = map[string]*pendingStack{}
	}
	if s.Pending[key] == nil {
		s.Pending[key] = &pendingStack{}
		if r := p.rollout; r != nil && r.Member(key) != nil {
			r.Stale = true // or its earlier result would finish the stack
		}
	}
	return s.Pending[key]
}

// addRequirements gives the stacks of a rollout the requirements of their pending changes.
func (s *pushRecord) addRequirements(r *rollout.Remote) {
	for _, m := range r.Members {
		if pending := s.Pending[m.Key]; pending != nil {
			m.Owners = rollout.CombineOwners(m.Owners, pending.Owners)
			m.Requires.Approvals = new(max(r.RequiredApprovals(m), pending.Approvals))
		}
	}
}
