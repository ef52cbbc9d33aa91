package simtest

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/pullrequest"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

// This file and memoryruns_test.go restate the SQL of package postgres. TestSameOnPostgres compares the two.

var errNotFound = problem.New(api.NotFound, "not found")

const never = time.Duration(math.MaxInt64)

type subjectRow struct {
	postgres.Subject
	due, leasedUntil time.Duration
}

type rolloutRow struct {
	*hosted.Rollout
	touches []string
}

// tables hold rows that, apart from rollouts, are replaced and never changed in place.
type tables struct {
	subjects    []subjectRow // by name
	rollouts    map[string]rolloutRow
	stacks      map[string]hosted.ServerStack
	runs        []*postgres.Run
	locks       map[string]string // run IDs or manualLock, by stack
	links       []postgres.VCSLink
	pauses      []v1.Pause
	graph       api.Graph
	graphCommit string
}

func (t tables) clone() tables {
	t.subjects, t.runs, t.links = slices.Clone(t.subjects), slices.Clone(t.runs), slices.Clone(t.links)
	t.rollouts, t.stacks, t.locks = maps.Clone(t.rollouts), maps.Clone(t.stacks), maps.Clone(t.locks)
	for id, row := range t.rollouts {
		t.rollouts[id] = rolloutRow{copyRollout(nil, row.Rollout), row.touches}
	}
	return t
}

type memory struct {
	pullrequest.Store // nil: no pass calls the other methods in this model
	tables
	backup  tables
	records []any
	start   time.Time
	now     time.Duration
	ids     int
}

func newMemory(s setup, start time.Time) database {
	m := &memory{start: start, tables: tables{rollouts: map[string]rolloutRow{}, stacks: map[string]hosted.ServerStack{}, locks: map[string]string{}}}
	if s.Linked {
		m.links = []postgres.VCSLink{{Target: identity.StackID + strings.Repeat("e", 22), Name: "ext", Spec: vcslink.Link{Repository: "acme/infra", Directory: "ext"},
			Repository: m.repositoryID(), Mode: run.ModeRemote, Speculative: true, AutoApply: true, TakesRuns: true}}
		must(m.QueueSubject(context.Background(), "", postgres.LinksSubject))
	}
	return m
}

func (m *memory) repositoryID() string     { return "repository" }
func (m *memory) passTime(d time.Duration) { m.now += d }
func (m *memory) backUp()                  { m.backup = m.clone() }

func (m *memory) newID() string {
	m.ids++
	return strconv.Itoa(m.ids)
}

func (m *memory) restore() {
	m.tables = m.backup.clone()
	for i, x := range m.runs {
		if !x.Stage.Final() && x.Granted == nil {
			m.runs[i] = cloneRun(x)
			m.runs[i].Request.AfterRestore, m.runs[i].Approvals, m.runs[i].AutoApply = true, nil, false
		}
	}
	for i := range m.links {
		m.links[i].Progress.Restored = true
		m.links[i].Revision++
	}
	for i := range m.subjects {
		s := &m.subjects[i]
		s.Hinted = s.Hinted || len(s.Commands) > 0 || s.Lease != "" || s.due != never
		s.Commands = slices.DeleteFunc(slices.Clone(s.Commands), func(c hosted.Command) bool { return c.Verb == "apply" || c.Verb == "unlock" })
		if s.due != never || strings.HasPrefix(s.Name, v1.RolloutPush) {
			s.due = m.now
		}
		s.leasedUntil = m.now
	}
}

// findSubject returns a row that belongs to no table if there is none.
func (m *memory) findSubject(name string) *subjectRow {
	for i := range m.subjects {
		if m.subjects[i].Name == name {
			return &m.subjects[i]
		}
	}
	return &subjectRow{}
}

func (m *memory) rolloutOf(name string) string { return m.findSubject(name).Rollout }

func (m *memory) dueSubjects(within time.Duration) (names []string) {
	for _, s := range m.subjects {
		if s.Lease == "" && s.due <= m.now+within || s.Lease != "" && s.leasedUntil <= m.now+within {
			names = append(names, s.Name)
		}
	}
	return names
}

