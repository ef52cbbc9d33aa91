package pullrequest

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/rollout"
)

// unappliedEdits are the imports and state removals that merged pull requests have left, by
// stack key. A plan of their base branch without them would create or destroy those resources.
type unappliedEdits map[string]api.Operation

// readUnappliedEdits returns the unapplied edits of the pull request's base branch.
func (p *pass) readUnappliedEdits(ctx context.Context) (unappliedEdits, error) {
	records, err := p.Store.SubjectRecords(ctx, p.repository.ID, pushSubject(p.envBranch.Name))
	if err != nil {
		return nil, err
	}
	var branch record
	for _, stored := range records {
		if err := json.Unmarshal(stored, &branch); err != nil {
			return nil, err
		}
	}
	edits := unappliedEdits{}
	for key, pending := range branch.Push.Pending {
		edits[key] = pending.Edits
	}
	// The branch's subject takes over a merge only later, such as after its own apply.
	subjects, err := p.Store.PullRequestSubjects(ctx, p.repository.ID, append(branch.Push.Commits, cmp.Or(p.envBranch.Tip, p.tip)))
	for _, subject := range subjects {
		var other record
		if err := json.Unmarshal(subject.Record, &other); err != nil {
			return nil, err
		}
		pr := other.PullRequest
		if !pr.Merged || pr.Base != p.PullRequest.Base || pr.Number == p.PullRequest.Number || slices.Contains(branch.Push.Merges, pr.Number) {
			continue
		}
		for key, o := range other.Operations {
			edits[key] = mergeStateEdits(edits[key], o.Operation)
		}
	}
	return edits, err
}

// editsToInherit returns the unapplied edits that a stack's plan must have, and their digest
// or "". A branch that is behind may lack the configuration that they need.
func (p *pass) editsToInherit(edits unappliedEdits, m *rollout.Member) (o api.Operation, digest string) {
	o = mergeStateEdits(edits[m.MovedFrom], edits[m.Key])
	if !o.EditsState() || m.Linked || m.Behind || m.Destroys() {
		return o, ""
	}
	if digest = digestEdits(&o); digest == p.DeclinedEdits[m.Key] {
		return o, ""
	}
	return o, digest
}

// digestEdits identifies the imports and state removals of an operation; "" means none.
func digestEdits(o *api.Operation) string {
	if o == nil || !o.EditsState() {
		return ""
	}
	imports := slices.SortedFunc(slices.Values(o.Imports), func(a, b api.Import) int { return cmp.Compare(a.Address, b.Address) })
	return rollout.ShortDigest(rollout.Union(o.Remove, nil), imports)
}

// inheritEdits adds the unapplied edits to the operations of a new rollout.
func (p *pass) inheritEdits(ctx context.Context, r *rollout.Remote) error {
	if len(r.Members) == 0 {
		return nil
	}
	edits, err := p.readUnappliedEdits(ctx)
	for _, m := range r.Members {
		inherited, digest := p.editsToInherit(edits, m)
		if digest == "" {
			continue
		}
		var own api.Operation
		if m.Operation != nil {
			own = *m.Operation
		}
		own = mergeStateEdits(own, mergeStateEdits(inherited, own)) // its own import of an address wins
		m.Operation, m.InheritedEdits = &own, digest
		r.Warn(problem.Notice{Stacks: []string{m.Key}, Message: "the plan of " + m.Key + " includes the imports and state removals that a merged pull request left unapplied; " +
			"to plan without them, comment: assize reset " + m.Key})
	}
	return err
}

// observeEdits marks the rollout stale if a merge has left edits that its plans lack.
func (p *pass) observeEdits(ctx context.Context) error {
	r := p.rollout
	if r == nil || r.Stale || r.Status == v1.RolloutApplying || len(r.Members) == 0 {
		return nil
	}
	edits, err := p.readUnappliedEdits(ctx)
	r.Stale = slices.ContainsFunc(r.Members, func(m *rollout.Member) bool {
		_, digest := p.editsToInherit(edits, m)
		return digest != "" && digest != m.InheritedEdits && !m.Is(api.StackApplied)
	})
	return err
}

// declineEdits drops the inherited edits of the named stacks, and reports whether there were
// any. A reset that can mean one of the pull request's own operations never does.
func (p *pass) declineEdits(patterns []string) bool {
	own, _ := chooseKeys(p.operationKeys(), patterns)
	if p.rollout == nil || len(patterns) == 0 || len(own) > 0 {
		return false
	}
	keys, _ := chooseKeys(p.rollout.Keys(), patterns)
	keys = slices.DeleteFunc(keys, func(key string) bool { return p.rollout.Member(key).InheritedEdits == "" })
	if len(keys) == 0 {
		return false
	}
	if p.DeclinedEdits == nil {
		p.DeclinedEdits = map[string]string{}
	}
	for _, key := range keys {
		p.DeclinedEdits[key] = p.rollout.Member(key).InheritedEdits
	}
	p.voidApprovals()
	p.requestReplan()
	p.queueReply("Planning " + report.StackList(keys) + " without the imports and state removals of merged pull requests. " +
		"**The plan may now create or destroy those resources.** Earlier approvals no longer count.")
	return true
}
