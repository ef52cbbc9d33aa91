package simtest

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const manualLock = "operator"

func (m *memory) RepositoryStacks(context.Context, string) (map[string]hosted.ServerStack, error) {
	return maps.Clone(m.stacks), nil
}

func (m *memory) EnsureRepositoryStacks(_ context.Context, _ forge.Repository, wanted map[string]string) (map[string]hosted.ServerStack, error) {
	for _, key := range slices.Sorted(maps.Keys(wanted)) {
		if _, known := m.stacks[key]; !known {
			id := key
			for m.keyOf(id) != "" { // a rename has taken it along
				id += "'"
			}
			m.stacks[key] = hosted.ServerStack{RepositoryStack: v1.RepositoryStack{Key: key, Stack: id, StackName: "infra-" + key}}
		}
	}
	return maps.Clone(m.stacks), nil
}

func (m *memory) UnlinkUnusedStacks(_ context.Context, _ string, keys []string) error {
	for _, key := range keys {
		used := m.stacks[key].LockedBy != 0 || m.stacks[key].Unlocks > 0 ||
			slices.ContainsFunc(m.graph.Stacks, func(s api.Stack) bool { return s.Key == key }) ||
			slices.ContainsFunc(m.subjects, func(s subjectRow) bool { return slices.Contains(m.rollouts[s.Rollout].touches, key) })
		if !used {
			delete(m.stacks, key)
		}
	}
	return nil
}

func (m *memory) keyOf(id string) string {
	for key, s := range m.stacks {
		if s.Stack == id {
			return key
		}
	}
	return ""
}

func (m *memory) RenameRepositoryStack(_ context.Context, _ forge.Repository, claimed postgres.Subject, from, to string) (bool, error) {
	source, target := m.stacks[from], m.stacks[to]
	if err := m.holdSubject(claimed); err != nil || source.Stack == "" || target.Stack == "" {
		return false, err
	}
	source.Key, source.StackName, target.Key, target.StackName = to, target.StackName, from, source.StackName
	m.stacks[from], m.stacks[to] = target, source
	m.wakeOverlapping([]string{from, to}, "")
	return true, nil
}

func (m *memory) changeStack(key string, change func(*hosted.ServerStack)) {
	if s, found := m.stacks[key]; found {
		s.Unmerged = maps.Collect(maps.All(s.Unmerged))
		change(&s)
		m.stacks[key] = s
	}
}

func (m *memory) RecordStates(_ context.Context, _ forge.Repository, holder int, states map[string]stack.State) error {
	for id, state := range states {
		m.changeStack(m.keyOf(id), func(s *hosted.ServerStack) {
			if s.LockedBy == 0 || s.LockedBy == holder || s.State.ID == "" {
				s.State = state
			}
		})
	}
	return nil
}

// withAliases returns keys and the others that have one of their states.
func (m *memory) withAliases(keys ...string) []string {
	all := slices.Clone(keys)
	for other, s := range m.stacks {
		if s.State.ID != "" && slices.ContainsFunc(keys, func(key string) bool { return key != other && m.stacks[key].State == s.State }) {
			all = append(all, other)
		}
	}
	return all
}

func (m *memory) LockStacks(_ context.Context, _ forge.Repository, claimed postgres.Subject, r *hosted.Rollout, selected []string) (bool, error) {
	if err := m.holdSubject(claimed); err != nil {
		return false, err
	}
	locks := r.Locks(selected)
	isHeld := func(key string) bool { return m.stacks[key].LockedBy != 0 && m.stacks[key].LockedBy != r.LockHolder() }
	for key, unlocks := range locks {
		if s, found := m.stacks[key]; !found || s.Unlocks != unlocks || slices.ContainsFunc(m.withAliases(key), isHeld) {
			return false, nil
		}
	}
	for key := range locks {
		m.changeStack(key, func(s *hosted.ServerStack) { s.LockedBy = r.LockHolder() })
	}
	return len(locks) > 0, nil
}

func (m *memory) UnlockStacks(_ context.Context, _ forge.Repository, claimed postgres.Subject, holder int, stacks []string) error {
	if err := m.holdSubject(claimed); err != nil {
		return err
	}
	keys := m.keysOfStacks(stacks...)
	for _, key := range keys {
		if m.stacks[key].LockedBy == holder {
			m.changeStack(key, func(s *hosted.ServerStack) { s.LockedBy, s.Applied, s.Unlocks = 0, false, s.Unlocks+1 })
		}
	}
	m.wakeOverlapping(keys, "")
	return nil
}

