package commits

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// A selector chooses and describes the stacks of a rollout, in the scan process.
type selector struct {
	scanRequest
	out        Result
	drafts     []*draft // the selected stacks, which become out.Members
	base, head *repo.Repository
	former     *repo.Repository // the stacks before the change: base, or the environment branch
	behind     []stack.Key
	via        map[string][]api.Via // why each stack is selected, by stack key
	ruleInputs repo.RuleInputs      // set on first use
	elsewhere  []string             // affected keys that another branch applies
}

func (r *selector) scanHead(ctx context.Context) (err error) {
	if r.head, err = repo.OpenCheckout(git.MirrorCheckout(r.HeadDir), r.Repository, r.External); err != nil {
		r.recordSettingsFailure()
		return err
	}
	if err := r.head.IncludeUnreadable(r.base); err != nil {
		return err
	}
	if r.Drift {
		r.head.Graph = r.head.Graph.IgnoringCycles()
	}
	r.former = r.openFormer()
	r.Named = append(r.Named, r.States.Follow(r.Tracked, indexStates(r.head))...)
	if err := r.compareWithBase(ctx); err != nil {
		return err
	}
	if r.Repair {
		r.out.Graph = new(r.head.Graph.Shape())
		return r.checkPatterns(ctx)
	}
	keys, err := r.selectStacks()
	if err != nil {
		return err
	}
	r.out.Graph = new(r.head.Graph.Shape())
	absentErr := r.checkAbsent()
	// The patterns are checked even if checkAbsent has failed, because the check also adds warnings.
	patternsErr := r.checkPatterns(ctx)
	if err := cmp.Or(absentErr, patternsErr, r.checkNames(keys)); err != nil {
		return err
	}
	if err := r.head.CheckSkipped(keys, r.Skipped); err != nil {
		return err
	}
	if err := r.baseSettingsError(keys); err != nil {
		r.out.BaseError = portableError(onDefaultBranch(err))
		return nil
	}
	r.addMembers(keys)
	if err := r.addMoves(ctx); err != nil {
		return err
	}
	if err := r.addSuccessors(); err != nil {
		return err
	}
	if err := hosted.CheckApplied(r.Applied, r.States, r.listMembers()); err != nil && r.Open {
		return err
	}
	r.addTies()
	// If the change edits no policy, the commit's policies can differ from the default branch's only because the commit
	// is behind.
	if !r.Diff || r.out.ChangesPolicies {
		r.extendPolicies(keys)
		r.extendChecks(keys)
	}
	r.extendToRetired(keys)
	r.noteCommittedStates()
	r.addFormerInputs(ctx)
	r.addSensitiveReads()
	r.out.Footprint = r.findFootprint(keys)
	return r.addSettings(ctx)
}

// compareWithBase finds the stacks that the commit affects, and the stacks that the base branch has changed since the
// commit branched off.
func (r *selector) compareWithBase(ctx context.Context) (err error) {
	if r.Diff {
		if err := r.findAffected(ctx); err != nil {
			return err
		}
	} else {
		for _, broken := range r.head.Scan.Problems {
			r.out.Warnings = append(r.out.Warnings, broken.Message)
		}
	}
	if r.behind, err = r.head.BehindKeys(ctx, r.base, r.Tip); err != nil || !r.Diff {
		return err
	}
	r.out.ChangesHooks = r.changesHooks()
	r.selectUnreadable()
	r.addReplacedStacks()
	r.dropRemovedElsewhere()
	return r.describeGateChange(ctx)
}

