package commits

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Request asks for the rollout of a commit. The embedded Selection names the commit and the stacks to plan.
type Request struct {
	hosted.Selection
	Kind               string // the kind of rollout
	DefaultBranch, Tip string
	Private            bool // the repository is known to be private
	PullRequest        forge.PullRequest
	Applied, Skip      []string // Applied has the keys of stacks that must exist, and Skip the keys of stacks to leave out.
	Claims             Claims
	Last               *hosted.Rollout // the previous rollout, whose archive and policy results are reused; may be nil

	// Link gives each stack of the rollout its stack on the server.
	Link func(*hosted.Rollout, Result) error
}

func (rd *reader) Resolve(ctx context.Context, request Request, r *hosted.Rollout) error {
	rd.request = request
	return rd.withBranches(ctx, func(m *mirror) error { return rd.buildRollout(ctx, m, request.Selection, r) })
}

func (rd *reader) DescribeFault(err error) string {
	return problem.Join(rd.describeMessage(err), problem.Hint(err))
}

// describeMessage returns an error's message without the paths of the work trees.
func (rd *reader) describeMessage(err error) string {
	trees := filepath.Join(rd.Dir, rd.repository.ID, "trees")
	return strings.NewReplacer(trees+"/head/", "", trees+"/base/", "").Replace(err.Error())
}

// buildRollout fills in r from the two work trees of a locked mirror.
func (rd *reader) buildRollout(ctx context.Context, m *mirror, s hosted.Selection, r *hosted.Rollout) error {
	broken, err := rd.checkoutTrusted(ctx, m, s)
	if err != nil {
		return err
	}
	rules := rulesOf(m.base.Settings)
	rules.Unconverted = m.base.IgnoredRequirements()
	r.ObserveRules(rules)
	snapshot, missing, err := rd.fetchSnapshot(ctx, m, s.Commit)
	if err := cmp.Or(err, missing); err != nil {
		return err
	}
	head, err := m.Checkout(ctx, "head", snapshot)
	if err != nil {
		return err
	}
	if _, absent := os.Lstat(filepath.Join(head.Dir(), repo.ConfigName)); absent == nil && rules.Unconverted != "" {
		r.ObserveConversion()
	}
	hooks, brokenHooks := m.trustedHooks()
	files := new(r.PlanFiles)
	defer func() { r.ObserveStoredFiles(*files) }() // also after an error, so that the next rollout can reuse the archive
	archive := rd.startArchive(ctx, r, files, snapshot, hooks)
	q := scanRequest{Selection: s, HeadDir: head.Dir(), Skipped: snapshot.Skipped, Tip: cmp.Or(s.EnvBranch.Tip, rd.request.Tip), DefaultBranch: rd.request.DefaultBranch,
		Private: rd.request.Private, Open: rd.request.PullRequest.Open, Drift: rd.request.Kind == v1.RolloutDrift, Applied: rd.request.Applied, Skip: rd.request.Skip, Claims: rd.request.Claims, Repair: broken != nil}
	if q.BranchDir, err = rd.checkoutEnvBranch(ctx, m, s.EnvBranch); err != nil {
		return err
	}
	if q.External, err = rd.externalInputs(ctx); err != nil {
		return err
	}
	found, err := rd.scanRepository(ctx, m, q)
	if len(found.MissingBranches) > 0 {
		return err
	}
	r.ObserveScan(found.ScanResult)
	r.AddWarnings(hookWarnings(hooks, head.Dir())...)
	if found.Graph != nil {
		if saveErr := rd.Store.SaveCommitGraph(ctx, rd.repository.ID, r.Commit, *found.Graph); saveErr != nil {
			err = saveErr
		}
	}
	switch {
	case err != nil && found.SettingsFailure.repeats(broken):
		return needsRepair(broken, "")
	case err != nil:
		return err
	case found.BaseError != nil:
		broken = found.BaseError
	case len(r.Members) > 0 && brokenHooks != nil:
		return brokenHooks
	case len(r.Members) > 0:
		files.Changed, files.Ignores = m.changedCode(ctx, s)
		if broken, err = rd.prepareRuns(ctx, m, r, files, found, archive); err != nil {
			return err
		}
		if err := rd.addSharersByVariables(ctx, m, q, r, found.Unlocated); err != nil {
			return err
		}
	}
	if broken != nil {
		if err := rd.acceptRepair(r, found, broken); err != nil {
			return err
		}
	}
	if !found.ChangesPolicies {
		return nil
	}
	return rd.checkPolicyChange(ctx, r, m.base, head.Dir(), *found.Graph)
}

// startArchive returns a function that creates the commit's archive once. It also calls that function in the
// background, unless the last rollout's archive can be reused.
func (rd *reader) startArchive(ctx context.Context, r *hosted.Rollout, files *hosted.PlanFiles, snapshot *git.Snapshot, hooks *git.Overlay) func() ([]byte, error) {
	if hooks != nil {
		files.Hooks = rollout.ShortDigest(hooks.Entries)
	}
	archive := sync.OnceValues(func() ([]byte, error) { return snapshot.ArchiveWith(ctx, hooks) })
	last := rd.request.Last
	sameFiles := last != nil && last.HasFilesOf(r) && last.Hooks == files.Hooks
	if sameFiles && last.FullArchive {
		files.Archive = last.Archive
	} else {
		go archive() // creates the archive while the commit is scanned
	}
	return archive
}

// prepareRuns gives each stack of the rollout its stack on the server, its policies and the commit's archive. If a
// policy of the default branch cannot be used, broken says why.
func (rd *reader) prepareRuns(ctx context.Context, m *mirror, r *hosted.Rollout, files *hosted.PlanFiles, found Result, archive func() ([]byte, error)) (broken, err error) {
	trusted := widenPolicies(m.base, found)
	r.AddWarnings(checkWarnings(trusted, r.Members, files)...)
	// The default branch's policies or checks may be among the files that its checkout lacks.
	if m.baseMissing != nil && len(m.base.Settings.Policies)+len(m.base.Settings.Checks) > 0 {
		return nil, m.baseMissing
	}
	if err := rd.request.Link(r, found); err != nil {
		return nil, err
	}
	err = rd.addPolicies(ctx, r, trusted, found.FormerKeys)
	if err != nil && !control.Retryable(err) {
		return err, nil
	}
	if err == nil {
		err = rd.storeBase(ctx, m, r, files)
	}
	if err == nil {
		err = rd.storeFormerCode(ctx, m, r, files)
	}
	if err != nil || files.Archive != "" {
		return nil, err
	}
	data, err := archive()
	if err == nil {
		files.Archive, err = rd.Control.StoreRolloutInput(ctx, rd.repository.Organisation, postgres.KindRunInput, data)
	}
	return nil, err
}

// externalInputs returns the names of the input variables that the server may set for a repository's stacks. The values
// are left out, so that the scan never sees them.
func (rd *reader) externalInputs(ctx context.Context) (x repo.External, err error) {
	names, err := rd.Store.RepositoryVariableNames(ctx, rd.repository.Organisation, rd.repository.ID)
	for _, name := range names {
		x.AddEnvironment("", name, "")
		x.Unknown = x.Unknown || name == "TF_CLI_ARGS" || name == "TF_CLI_ARGS_plan"
	}
	return x, err
}