func cloneRun(x *postgres.Run) *postgres.Run {
	c := *x
	c.Files, c.LogEnds = maps.Clone(x.Files), maps.Clone(x.LogEnds)
	c.Events, c.Approvals, c.Overrides = slices.Clip(x.Events), slices.Clip(x.Approvals), slices.Clip(x.Overrides)
	if x.Rollout != nil {
		c.Rollout = new(*x.Rollout)
	}
	return &c
}

func (m *memory) actor(who identity.Principal) run.Actor {
	return run.Actor{Principal: who, At: m.start.Add(m.now)}
}

func (m *memory) createRun(stack, id string, n control.NewRun) (*postgres.Run, error) {
	c := run.Creation{ID: id, Request: n.Request, By: m.actor(postgres.Server()), Settings: run.DefaultSettings(), Subject: api.InputSubject{ID: stack}, Archive: anyDigest}
	c.Settings.AutoApply = n.Rollout == nil
	var policies []run.Policy
	if n.Rollout != nil {
		c.Rollout, policies = &n.Rollout.Membership, n.Rollout.Policies
		if holder := m.readRun(m.locks[stack]); holder != nil && holder.Stage == run.StageUncertain {
			return nil, problem.New(api.Conflict, "an earlier apply of the stack was interrupted").WithHint("run: assize run recover %s", holder.ID)
		}
	} else if pending := m.links[0].Progress.Pending; pending == nil || pending.Configuration != n.Configuration {
		return nil, postgres.ErrLinkChanged
	}
	created, err := run.Create(c)
	must(err)

	x := &postgres.Run{Remote: created, Position: int64(len(m.runs)), Stack: postgres.Stack{ID: stack}}
	x.Policies, x.Files[run.FileInputs] = policies, anyDigest
	m.runs = append(m.runs, &postgres.Run{})
	m.saveRun(x)
	return m.readRun(id), nil
}

func (m *memory) readRun(id string) *postgres.Run {
	for _, x := range slices.Backward(m.runs) {
		if x.ID == id {
			return x
		}
	}
	return nil
}

func awaitsLock(x *postgres.Run) bool { return x.NeedsLock() && x.Lock == "" }

func (m *memory) listRuns(stages ...run.Stage) (ids []string) {
	for _, x := range m.runs {
		if x.Stage.In(stages...) && !awaitsLock(x) {
			ids = append(ids, x.ID)
		}
	}
	return ids
}

func (m *memory) saveRun(x *postgres.Run) {
	release := x.Lock != "" && !x.NeedsLock()
	if release {
		x.Lock, m.locks[x.Stack.ID] = "", ""
	}
	if len(x.Events) > len(m.runs[x.Position].Events) && x.NeedsAttempt() == "" {
		for i, s := range m.subjects {
			follows := x.Rollout == nil && s.Name == postgres.LinksSubject || x.Rollout != nil && s.Rollout == x.Rollout.ID
			if follows && (s.Failures == 0 || s.Lease != "") {
				m.subjects[i].due = m.now
			}
		}
	}
	m.runs[x.Position] = x
	if release || awaitsLock(x) {
		m.advanceQueue(x.Stack.ID)
	}
}

func (m *memory) advanceQueue(stack string) {
	for _, x := range m.runs {
		if x.Stack.ID == stack && awaitsLock(x) && m.locks[stack] == "" {
			m.locks[stack] = x.ID
			m.changeRun(x.ID, func(x *postgres.Run, by run.Actor) { x.TakeLock("lock", by) })
		}
	}
}

func (m *memory) changeRun(id string, change func(*postgres.Run, run.Actor)) {
	x := cloneRun(m.readRun(id))
	change(x, m.actor(postgres.Server()))
	m.saveRun(x)
}

func (m *memory) holdsStack(x *postgres.Run) bool {
	return x.Rollout != nil && m.stacks[m.keyOf(x.Stack.ID)].LockedBy == cmp.Or(x.Rollout.PullRequest, v1.HeldByDefaultBranch)
}

func (m *memory) ChangeRolloutRun(_ context.Context, claimed postgres.Subject, who identity.Principal, _, id string, change func(*postgres.Run, run.Actor)) error {
	if err := m.holdSubject(claimed); err != nil {
		return err
	}
	x := cloneRun(m.readRun(id))
	held := !x.Rollout.Released
	change(x, m.actor(who))
	if held && x.Rollout.Released && !m.holdsStack(x) {
		return errors.New("the rollout does not hold " + x.Rollout.Key)
	}
	m.saveRun(x)
	return nil
}