func (r *selector) findAffected(ctx context.Context) error {
	a, err := r.head.AffectedUnder(ctx, r.ignoreClaimed(), cmp.Or(r.EnvBranch.Base, r.Trusted))
	if err != nil {
		return err
	}
	if problems := r.head.TreeProblems(); len(problems) > 0 {
		r.out.Report = diagnostic.Report{Diagnostics: r.head.Diagnose(problems)}.Limit(diagnostic.RunBytes)
		return problems[0]
	}
	// A linked stack is not ordered by this rollout, so it is not reported as blocked by a dependency cycle.
	a.Blocked = slices.DeleteFunc(a.Blocked, func(s api.BlockedStack) bool { return r.Claims.coversStack(s.Key, stack.State{}) })
	if len(a.Blocked) > 0 && !r.Repair {
		if err := r.head.Graph.CheckDeclaredCycles(r.head.Keys()); err != nil {
			return err
		}
		return problem.New(api.Invalid, "%s: %s", a.Blocked[0].Key, a.Blocked[0].Reason).
			WithHint("break the cycle with depends_on or ignore_inferred in .assize.yaml")
	}
	// The warnings about deleted stacks are dropped, because the pull request comment has its own advice for them.
	r.out.Warnings, r.out.Notices = problem.Retract(a.Warnings, r.head.Notices, func(n problem.Notice) bool { return n.Code == stack.Deleted })
	r.out.Removed = a.Removed
	r.forgetSharedLocalStates()
	for _, s := range a.Stacks {
		r.via[s.Key] = append(r.via[s.Key], s.Via...)
	}
	return nil
}

func (r *selector) selectStacks() ([]stack.Key, error) {
	keys := r.head.Keys()
	for _, pattern := range rollout.Union(r.Named, nil) {
		found := false
		for _, k := range keys {
			if key := k.String(); stack.Selects(pattern, key) {
				found = true
				r.via[key] = append(r.via[key], api.Via{Reason: api.ReasonRequested})
			}
		}
		if !found {
			r.out.warn(problem.Notice{Code: rollout.NoMatch, Subject: pattern, Message: "no stack matches " + pattern})
		}
	}
	r.dropClaimed()
	r.dropOtherBranches()
	keys = slices.DeleteFunc(keys, func(k stack.Key) bool {
		return r.via[k.String()] == nil || slices.Contains(r.Skip, k.String())
	})
	if !r.Drift && !r.OfDeleted {
		if err := r.head.CheckReferences(keys); err != nil {
			return nil, err
		}
	}
	cycles := r.head.Graph.Blocked(keys...)
	if i := slices.IndexFunc(keys, func(k stack.Key) bool { return cycles[k] != nil }); i >= 0 {
		return nil, cycles[keys[i]]
	}
	return keys, hosted.CheckPlannable(len(keys), r.Fork)
}

// checkAbsent refuses an open pull request that affects a stack which its base branch has and its own branch lacks. The
// author must merge or rebase first.
func (r *selector) checkAbsent() error {
	if !r.Open {
		return nil
	}
	affectsAll := r.EnvBranch.Name == "" && r.head.Changed(repo.ConfigName)
	for _, k := range r.behind {
		affected := affectsAll || r.via[k.String()] != nil
		if _, has := r.head.Graph.Stack(k); affected && !has {
			return problem.New(api.Stale, "the branch is behind its base for %s", k).WithHint("merge or rebase onto %s", cmp.Or(r.EnvBranch.Name, "the default branch"))
		}
	}
	return nil
}

// checkNames refuses a directory with a colon in its path, because its key would be read as an instance of another
// directory. A drift check is not refused, and only that stack fails.
func (r *selector) checkNames(keys []stack.Key) error {
	for _, k := range keys {
		if strings.Contains(k.Path, ":") && !r.Drift {
			return problem.New(api.Invalid, "the directory %s has a colon in its path, which separates the instance in a stack's key", k.Path).
				WithHint("rename the directory, or list it in stacks.exclude on the default branch")
		}
	}
	return nil
}

// formerKey returns the key of another stack that, on the default branch, uses the state that s now uses, or "".
func (r *selector) formerKey(s stack.Stack) string {
	if own, _ := r.former.Graph.Stack(s.Key); own.State.Address() != s.State.Address() && s.State != (stack.State{}) {
		for _, other := range slices.Concat(r.former.Scan.Stacks, r.base.Scan.Stacks, r.head.StandIns()) {
			if other.State.Address() == s.State.Address() && other.Key != s.Key {
				return other.Key.String()
			}
		}
	}
	return ""
}

