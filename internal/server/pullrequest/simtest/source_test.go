package simtest

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/rollout/require"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A source stands in for Git and the scan.
type source struct{ *replica }

func (s source) Open(forge.Repository, forge.Client, int) commits.Source { return s }
func (source) Prune(context.Context) error                               { return nil }
func (source) Close()                                                    {}
func (source) MergeGroups(context.Context) (map[string]string, error)    { return nil, nil }
func (source) Archive(context.Context, string, bool) ([]byte, error)     { return nil, nil }
func (source) DescribeFault(err error) string                            { return control.Describe(err) }

func (source) FindAlias(context.Context, string, string, []string) ([]string, error) { return nil, nil }

func (source) LinkObstacle(context.Context, string, string) (string, error) { return "", nil }

func (source) Settings(_ context.Context, _ string, directories ...string) ([]settings.Effective, error) {
	return make([]settings.Effective, len(directories)), nil
}

func (s source) Fetch(_ context.Context, refs ...string) (_ commits.Origin, ids []string, _ error) {
	if err := s.callForge(); err != nil {
		return commits.Origin{}, nil, err
	}
	for _, ref := range refs {
		if branch, ok := strings.CutPrefix(ref, "refs/heads/"); ok {
			ids = append(ids, s.tip(branch).id)
		} else {
			number, _ := strconv.Atoi(strings.Split(ref, "/")[2])
			ids = append(ids, s.pulls[number-1].state().head.id)
		}
	}
	return commits.Origin{DefaultBranch: mainBranch, Private: true}, append(ids, s.tip(mainBranch).id), nil
}

func (s source) FetchRef(ctx context.Context, ref string) (string, error) {
	_, ids, err := s.Fetch(ctx, ref)
	if err != nil {
		return "", err
	}
	return ids[0], nil
}

func (s source) ListRefs(context.Context) (string, git.Refs, error) {
	if err := s.callForge(); err != nil {
		return "", git.Refs{}, err
	}
	return mainBranch, git.Refs{Commits: map[string]string{"refs/heads/main": s.tip(mainBranch).id}}, nil
}

func (s source) Tips(context.Context, []string) (map[string]string, error) {
	err := s.callForge()
	return map[string]string{envBranch: s.tip(envBranch).id}, err
}

func (s source) Parent(_ context.Context, id string) (string, error) {
	return s.lookUp(id).parent.id, nil
}

func (s source) MergeBase(_ context.Context, a, b string) (string, error) {
	return s.mergeBase(s.lookUp(a), s.lookUp(b)).id, nil
}

func (s source) Merge(_ context.Context, base, head string) (git.Merge, error) {
	if merged := s.mergeResult(base, s.lookUp(head)); merged != nil {
		return git.Merge{Commit: merged.id}, nil
	}
	return git.Merge{Conflicts: []string{"main.tf"}}, nil
}

func (s source) AlignCode(_ context.Context, base, earlier, current string) (string, error) {
	aligned, clean := s.lookUp(earlier).tree, true
	if base != "" {
		aligned, clean = s.mergeKeepingBoth(s.lookUp(earlier), s.lookUp(base))
	}
	for slot, files := range s.lookUp(current).stacks {
		if aligned.stacks[slot].code() == files.code() {
			aligned.stacks[slot] = files
		}
	}
	switch {
	case !clean:
		return "", nil
	case aligned == s.lookUp(current).tree:
		return current, nil
	}
	return s.addCommit(aligned, s.lookUp(earlier)).id, nil
}

func (s source) StillHas(_ context.Context, tip, parent, commit string) (bool, error) {
	merged, clean := mergeTrees(s.lookUp(parent).tree, s.lookUp(tip).tree, s.lookUp(commit).tree)
	return clean && merged == s.lookUp(tip).tree, nil
}

func (s source) SameFiles(_ context.Context, a, b string) (bool, error) {
	return s.lookUp(a).tree == s.lookUp(b).tree, nil
}

func (s source) Graft(_ context.Context, id, parent string) (string, error) {
	if s.lookUp(id).contains(s.lookUp(parent)) {
		return id, nil
	}
	return s.addCommit(s.lookUp(id).tree, s.lookUp(parent)).id, nil
}

func (s source) ChangedPaths(_ context.Context, from, to string) (paths []string, _ error) {
	for slot, name := range slotNames {
		if s.lookUp(from).stacks[slot] != s.lookUp(to).stacks[slot] {
			paths = append(paths, name+"/main.tf")
		}
	}
	return paths, nil
}

func (s source) CommitsSince(_ context.Context, from, to string, _ int) (ids []string, _ error) {
	older, newer := s.lookUp(from), s.lookUp(to)
	for _, c := range slices.Backward(s.commits) {
		if newer.contains(c) && !older.contains(c) {
			ids = append(ids, c.id)
		}
	}
	return ids, nil
}