func (m *memory) MarkDrift(_ context.Context, r *hosted.Rollout) error {
	for key := range m.stacks {
		checked := r.Member(key)
		if checked == nil && len(r.Rules.Branches) == 0 || checked != nil && !checked.Is(api.StackFailed) {
			m.changeStack(key, func(s *hosted.ServerStack) { s.Drifted = checked != nil && checked.Is(api.StackDrifted) })
		}
	}
	return nil
}

func (m *memory) grantApply(id string) (granted bool) {
	m.changeRun(id, func(x *postgres.Run, by run.Actor) {
		must(x.GrantApply(by, x.Now))
		if granted = x.Granted != nil; granted && m.holdsStack(x) {
			m.changeStack(m.keyOf(x.Stack.ID), func(s *hosted.ServerStack) { s.Applied, s.Drifted = true, false })
		}
		if granted {
			m.setUnmerged(x)
		}
	})
	return granted
}

func (m *memory) endApply(id string, outcome run.Outcome) {
	m.changeRun(id, func(x *postgres.Run, by run.Actor) {
		x.EndAttempt(by, outcome, problem.Notice{Message: "the provider failed"})
	})
	if x := m.readRun(id); x.Stage == run.StageApplied && len(x.Request.Targets) == 0 {
		for _, key := range m.withAliases(m.keyOf(x.Stack.ID)) {
			m.changeStack(key, func(s *hosted.ServerStack) { clear(s.Unmerged) })
		}
		m.setUnmerged(x)
	}
}

func (m *memory) setUnmerged(x *postgres.Run) {
	m.changeStack(m.keyOf(x.Stack.ID), func(s *hosted.ServerStack) {
		delete(s.Unmerged, x.Rollout.PullRequest)
		if own := x.Rollout.Unmerged; own != nil {
			s.Unmerged[x.Rollout.PullRequest] = *own
		}
	})
}

func (m *memory) setManualLock(stack string, locked bool) bool {
	switch {
	case locked && m.locks[stack] == "":
		m.locks[stack] = manualLock
	case !locked && m.locks[stack] == manualLock:
		m.locks[stack] = ""
		m.advanceQueue(stack)
	default:
		return false
	}
	return true
}

func (m *memory) RolloutRuns(_ context.Context, id string) (all []hosted.RunProgress, _ error) {
	for _, x := range m.runs {
		if x.Rollout != nil && x.Rollout.ID == id {
			all = append(all, hosted.RunProgress{ID: x.ID, Stack: x.Stack.ID, Stage: x.Stage, Events: len(x.Events), Released: x.Rollout.Released})
		}
	}
	return all, nil
}

func (m *memory) RunStages(_ context.Context, ids []string) (map[string]run.Stage, error) {
	stages := map[string]run.Stage{}
	for _, id := range ids {
		if x := m.readRun(id); x != nil {
			stages[id] = x.Stage
		}
	}
	return stages, nil
}

func (m *memory) LiveRun(_ context.Context, stack, _ string) (string, error) {
	if x := m.readRun(m.locks[stack]); x != nil && x.Stage.In(run.StageApplying, run.StageUncertain) {
		return x.ID, nil
	}
	return "", nil
}

func (m *memory) RunWaits(context.Context, string) (map[string]wait.Wait, error) {
	waits := map[string]wait.Wait{}
	for _, x := range m.runs {
		if !awaitsLock(x) {
			if x.Stage == run.StageApplyQueued && len(m.pauses) > 0 {
				waits[x.ID] = wait.Explain(wait.Facts{Pauses: m.pauses})
			}
			continue
		}
		lock := &wait.Lock{Holder: m.locks[x.Stack.ID]}
		if holder := m.readRun(lock.Holder); holder != nil {
			lock.Run = holder.Stage
		}
		for _, s := range m.stacks {
			if s.Stack == x.Stack.ID {
				waits[x.ID] = wait.Explain(wait.Facts{Stack: s.StackName, Key: x.Rollout.Key, NeedsLock: true, Lock: lock})
			}
		}
	}
	return waits, nil
}

func (m *memory) ForgetApplies(_ context.Context, _, stackID string, pulls []int) error {
	for _, key := range m.keysOfStacks(stackID) {
		m.changeStack(key, func(s *hosted.ServerStack) {
			maps.DeleteFunc(s.Unmerged, func(number int, _ run.UnmergedApply) bool { return slices.Contains(pulls, number) })
		})
	}
	return nil
}

func (m *memory) keysOfStacks(ids ...string) (keys []string) {
	for key, s := range m.stacks {
		if slices.Contains(ids, s.Stack) {
			keys = append(keys, key)
		}
	}
	return keys
}
