package pullrequest

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/stack"
)

// A selection says which stacks of which commit to plan.
type selection struct {
	Commit  string
	Trusted string   // the commit that supplies settings and policies
	Diff    bool     // select the stacks that differ from trusted
	Named   []string // further keys or patterns
	Fork    bool     // refuse to plan anything

	OfDeleted bool // Commit is the base, for the stacks that the pull request deletes

	EnvBranch rollout.EnvBranch // selects its stacks, and is compared instead of Trusted
}

// resolveRollout returns a rollout that has not started. A fault of the commit is its Error.
func (p *pass) resolveRollout(ctx context.Context, s selection) (*rollout.Remote, error) {
	r := &rollout.Remote{Head: s.Commit, Tip: p.tip, EnvBranch: s.EnvBranch, FullArchive: true}
	r.Commit, r.BaseCommit = s.Commit, s.Trusted
	err := p.withMirror(ctx, func(m *mirror) error { return p.buildRollout(ctx, m, s, r) })
	if err != nil && ctx.Err() == nil && !control.Retryable(err) {
		r.Members, r.Error, err = nil, p.describeFault(err), nil
	} else if err == nil {
		if err := p.addPendingRequirements(ctx, r); err != nil {
			return r, err
		}
		r.Dropped, err = p.droppedSinceApproval(ctx, r)
	}
	return r, err
}

// describeFault returns an error and its hint for the commit's author.
func (p *pass) describeFault(err error) string {
	return strings.TrimSuffix(p.describeMessage(err)+"; "+problem.Hint(err), "; ")
}

// describeMessage returns an error's message without the paths of the work trees.
func (p *pass) describeMessage(err error) string {
	trees := filepath.Join(p.Dir, p.repository.ID, "trees")
	return strings.NewReplacer(trees+"/head/", "", trees+"/base/", "").Replace(err.Error())
}

// buildRollout fills in r from the two work trees of a locked mirror.
func (p *pass) buildRollout(ctx context.Context, m *mirror, s selection, r *rollout.Remote) error {
	broken, err := p.checkoutTrusted(ctx, m, s)
	if err != nil {
		return err
	}
	r.Rules = rulesOf(m.base.Settings)
	snapshot, missing, err := p.fetchSnapshot(ctx, m, s.Commit)
	if err := cmp.Or(err, missing); err != nil {
		return err
	}
	head, err := m.Checkout(ctx, "head", snapshot)
	if err != nil {
		return err
	}
	hooks, brokenHooks := m.trustedHooks()
	archive := p.startArchive(ctx, r, snapshot, hooks)
	q := scanRequest{selection: s, HeadDir: head.Dir(), Skipped: snapshot.Skipped, Tip: cmp.Or(s.EnvBranch.Tip, p.tip), DefaultBranch: p.DefaultBranch,
		Open: p.PullRequest.Open, Drift: p.kind == v1.RolloutDrift, Applied: p.requiredKeys(s), Repair: broken != nil}
	for key, linked := range p.stacks {
		// A stack that a pull request has applied is expected to differ from the default branch.
		if p.kind == v1.RolloutDrift && linked.LockedBy != 0 {
			q.Skip = append(q.Skip, key)
		}
	}
	if q.BranchDir, err = p.checkoutEnvBranch(ctx, m, s.EnvBranch); err != nil {
		return err
	}
	if q.External, err = p.externalInputs(ctx); err != nil {
		return err
	}
	found, err := p.scanRepository(ctx, m, q)
	r.Warnings, r.Removed, r.Members = append(found.Warnings, hookWarnings(hooks, head.Dir())...), found.Removed, found.Members
	r.Notices, r.Replaced = found.Notices, found.Replaced
	r.Diagnostics, r.DiagnosticsOmitted = found.Report.Diagnostics, found.Report.Omitted
	if found.Graph != nil {
		if saveErr := p.Store.SaveCommitGraph(ctx, p.repository.ID, s.Commit, *found.Graph); saveErr != nil {
			err = saveErr
		}
	}
	switch {
	case err != nil && broken != nil && strings.HasSuffix(p.describeMessage(broken), p.describeMessage(err)):
		return needsRepair(broken, "") // the branch has the default branch's file
	case err != nil:
		return err
	case found.BaseError != nil:
		broken = found.BaseError
	case len(r.Members) > 0 && brokenHooks != nil:
		return brokenHooks
	case len(r.Members) > 0:
		r.Changed, r.Ignores = m.changedCode(ctx, s)
		if broken, err = p.prepareRuns(ctx, m, r, found, archive); err != nil {
			return err
		}
	}
	if broken != nil {
		if err := p.acceptRepair(r, found, broken); err != nil {
			return err
		}
	}
	if !found.ChangesPolicies {
		return nil
	}
	return p.checkPolicyChange(ctx, r, m.base, head.Dir(), *found.Graph)
}

