package pullrequest

import (
	"context"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// A selection says which stacks of which commit to plan.
type selection struct {
	commit  string
	trusted string   // the commit that supplies settings and policies
	diff    bool     // select the stacks that differ from trusted
	named   []string // further keys or patterns
	fork    bool     // refuse to plan anything
}

const (
	stacksMax   = 2000 // in one rollout
	forkMessage = "pull requests from forks are not planned, because a plan runs their code with credentials"
	forkHint    = "review it and push it to a branch of this repository; if it affects no stack, comment: assize plan"
)

// A resolver builds a rollout from the two work trees of a locked mirror.
type resolver struct {
	*pass
	selection
	out        *rollout.Remote
	base, head *repo.Repository
	behind     []stack.Key
	via        map[string][]api.Via // by selected key
}

// resolve returns a rollout that has not started. A fault of the commit is its Error.
func (p *pass) resolve(ctx context.Context, s selection) (*rollout.Remote, error) {
	r := resolver{pass: p, selection: s, via: map[string][]api.Via{}, out: &rollout.Remote{Head: s.commit, Tip: p.tip}}
	r.out.Commit, r.out.BaseCommit = s.commit, s.trusted
	err := p.withMirror(ctx, func(m *mirror) error { return r.build(ctx, m) })
	if err != nil && ctx.Err() == nil && !control.Retryable(err) {
		text := strings.TrimSuffix(err.Error()+"; "+problem.Hint(err), "; ")
		trees := filepath.Join(p.Dir, p.repository.ID, "trees")
		r.out.Members, r.out.Error, err = nil, strings.NewReplacer(trees+"/head/", "", trees+"/base/", "").Replace(text), nil
	}
	return r.out, err
}

func (r *resolver) build(ctx context.Context, m *mirror) (err error) {
	if r.base, err = m.scanBase(ctx, r.repository.Name, r.trusted); err != nil {
		return err
	}
	r.out.Rules = rulesOf(r.base.Config.Settings)
	checkout, err := m.Checkout(ctx, "head", r.commit)
	if err != nil {
		return err
	}
	archive := sync.OnceValues(func() ([]byte, error) { return m.Archive(ctx, r.commit) })
	if r.rollout != nil && r.rollout.Commit == r.commit {
		r.out.Archive = r.rollout.Archive
	} else {
		go archive() // during the scan
	}
	if r.head, err = repo.OpenCheckout(checkout, r.repository.Name); err != nil {
		return err
	}
	keys, err := r.selectStacks(ctx)
	if err != nil {
		return err
	}
	if err := r.Store.SaveCommitGraph(ctx, r.repository.ID, r.commit, r.head.Graph.Shape()); err != nil {
		return err
	}
	if r.behind, err = r.head.BehindKeys(ctx, r.base, r.tip); err != nil {
		return err
	}
	if err := r.checkAbsent(); err != nil || len(keys) == 0 {
		return err
	}
	if err := r.addMembers(ctx, keys); err != nil {
		return err
	}
	if err := r.addRequirements(ctx); err != nil || r.out.Archive != "" {
		return err
	}
	data, err := archive()
	if err == nil {
		r.out.Archive, err = r.Control.StoreRolloutInput(ctx, r.repository.Organisation, postgres.KindRunInput, data)
	}
	return err
}

func (r *resolver) selectStacks(ctx context.Context) ([]stack.Key, error) {
	if r.diff {
		a, err := r.head.AffectedUnder(ctx, r.base, r.trusted)
		if err != nil {
			return nil, err
		}
		if problems := r.head.Scan.Problems; len(problems) > 0 {
			return nil, problems[0]
		}
		if len(a.Blocked) > 0 {
			return nil, problem.New(api.Invalid, "%s: %s", a.Blocked[0].Key, a.Blocked[0].Reason)
		}
		r.out.Warnings, r.out.Removed = a.Warnings, a.Removed
		for _, s := range a.Stacks {
			r.via[s.Key] = append(r.via[s.Key], s.Via...)
		}
	} else {
		for _, broken := range r.head.Scan.Problems {
			r.out.Warnings = append(r.out.Warnings, broken.Message)
		}
	}
	keys := r.head.Keys()
	for _, pattern := range r.named {
		found := false
		for _, k := range keys {
			if key := k.String(); matches(pattern, key) {
				found, r.via[key] = true, append(r.via[key], api.Via{Reason: api.ReasonRequested})
			}
		}
		if !found {
			r.out.Warnings = append(r.out.Warnings, "no stack matches "+pattern)
		}
	}
	keys = slices.DeleteFunc(keys, func(k stack.Key) bool {
		// A stack that a pull request has applied is expected to differ from the default branch.
		return r.via[k.String()] == nil || r.kind == v1.RolloutDrift && r.stacks[k.String()].LockedBy != 0
	})
	cycles := r.head.Graph.Blocked(keys...)
	switch i := slices.IndexFunc(keys, func(k stack.Key) bool { return cycles[k] != nil }); {
	case i >= 0:
		return nil, cycles[keys[i]]
	case r.fork && len(keys) > 0:
		return nil, problem.New(api.Refused, forkMessage).WithHint("review it and push it to a branch of this repository")
	case len(keys) > stacksMax:
		return nil, problem.New(api.TooLarge, "%d stacks are affected; the limit is %d", len(keys), stacksMax).WithHint("split the change")
	}
	return keys, nil
}

// checkAbsent refuses an open pull request that affects a stack which it does not have.
func (r *resolver) checkAbsent() error {
	if !r.PullRequest.Open {
		return nil
	}
	for _, k := range r.behind {
		if _, has := r.head.Graph.Stack(k); !has && r.via[k.String()] != nil {
			return problem.New(api.Stale, "the branch is behind its base for %s", k).WithHint("merge or rebase onto the default branch")
		}
	}
	for _, key := range r.applied() {
		if r.via[key] == nil {
			return problem.New(api.Conflict, "this pull request applied %s, but no longer contains it", key).
				WithHint("restore it, or leave its resources behind with the comment: assize unlock %s", key)
		}
	}
	return nil
}

// formerKey returns the other stack that has a stack's state on the default branch, or "".
func (r *resolver) formerKey(s stack.Stack) string {
	if own, _ := r.base.Graph.Stack(s.Key); own.State != s.State && s.State != (stack.State{}) {
		for _, other := range r.base.Scan.Stacks {
			if other.State == s.State {
				return other.Key.String()
			}
		}
	}
	return ""
}

// matches reports whether a key, a directory or a glob selects a stack.
func matches(pattern, key string) bool {
	if rest, ok := strings.CutPrefix(key, pattern); ok && (rest == "" || rest[0] == ':') {
		return true
	}
	if !repo.IsPattern(pattern) {
		return false
	}
	ok, _ := repo.KeyMatches(pattern, key) // an invalid glob matches nothing
	return ok
}

func (r *resolver) addMembers(ctx context.Context, keys []stack.Key) (err error) {
	g := r.head.Graph
	edges, states, wanted := map[string][]api.Edge{}, map[string]stack.State{}, map[string]string{}
	for _, s := range r.head.Scan.Stacks {
		states[s.Key.String()] = s.State
	}
	for _, e := range g.Shape().Edges {
		if _, own := states[e.To]; own && e.Kind != api.UsesModule {
			edges[e.From] = append(edges[e.From], e)
		}
	}
	for _, k := range slices.Concat(keys, g.Dependencies(keys...)) {
		if state, own := states[k.String()]; own {
			wanted[k.String()] = r.workspaceName(state)
		}
	}
	if r.stacks, err = r.Store.EnsureRepositoryStacks(ctx, r.repository, wanted); err != nil {
		return err
	}
	for wave, inWave := range stack.Waves(g, keys) {
		for _, k := range inWave {
			s, _ := g.Stack(k)
			linked, moved := r.stacks[k.String()], r.formerKey(s)
			if linked.Stack == "" {
				linked = r.stacks[moved]
			}
			if linked.Stack == "" {
				return problem.New(api.Conflict, "the server stack %s for %s has an invalid name, or belongs to another project or directory", wanted[k.String()], k).
					WithHint("move it to the repository's project, or name another workspace")
			}
			m := &rollout.Member{State: s.State, MovedFrom: moved, RolloutStack: v1.RolloutStack{
				Key: k.String(), Stack: linked.Stack, StackName: linked.StackName, Wave: wave, Status: v1.StackPending, After: r.nearest(edges, k.String())}}
			m.Reasons = slices.DeleteFunc(api.Reasons(), func(reason api.Reason) bool {
				return !slices.ContainsFunc(r.via[m.Key], func(v api.Via) bool { return v.Reason == reason })
			})
			for key, state := range states {
				reads := state != stack.State{} && slices.Contains(s.Reads, state)
				depends := slices.ContainsFunc(edges[m.Key], func(e api.Edge) bool { return e.To == key })
				if key != m.Key && (reads || depends) {
					m.Upstream = append(m.Upstream, r.upstream(key, state))
				}
				if reads && depends {
					m.Reads = append(m.Reads, key)
				}
			}
			r.out.Members = append(r.out.Members, m)
		}
	}
	return nil
}

func (r *resolver) upstream(key string, state stack.State) run.Upstream {
	u := run.Upstream{ID: r.stacks[key].Stack, Name: r.stacks[key].StackName}
	if state.Type == "local" && u.ID != "" {
		u.Path = state.ID
	}
	return u
}

// nearest returns the selected stacks that key depends on through no other selected one.
func (r *resolver) nearest(edges map[string][]api.Edge, key string) []string {
	seen := map[string]bool{}
	for queue := slices.Clone(edges[key]); len(queue) > 0; queue = queue[1:] {
		if to := queue[0].To; !seen[to] {
			if seen[to] = true; r.via[to] == nil {
				queue = append(queue, edges[to]...)
			}
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(seen)), func(key string) bool { return r.via[key] == nil })
}

// workspaceName returns the stack that a cloud block names on this server, or "".
func (e *Engine) workspaceName(s stack.State) string {
	if parts := strings.Split(s.ID, "/"); s.Type == "remote" && len(parts) == 3 && strings.EqualFold(parts[0], e.Host) {
		return parts[2]
	}
	return ""
}