func (m *memory) claimSubject(name string) postgres.Subject {
	s := m.findSubject(name)
	claimed := s.Subject
	claimed.Hinted, claimed.Lease = s.Hinted || s.Lease != "", m.newID()
	claimed.Abandoned = s.Lease != ""
	s.Lease, s.leasedUntil, s.due, s.Hinted = claimed.Lease, m.now+leaseTime, never, false
	return claimed
}

func (m *memory) holdSubject(claimed postgres.Subject) error {
	if m.findSubject(claimed.Name).Lease != claimed.Lease {
		return postgres.ErrLeaseLost
	}
	return nil
}

func (m *memory) ReleaseSubject(_ context.Context, claimed postgres.Subject, next time.Duration, failure string) error {
	s := m.findSubject(claimed.Name)
	if s.Lease != claimed.Lease {
		return nil
	}
	if failure != "" && !s.Hinted {
		s.due = never
	}
	if next != 0 {
		s.due = min(s.due, m.now+next)
	}
	s.Lease, s.Hinted, s.Failures = "", s.Hinted || failure != "", s.Failures+1
	if failure == "" {
		s.Failures = 0
	}
	return nil
}

func (m *memory) QueueSubject(_ context.Context, _, name string, commands ...hosted.Command) error {
	i, found := slices.BinarySearchFunc(m.subjects, name, func(s subjectRow, name string) int { return cmp.Compare(s.Name, name) })
	if !found {
		m.subjects = slices.Insert(m.subjects, i, subjectRow{Subject: postgres.Subject{Repository: m.repositoryID(), Name: name}})
	}
	s := &m.subjects[i]
	s.Hinted, s.due, s.Commands = true, m.now, slices.Concat(s.Commands, commands)
	return nil
}

func (m *memory) QueueReconcile(ctx context.Context, id string, h forge.Hint) error {
	if h.PullRequest != 0 {
		return m.QueueSubject(ctx, id, "pull_request/"+strconv.Itoa(h.PullRequest))
	}
	if h.Issue != 0 {
		m.hintIssue(h.Issue)
		return nil
	}
	if len(m.links) > 0 {
		must(m.QueueSubject(ctx, id, postgres.LinksSubject))
	}
	if s := m.findSubject(""); h.OtherRef && s.Lease == "" && len(m.queryRecord(s).BranchTips) == 0 {
		return nil
	}
	return m.QueueSubject(ctx, id, "")
}

func (m *memory) WakeRollouts(_ context.Context, r *hosted.Rollout) error {
	m.wakeOverlapping(r.Keys(), r.ID)
	return nil
}

func (m *memory) wakeOverlapping(keys []string, except string) {
	keys = m.withAliases(keys...)
	for i, s := range m.subjects {
		if s.Rollout != except && slices.ContainsFunc(m.rollouts[s.Rollout].touches, func(touch string) bool { return slices.Contains(keys, touch) }) {
			m.subjects[i].due = m.now
		}
	}
}

func (m *memory) SaveProgress(_ context.Context, _ forge.Repository, claimed postgres.Subject, p postgres.Progress) error {
	if err := m.holdSubject(claimed); err != nil {
		return err
	}
	s := m.findSubject(claimed.Name)
	s.Record, s.Commands = claimed.Record, s.Commands[p.Consumed:]
	if r := p.Rollout; r != nil {
		s.Rollout, m.rollouts[r.ID] = r.ID, rolloutRow{copyRollout(m.rollouts[r.ID].Rollout, r), p.Touches}
	}
	return nil
}

func (m *memory) StoredRollout(_ context.Context, id string) (*hosted.Rollout, error) {
	if row, found := m.rollouts[id]; found {
		return copyRollout(nil, row.Rollout), nil
	}
	return nil, errNotFound
}

func (m *memory) SubjectRecords(_ context.Context, _, name string) ([]json.RawMessage, error) {
	if record := m.findSubject(name).Record; record != nil {
		return []json.RawMessage{record}, nil
	}
	return nil, nil
}

func (m *memory) KnownPullRequests(context.Context, string) (open []forge.PullRequest, _ error) {
	for _, s := range m.subjects {
		if pr := m.queryRecord(&s).PullRequest; pr.Open {
			open = append(open, pr)
		}
	}
	return open, nil
}