func (s source) Rules(_ context.Context, id string) (hosted.Rules, error) {
	all := hosted.Rules{OnMerge: s.OnMerge, Root: s.declare(s.lookUp(id).rules, 0), Replan: s.Replan, MaxParallel: 2, DriftIssues: true}
	all.UpToDate, all.KeepApprovals = s.UpToDate, s.KeepApprovals
	all.Approval = s.declareRules(s.lookUp(id).routine)
	all.PolicyOwners.Teams = []string{"platform"}
	if s.lookUp(id).moreOwners {
		all.PolicyOwners.Users = users[:len(s.seats)]
	}
	if s.AutoMerge {
		all.AutoMerge, all.MergeWhenReady = "squash", s.MergeWhenReady
	}
	if s.EnvBranch {
		all.Branches, all.BranchStacks = []string{envBranch}, map[string][]string{envBranch: {"dns*"}}
		if s.EnvOnly {
			all.BranchStacks[envBranch] = []string{"dns*", "job*"}
		}
	}
	return all, nil
}

func stateOf(slot int) stack.State { return stack.State{Type: "s3", ID: slotNames[slot]} }

func (t tree) listStates() hosted.States {
	states := hosted.States{}
	for slot, files := range t.stacks[:ext] {
		if files.key != "" {
			states[files.key] = stateOf(slot)
		}
	}
	return states
}

func (s source) ScanBranch(_ context.Context, id string, _ commits.Claims) (commits.Branch, error) {
	b := commits.Branch{States: map[string]stack.State{}}
	b.Graph.Stacks = []api.Stack{}
	for slot, files := range s.lookUp(id).stacks[:ext] {
		if files.key != "" {
			b.States[files.key] = stateOf(slot)
			b.Graph.Stacks = append(b.Graph.Stacks, api.Stack{Key: files.key})
		}
	}
	return b, nil
}

func (s source) Compare(_ context.Context, chosen hosted.Selection, _ string, _ commits.Claims) (commits.Result, error) {
	found := s.scan(commits.Request{Selection: chosen, Tip: chosen.Commit})
	found.Graph = &api.Graph{}
	for _, files := range s.lookUp(chosen.Commit).stacks[:ext] {
		if files.key != "" {
			found.Graph.Stacks = append(found.Graph.Stacks, api.Stack{Key: files.key})
		}
	}
	return found, nil
}

func (s source) Resolve(ctx context.Context, q commits.Request, r *hosted.Rollout) error {
	found := s.scan(q)
	r.Rules, _ = s.Rules(ctx, q.Trusted)
	r.Members, r.Removed, r.Archive = found.Members, found.Removed, anyDigest
	r.Footprint = found.Footprint
	r.Lowered = map[string]require.Set{}
	for _, m := range r.Members {
		if q.PullRequest.Open && !m.Lowers.IsZero() {
			r.Lowered[m.Key] = require.Choice{Requires: m.Requires, Lowers: m.Lowers}.ForLowering()
		}
	}
	for _, n := range found.Notices {
		r.Warn(n)
	}
	if err := hosted.CheckApplied(q.Applied, q.States, r.Members); err != nil && q.PullRequest.Open {
		return err
	}
	if q.PullRequest.Open && q.Diff && q.EnvBranch.Name == "" && s.configuresAbsentStack(s.lookUp(q.Commit), s.lookUp(q.Tip)) {
		return problem.New(api.Stale, "the branch is behind its base").WithHint("merge or rebase onto the default branch")
	}
	if found.ChangesPolicies {
		r.PolicyChange = &v1.PolicyChange{}
	}
	if len(r.Members) == 0 {
		return nil
	}
	return q.Link(r, found)
}

// scan selects the stacks. An upstream always has a lower slot than its reader.
func (s source) scan(q commits.Request) commits.Result {
	head := s.lookUp(q.Commit)
	q.Named = slices.Concat(q.Named, q.States.Follow(q.Tracked, head.listStates()))
	fork := head
	if q.Diff {
		fork = s.mergeBase(head, s.lookUp(cmp.Or(q.EnvBranch.Base, q.Trusted)))
	}

	found := commits.Result{States: map[string]stack.State{}, Upstream: map[string][]commits.KeyedState{}, Renamed: map[string]string{},
		ChangesPolicies: fork.rules != head.rules || fork.policy != head.policy || fork.moreOwners != head.moreOwners || fork.routine != head.routine}
	var affected [slots]bool
	var members [slots]*hosted.Member
	for slot, files := range head.stacks[:ext] {
		var reasons []api.Reason
		if files != fork.stacks[slot] {
			reasons = append(reasons, api.ReasonChanged)
		}
		if fork.rules != head.rules {
			reasons = append(reasons, api.ReasonSettings)
		}
		if up := s.upstreamOf(slot); head.has(up) && affected[up] {
			reasons = append(reasons, api.ReasonReadsState)
		}
		affected[slot] = len(reasons) > 0
		if slices.Contains(q.Named, files.key) || slices.Contains(q.Named, "**") {
			reasons = append(reasons, api.ReasonRequested)
		}

		if s.branchOf(slot) != cmp.Or(q.EnvBranch.Name, mainBranch) {
			continue
		}
		if old := fork.stacks[slot].key; old != "" && old != files.key {
			found.Removed = append(found.Removed, api.RemovedStack{Key: old, RenamedTo: files.key})
		}
		if files.key != "" && len(reasons) > 0 && !slices.Contains(q.Skip, files.key) {
			members[slot] = s.newMember(q, slot, reasons)
			s.addMember(&found, head, members, slot)
			m := members[slot]
			if m.Renames = m.Renames && (!m.Behind || fork.stacks[slot].key == m.MovedFrom); m.Renames {
				found.Renamed[m.Key] = m.MovedFrom
				if q.PullRequest.Open {
					found.States[m.MovedFrom] = m.State
				}
			}
			s.addRequirements(q, m)
		}
	}

	for _, name := range q.Named {
		if name != "**" && head.stacks[slotOf(name)].key != name {
			found.Notices = append(found.Notices, problem.Notice{Code: rollout.NoMatch, Subject: name, Message: "no stack matches " + name})
		}
	}
	slices.SortFunc(found.Members, func(a, b *hosted.Member) int { return cmp.Or(a.Wave-b.Wave, cmp.Compare(a.Key, b.Key)) })
	if q.Diff && !found.ChangesPolicies {
		found.Footprint = s.findFootprint(fork.tree, head.tree, members)
	}
	return found
}