// startArchive returns the function that makes the commit's archive, and calls it in the
// background unless the last rollout has the same one.
func (p *pass) startArchive(ctx context.Context, r *rollout.Remote, snapshot *git.Snapshot, hooks *git.Overlay) func() ([]byte, error) {
	if hooks != nil {
		r.Hooks = shortDigest(hooks.Entries)
	}
	archive := sync.OnceValues(func() ([]byte, error) { return snapshot.ArchiveWith(ctx, hooks) })
	if last := p.rollout; last != nil && last.Commit == r.Commit && last.FullArchive && last.Hooks == r.Hooks {
		r.Archive = last.Archive
	} else {
		go archive() // during the scan
	}
	return archive
}

// prepareRuns gives the members their stacks, policies and archive. broken explains a
// policy of the default branch that cannot be used.
func (p *pass) prepareRuns(ctx context.Context, m *mirror, r *rollout.Remote, found scanResult, archive func() ([]byte, error)) (broken, err error) {
	trusted := widenPolicies(m.base, found)
	r.Warnings = append(r.Warnings, checkWarnings(trusted, r)...)
	if m.baseMissing != nil && len(m.base.Settings.Policies)+len(m.base.Settings.Checks) > 0 { // some of them may be missing
		return nil, m.baseMissing
	}
	if err := p.linkStacks(ctx, r, found); err != nil {
		return nil, err
	}
	err = p.addPolicies(ctx, r, trusted)
	if err != nil && !control.Retryable(err) {
		return err, nil
	}
	if err != nil || r.Archive != "" {
		return nil, err
	}
	data, err := archive()
	if err == nil {
		r.Archive, err = p.Control.StoreRolloutInput(ctx, p.repository.Organisation, postgres.KindRunInput, data)
	}
	return nil, err
}

// externalInputs returns the input variables that the server may set. The scan gets no values.
func (p *pass) externalInputs(ctx context.Context) (x repo.External, err error) {
	names, err := p.Store.RepositoryVariableNames(ctx, p.repository.Organisation, p.repository.ID)
	for _, name := range names {
		x.AddEnvironment("", name, "")
		x.Unknown = x.Unknown || name == "TF_CLI_ARGS" || name == "TF_CLI_ARGS_plan"
	}
	return x, err
}

// linkStacks gives the members and their dependencies stacks on the server.
func (p *pass) linkStacks(ctx context.Context, r *rollout.Remote, found scanResult) (err error) {
	wanted := p.workspaceNames(found.States)
	if p.stacks, err = p.Store.EnsureRepositoryStacks(ctx, p.repository, wanted); err != nil {
		return err
	}
	if err := p.failTakeovers(ctx, r, wanted); err != nil {
		return err
	}
	stacks, err := p.previewRenames(ctx, r, found.Renamed)
	if err != nil {
		return err
	}
	for _, m := range r.Members {
		linked := cmp.Or(stacks[m.Key], stacks[m.MovedFrom])
		if linked.Stack == "" && !m.Unreadable && m.Takeover == "" {
			return problem.New(api.Conflict, "the server stack %s for %s has an invalid name, or belongs to another project or directory", wanted[m.Key], m.Key).
				WithHint("move it to the repository's project, or name another workspace")
		}
		m.Stack, m.StackName = linked.Stack, linked.StackName
		for _, up := range found.Upstream[m.Key] {
			u := run.Upstream{ID: stacks[up.Key].Stack, Name: stacks[up.Key].StackName}
			if up.State.Type == "local" && u.ID != "" {
				u.Path = up.State.ID
			}
			m.Upstream = append(m.Upstream, u)
		}
	}
	return nil
}

// workspaceNames maps each key to the stack that its cloud block names on this server, or to "".
func (e *Engine) workspaceNames(states map[string]stack.State) map[string]string {
	names := map[string]string{}
	for key, s := range states {
		names[key] = workspaceName(e.Host, s)
	}
	return names
}

func workspaceName(host string, s stack.State) string {
	if parts := strings.Split(s.ID, "/"); s.Type == "remote" && len(parts) == 3 && strings.EqualFold(parts[0], host) {
		return parts[2]
	}
	return ""
}
