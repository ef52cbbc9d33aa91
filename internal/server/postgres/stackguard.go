package postgres

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run/wait"
)

const sqlStackGuards = `
	SELECT EXISTS (SELECT FROM state_history WHERE stack = s.id AND sequence > 0),
		array(SELECT to_jsonb(p) FROM blocking_pauses(@organisation, s.id, 'apply') p ORDER BY set_at),
		coalesce(` + mandatorySetName + `, ''),
		EXISTS (SELECT FROM approval_rules WHERE stack = s.id AND (rule->>'required')::int > 0)
	FROM unnest(@stacks::text[]) WITH ORDINALITY AS s (id, n),
		LATERAL (SELECT coalesce((SELECT project FROM stacks WHERE id = s.id), @project) AS id) p, (SELECT @organisation::text AS id) o
	ORDER BY n`

// RepositoryGuards returns what the caller's checkout must respect before it applies a repository's stacks.
func (v *View) RepositoryGuards(ctx context.Context, who identity.Principal, repository string) (guards []v1.StackGuard, err error) {
	connected, err := v.Repository(ctx, who, repository)
	if err != nil {
		return nil, err
	}
	g, err := v.RepositoryGraph(ctx, who, repository)
	if err != nil {
		return nil, err
	}
	stacks := append(g.Stacks, v1.RepositoryStack{}) // a pause of the whole server also covers a stack that is not merged yet
	var ids []string
	for _, s := range stacks {
		ids = append(ids, s.Stack)
	}
	locks, err := v.readLocks(ctx, ids...)
	if err != nil {
		return nil, err
	}
	releases, err := v.readReleases(ctx, []string{repository}, nil)
	if err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlStackGuards, pgx.NamedArgs{"organisation": connected.Organisation, "project": connected.Project, "stacks": ids})
	if err != nil {
		return nil, err
	}
	var hasState, needsApproval bool
	var policySet string
	var pauses []v1.Pause
	_, err = pgx.ForEachRow(rows, []any{&hasState, &pauses, &policySet, &needsApproval}, func() error {
		s := stacks[len(guards)]
		guard := v1.StackGuard{Key: s.Key, HasState: hasState, Lock: describeForeignLock(who, connected.Name, s, locks[s.Stack])}
		guard.Hold = describeHold(releases, s.Key)
		if !connected.PlanOnly { // during a trial, no pull request could apply the stack
			guard.PolicySet, guard.NeedsApproval = policySet, needsApproval
		}
		if len(pauses) > 0 {
			w := wait.Explain(wait.Facts{Pauses: pauses})
			guard.Pause = &api.Refusal{What: "runs_paused", Message: w.Message, Hint: w.Hint}
		}
		guards, pauses = append(guards, guard), nil
		return nil
	})
	return guards, err
}

// describeHold returns nil unless the stack is held for a release.
func describeHold(releases []v1.WaitingRelease, key string) *api.Refusal {
	for _, x := range releases {
		if slices.Contains(x.Stacks, key) {
			return &api.Refusal{What: "hold", Message: fmt.Sprintf("the stack is held for the release #%d, which this plan may ship", x.PullRequest.Number),
				Hint: "promote the release with assize apply on its pull request, or open a pull request for your change"}
		}
	}
	return nil
}

// describeForeignLock returns nil unless a pull request, a branch or somebody other than the caller holds the stack.
func describeForeignLock(who identity.Principal, repository string, s v1.RepositoryStack, l *Lock) *api.Refusal {
	switch {
	case s.LockedBy > 0:
		hint := fmt.Sprintf("merge that pull request and update your branch; if it is abandoned: assize unlock %s --repository %s", s.Key, repository)
		return &api.Refusal{What: "lock", Message: fmt.Sprintf("pull request #%d holds the stack", s.LockedBy), Hint: hint}
	case s.LockedBy < 0:
		return &api.Refusal{What: "lock", Message: "an apply of a merged change holds the stack", Hint: "wait for that apply"}
	case l == nil || l.belongsTo(who):
		return nil
	}
	w := wait.Explain(wait.Facts{Stack: s.StackName, Key: s.Key, NeedsLock: true, Lock: &wait.Lock{Holder: l.Holder.Name, Reason: l.Reason, Expires: l.Expires}})
	if l.Holder.Kind == identity.Runner {
		w.Hint = "wait for that run"
	}
	return &api.Refusal{What: "lock", Message: w.Message, Hint: w.Hint}
}