func (s source) findFootprint(before, after tree, members [slots]*hosted.Member) *stack.Footprint {
	f := &stack.Footprint{}
	for slot, files := range after.stacks {
		if files.key != before.stacks[slot].key {
			return nil
		}
		if files != before.stacks[slot] {
			f.Changed = append(f.Changed, slotNames[slot])
		}
		for up := slot; members[slot] != nil && up != noSlot; up = s.upstreamOf(up) {
			f.Read = append(f.Read, slotNames[up])
		}
	}
	return f
}

func (s source) newMember(q commits.Request, slot int, reasons []api.Reason) *hosted.Member {
	head, trusted, tip := s.lookUp(q.Commit), s.lookUp(q.Trusted), s.lookUp(cmp.Or(q.EnvBranch.Tip, q.Tip))
	m := &hosted.Member{ScanFacts: hosted.ScanFacts{State: stateOf(slot)}, RolloutStack: v1.RolloutStack{Key: head.stacks[slot].key, Status: v1.StackPending, Reasons: reasons}}
	former := s.lookUp(cmp.Or(q.EnvBranch.Base, q.Trusted))
	if m.Added = former.stacks[slot].key != m.Key; m.Added {
		m.MovedFrom = cmp.Or(former.stacks[slot].key, strings.TrimSuffix(trusted.stacks[slot].key, m.Key))
		m.Renames = former.has(slot)
	}
	caughtUp, _ := s.mergeCommits(tip, head)
	m.Behind = caughtUp.stacks[slot] != head.stacks[slot] || caughtUp.rules != head.rules

	m.KnowsFiles = true
	m.AppliedFrom = q.EnvBranch.Name
	if s.KeepPlans {
		m.KeepFor = time.Hour
	}

	if trusted.policy != noPolicy && q.Kind != v1.RolloutDrift {
		m.Policies = []run.Policy{{Name: "rules.yaml", Digest: anyDigest, Enforcement: api.SoftMandatory}}
		if trusted.policy == hardPolicy {
			m.Policies[0].Enforcement = api.HardMandatory
		}
	}
	return m
}

// addMember adds the member of a slot with its relations to the other stacks.
func (s source) addMember(found *commits.Result, head *commit, members [slots]*hosted.Member, slot int) {
	m := members[slot]
	found.Members, found.States[m.Key] = append(found.Members, m), m.State
	if up := s.upstreamOf(slot); head.has(up) {
		key := head.stacks[up].key
		m.Reads, m.SharesState = []string{key}, true
		found.States[key], found.Upstream[m.Key] = stateOf(up), []commits.KeyedState{{Key: key, State: stateOf(up)}}
	}
	for up := s.upstreamOf(slot); head.has(up) && m.After == nil; up = s.upstreamOf(up) {
		if nearest := members[up]; nearest != nil {
			m.After, m.Wave = []string{nearest.Key}, nearest.Wave+1
		}
	}
	for up := max(s.upstreamOf(slot), s.leaderOf(slot)); head.has(up); up = max(s.upstreamOf(up), s.leaderOf(up)) {
		if nearest := members[up]; nearest != nil && !slices.Contains(m.After, nearest.Key) {
			m.Follows, m.Wave = append(m.Follows, nearest.Key), max(m.Wave, nearest.Wave+1)
		}
		if members[up] != nil {
			break
		}
	}
	if s.Environments {
		m.Environment = environmentOf(slot)
		m.EnvironmentOrder = slot + 1
		m.Promoted = true
	}
	for reader := range ext {
		if s.upstreamOf(reader) == slot && head.has(reader) {
			m.Ties.Dependents = append(m.Ties.Dependents, hosted.Dependent{Key: head.stacks[reader].key})
		}
	}
}