func (m *memory) PullRequestSubjects(_ context.Context, _ string, commits []string) (found []postgres.PullRequestSubject, _ error) {
	var rows []*subjectRow
	for i := range m.subjects {
		s := &m.subjects[i]
		pr := &m.queryRecord(s).PullRequest
		unread := pr.Number == 0 && (s.Hinted || s.Lease != "") && strings.HasPrefix(s.Name, "pull_request/")
		if pr.Open || unread || pr.Merged && (slices.Contains(commits, pr.MergeCommit) || slices.Contains(commits, pr.Head)) {
			rows = append(rows, s)
		}
	}

	updated := func(s *subjectRow) time.Time { return cmp.Or(m.queryRecord(s).PullRequest.Updated, m.start.Add(never)) } // NULL sorts first
	slices.SortStableFunc(rows, func(a, b *subjectRow) int { return updated(b).Compare(updated(a)) })
	for _, s := range rows {
		found = append(found, postgres.PullRequestSubject{Record: s.Record, Rollout: s.Rollout, Due: s.Hinted || s.Lease != "", Failures: s.Failures,
			Merged: m.queryRecord(s).PullRequest.Merged})
	}
	return found, nil
}

func (m *memory) CommitCheckNames(_ context.Context, _, commit string) ([]string, error) {
	for _, r := range m.rollouts {
		if r.Head == commit && r.Kind == v1.RolloutPullRequest {
			return []string{"apply", "plan"}, nil
		}
	}
	return nil, nil
}

func (m *memory) Overlaps(_ context.Context, own *hosted.Rollout, touches []string) (all []postgres.Overlap, _ error) {
	for _, s := range m.subjects {
		if r := m.rollouts[s.Rollout]; len(r.touches) > 0 && r.ID != own.ID && r.Kind == v1.RolloutPullRequest {
			shared := slices.DeleteFunc(slices.Clone(r.touches), func(touch string) bool { return !slices.Contains(touches, touch) })
			all = append(all, postgres.Overlap{PullRequest: r.PullRequest.Number, Touches: shared})
		}
	}
	slices.SortFunc(all, func(a, b postgres.Overlap) int { return a.PullRequest - b.PullRequest })
	return all, nil
}

func (m *memory) ConnectedRepository(_ context.Context, id string) (forge.Repository, error) {
	return forge.Repository{ID: id, Name: "acme/infra", Executor: forge.Sandbox}, nil
}

func (m *memory) GraphCommit(context.Context, string) (string, error) { return m.graphCommit, nil }

func (m *memory) SaveGraph(_ context.Context, _, commit string, g api.Graph) error {
	m.graphCommit, m.graph = commit, g
	return nil
}

func (m *memory) RepositoryLinks(context.Context, string) ([]postgres.VCSLink, error) {
	return slices.Clone(m.links), nil
}

func (m *memory) SaveLinkProgress(_ context.Context, l *postgres.VCSLink, next vcslink.Progress) error {
	if l.Revision != m.links[0].Revision {
		return postgres.ErrLinkChanged
	}
	l.Progress, l.Revision = next, l.Revision+1
	m.links[0] = *l
	return nil
}

func (m *memory) AddLinkedConfiguration(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress, _ postgres.Archive) error {
	if next.Pending != nil {
		next.Pending = &vcslink.PendingRun{Configuration: m.newID(), Ref: next.Pending.Ref}
	}
	return m.SaveLinkProgress(ctx, l, next)
}

// The model has no cloud blocks, states on the server or ignored drift.

func (*memory) UnlinkRepositoryStacks(context.Context, string, map[string]string) error { return nil }
func (*memory) ReleaseToLinks(context.Context, forge.Repository, []string, []string) error {
	return nil
}
func (*memory) KeysWithState(context.Context, string) ([]string, error)    { return nil, nil }
func (*memory) HasSharedStates(context.Context, string) (bool, error)      { return false, nil }
func (*memory) IgnoredDriftKeys(context.Context, string) ([]string, error) { return nil, nil }

func (*memory) WithheldStacks(context.Context, forge.Repository, map[string]string) (map[string]string, error) {
	return nil, nil
}

func (*memory) RolloutGauges(context.Context) (locked, drifted, due int, _ error) {
	return 0, 0, 0, nil
}