func (r *selector) addMembers(keys []stack.Key) {
	g := r.head.Graph
	edges := map[string][]api.Edge{}
	states := map[string]stack.State{}
	for _, s := range r.head.Scan.Stacks {
		states[s.Key.String()] = s.State.Address()
	}
	for _, e := range g.Shape().Edges {
		if _, own := states[e.To]; own && e.Kind != api.UsesModule {
			edges[e.From] = append(edges[e.From], e)
		}
	}
	for _, k := range slices.Concat(keys, g.Dependencies(keys...)) {
		// An unreadable directory gets no stack on the server, because it may not be a stack at all.
		_, unreadable := r.head.Unreadable(k.Path)
		if state, own := states[k.String()]; own && !unreadable {
			r.out.States[k.String()] = state
		}
	}
	for wave, inWave := range stack.Waves(g, keys) {
		for _, k := range inWave {
			s, _ := g.Stack(k)
			m := &draft{ScanFacts: hosted.ScanFacts{State: s.State, Unit: s.Unit}, RolloutStack: v1.RolloutStack{
				Key: k.String(), Wave: wave, Status: v1.StackPending, After: r.nearestDependencies(edges, k.String())}}
			r.failUnreadable(m, k, hosted.ReportBytes(len(keys)))
			if !m.Unreadable {
				r.describeMove(m, s)
			}
			former, existed := r.former.Graph.Stack(k)
			m.StateFile = hosted.StateFile(former.State)
			m.Added = !existed
			m.Reasons = slices.DeleteFunc(api.Reasons(), func(reason api.Reason) bool {
				return !slices.ContainsFunc(r.via[m.Key], func(v api.Via) bool { return v.Reason == reason })
			})
			m.SharesState = readsOtherState(g, k) || readsOtherState(r.former.Graph, k)
			passed := passedUpstreams(g, s)
			for key, state := range states {
				reads := state != stack.State{} && slices.Contains(s.Reads, state)
				depends := slices.ContainsFunc(edges[m.Key], func(e api.Edge) bool { return e.To == key })
				if passed[key] {
					reads = true
					depends = true
				}
				if key != m.Key && (reads || depends) {
					r.out.Upstream[m.Key] = append(r.out.Upstream[m.Key], KeyedState{key, state})
				}
				if reads && depends {
					m.Reads = append(m.Reads, key)
				}
			}
			r.drafts = append(r.drafts, m)
		}
	}
	r.addOrder(edges)
}

// addOrder gives each member the stacks that must precede it only because of after settings. It also adds the order
// from those settings to edges.
func (r *selector) addOrder(edges map[string][]api.Edge) {
	for _, k := range r.head.Keys() {
		for _, earlier := range r.head.Graph.Follows(k) {
			edges[k.String()] = append(edges[k.String()], api.Edge{To: earlier})
		}
	}
	for _, m := range r.drafts {
		m.Follows = slices.DeleteFunc(r.nearestDependencies(edges, m.Key), func(key string) bool { return slices.Contains(m.After, key) })
	}
}

// passedUpstreams returns the stacks whose outputs may become the variables of a stack. For a Terragrunt unit, indirect
// upstreams count too, because Terragrunt may evaluate an upstream in order to read its outputs.
func passedUpstreams(g stack.Graph, s stack.Stack) map[string]bool {
	keys := map[string]bool{}
	for _, key := range g.InputSources(s.Key) {
		keys[key] = true
	}
	if s.Unit == "" {
		return keys
	}

	for _, k := range g.Dependencies(s.Key) {
		other, _ := g.Stack(k)
		keys[k.String()] = other.Unit != ""
	}
	return keys
}

// describeMove records the other key whose state a stack takes over.
func (r *selector) describeMove(m *draft, s stack.Stack) {
	if from := r.renamedFrom(s); from != "" {
		r.out.Renamed[m.Key] = from
	}
	m.MovedFrom = r.formerKey(s)
	r.noteMove(m, s)
}

// nearestDependencies returns the selected stacks that key depends on, either directly or only through unselected
// stacks.
func (r *selector) nearestDependencies(edges map[string][]api.Edge, key string) []string {
	seen := map[string]bool{}
	for queue := slices.Clone(edges[key]); len(queue) > 0; queue = queue[1:] {
		if to := queue[0].To; !seen[to] {
			seen[to] = true
			if r.via[to] == nil {
				queue = append(queue, edges[to]...)
			}
		}
	}
	delete(seen, key) // a cycle through unselected stacks can lead back to key itself
	return slices.DeleteFunc(slices.Sorted(maps.Keys(seen)), func(key string) bool { return r.via[key] == nil })
}
