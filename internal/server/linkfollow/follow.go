// Package linkfollow starts the runs and publishes the versions that pushes to a repository ask of
// its linked stacks, policy sets and modules (docs/reference/vcs.md).
package linkfollow

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

const (
	tagsMax         = 10_000 // the most tags that may match one link
	versionsPerPass = 20     // of one module, so that its history does not hold up runs
)

// A Record is the state that is stored between reconciliations of a repository's VCS links.
type Record struct {
	// the digest of the VCS links when open pull requests were last rescheduled for a change of the links
	Digest string        `json:"digest,omitempty"`
	Next   time.Time     `json:"next,omitzero"`    // when to read the refs again; zero without links
	Pushes []*linkedPush `json:"pushes,omitempty"` // the pushes whose commit status can still change
}

// Store is the part of [postgres.Store] that links need.
type Store interface {
	SaveLinkProgress(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress) error
	ModuleVersionNames(ctx context.Context, module string) ([]string, error)
	RunStages(ctx context.Context, ids []string) (map[string]run.Stage, error)
}

// Control is the part of [control.Control] that links need.
type Control interface {
	CreateRun(ctx context.Context, who identity.Principal, stack string, n control.NewRun) (*postgres.Run, error)
	RunURL(r *postgres.Run) string
	StoreLinkedConfiguration(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress, commit []byte) error
	PublishLinkedVersion(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress, name string, commit []byte) error
}

// A Follower brings links up to date with one reading of a repository's refs.
type Follower struct {
	*Record
	Store      Store
	Control    Control
	Repository forge.Repository
	Source     commits.Source
	Now        time.Time

	defaultBranch string
	refs          git.Refs

	// The following caches exist because most links use the same commits.
	fetched  map[string]string      // commits by ref
	changes  map[[2]string][]string // paths by pair of commits
	archived map[bool]commitArchive // the last archive that was created, for each value of SkipSubmodules
}

// FollowLinks reads the repository's branches and tags, acts on the changes for each VCS link, and schedules the next
// read.
func (f *Follower) FollowLinks(ctx context.Context, links []postgres.VCSLink, poll time.Duration) (err error) {
	if len(links) == 0 {
		f.Next = time.Time{}
		return nil
	}
	f.Next = f.Now.Add(poll)
	f.fetched, f.changes, f.archived = map[string]string{}, map[[2]string][]string{}, map[bool]commitArchive{}

	var unreachable error
	f.defaultBranch, f.refs, unreachable = f.Source.ListRefs(ctx)
	for i := range links {
		failed := unreachable
		if failed == nil {
			failed = f.followLink(ctx, &links[i])
		}
		if failed = f.recordOutcome(ctx, &links[i], failed); failed != nil {
			err = failed
		}
	}
	return err
}

type commitArchive struct {
	commit  string
	data    []byte
	failure error
}

func (f *Follower) followLink(ctx context.Context, l *postgres.VCSLink) error {
	switch {
	case l.Obstacle() != "" && l.Progress.Commit == "":
		return nil
	case l.Obstacle() != "":
		// Reset the progress, so that commits pushed while the VCS link is inactive do not start runs later.
		return f.Store.SaveLinkProgress(ctx, l, vcslink.Progress{})
	case l.Kind() == vcslink.Module:
		return f.followVersions(ctx, l)
	}
	if err := f.readRequirements(ctx, l); err != nil {
		return err
	}
	follow := f.followBranch
	if l.Spec.TagsRegex != "" {
		follow = f.followTags
	}
	if err := follow(ctx, l); err != nil {
		return err
	}
	return f.startPendingRun(ctx, l)
}

// recordOutcome stores why a link could not be followed, and returns only an error that
// calls for an early retry.
func (f *Follower) recordOutcome(ctx context.Context, l *postgres.VCSLink, failed error) error {
	if errors.Is(failed, postgres.ErrLinkChanged) {
		f.Next = f.Now
		return nil
	}
	next := l.Progress
	next.Error, next.Restored = "", next.Restored && failed != nil
	if failed != nil {
		next.Error = fmt.Sprintf("%.1000s", control.Describe(failed))
	}
	next.ErrorRemedy = problem.Notice{}
	if p, ok := errors.AsType[*problem.Error](failed); ok && len(p.Actions) > 0 {
		next.ErrorRemedy = problem.Notice{Summary: fmt.Sprintf("%.1000s; ", p.Message), Action: p.Actions[0]}
	}

	if next.Error != l.Progress.Error || next.Restored != l.Progress.Restored {
		if tip := f.refs.Commits[f.branchRef(l)]; failed != nil && l.Progress.Commit != "" && l.Progress.Commit != tip && followsBranch(l) {
			f.noteLinkedRun(tip, l, linkedRun{Error: next.Error})
		}
		if err := f.Store.SaveLinkProgress(ctx, l, next); err != nil && !errors.Is(err, postgres.ErrLinkChanged) {
			return err
		}
	}
	if failed != nil && control.Retryable(failed) {
		return failed
	}
	return nil
}

func followsBranch(l *postgres.VCSLink) bool {
	return l.Kind() == vcslink.Stack && l.Spec.TagsRegex == ""
}

func (f *Follower) branchRef(l *postgres.VCSLink) string {
	return "refs/heads/" + cmp.Or(l.Spec.Branch, f.defaultBranch)
}

// followBranch handles a new tip of a link's branch. The first tip that a link sees does not count as a push, so it
// starts no run.
func (f *Follower) followBranch(ctx context.Context, l *postgres.VCSLink) error {
	ref, next := f.branchRef(l), l.Progress
	switch f.refs.Commits[ref] {
	case "":
		return problem.New(api.NotFound, "%s has no branch %q", f.Repository.Name, shortRef(ref)).WithAction(problem.LinkRepo.Action("--branch").Between("push it, or choose another with: ", ""))
	case next.Commit:
		return nil
	}
	tip, err := f.fetchRef(ctx, ref)
	if err != nil {
		return err
	}
	first := next.Commit == ""
	if !first && !f.pushTriggers(ctx, l, tip) {
		next.Commit = tip
		return f.Store.SaveLinkProgress(ctx, l, next)
	}
	return f.storeCommit(ctx, l, next, ref, !first)
}

// pushTriggers reports whether the paths that a push has changed trigger the link. It returns true if they cannot be
// determined, as after a force push that has dropped the link's last commit.
func (f *Follower) pushTriggers(ctx context.Context, l *postgres.VCSLink, tip string) bool {
	pair := [2]string{l.Progress.Commit, tip}
	if _, known := f.changes[pair]; !known {
		changed, err := f.Source.ChangedPaths(ctx, pair[0], pair[1])
		if err != nil {
			return true
		}
		f.changes[pair] = changed
	}
	return pair[0] != tip && l.Spec.Triggers(l.Kind(), f.changes[pair])
}

// followTags starts a run for the highest of a stack's new tags. Tags that are older than the link start no run.
func (f *Follower) followTags(ctx context.Context, l *postgres.VCSLink) error {
	tags, err := l.Spec.MatchTags(f.refs.Tags)
	if err != nil {
		return err
	}
	fresh, err := UnseenTags(l, tags)
	next, first := l.Progress, l.Progress.Commit == ""
	switch {
	case err != nil:
		return err
	case len(fresh) > 0:
		next.Tags = tags
		return f.storeCommit(ctx, l, next, "refs/tags/"+fresh[len(fresh)-1], !first)
	case first:
		return f.followBranch(ctx, l)
	case len(tags) < len(next.Tags): // a deleted tag counts as new when it is pushed again
		next.Tags = tags
		return f.Store.SaveLinkProgress(ctx, l, next)
	}
	return nil
}

// UnseenTags returns the tags, out of the given list, that a link has not handled yet.
func UnseenTags(l *postgres.VCSLink, tags []string) ([]string, error) {
	if len(tags) > tagsMax {
		return nil, problem.New(api.TooLarge, "%d tags match; the limit is %d", len(tags), tagsMax).WithHint("delete old tags")
	}
	seen := map[string]bool{}
	for _, tag := range l.Progress.Tags {
		seen[tag] = true
	}
	return slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return seen[tag] }), nil
}

// followVersions publishes a module's new tags, the highest first. A version never changes.
func (f *Follower) followVersions(ctx context.Context, l *postgres.VCSLink) error {
	tags := slices.DeleteFunc(slices.Clone(f.refs.Tags), func(tag string) bool { return l.Spec.Version(tag) == "" })
	if len(tags)+len(l.Progress.Tags) == 0 {
		return problem.New(api.NotFound, "%s has no version tag", f.Repository.Name).WithHint("push a tag such as %sv1.0.0", l.Spec.TagPrefix)
	}
	fresh, err := UnseenTags(l, tags)
	if err != nil || len(fresh) == 0 {
		return err
	}
	if len(fresh) > versionsPerPass {
		fresh, f.Next = fresh[len(fresh)-versionsPerPass:], f.Now
	}
	for _, tag := range slices.Backward(fresh) {
		if err := f.publishVersion(ctx, l, tag); err != nil {
			return err
		}
	}
	return nil
}

func (f *Follower) publishVersion(ctx context.Context, l *postgres.VCSLink, tag string) error {
	version, next := l.Spec.Version(tag), l.Progress
	next.Tags = append(slices.Clone(next.Tags), tag)
	existing, err := f.Store.ModuleVersionNames(ctx, l.Target)
	if err != nil {
		return err
	}
	if slices.Contains(existing, strings.ToLower(version)) {
		return f.Store.SaveLinkProgress(ctx, l, next)
	}
	commit, archive, err := f.archiveRef(ctx, l.Spec, "refs/tags/"+tag)
	if err == nil {
		published := next
		published.Stored = commit
		err = f.Control.PublishLinkedVersion(ctx, l, published, version, archive)
	}
	if err == nil || control.Retryable(err) {
		return err
	}
	// Skip a tag that cannot be published. An old tag may lack the link's directory, and must not block the other tags.
	next.Skip(fmt.Sprintf("tag %s was not published: %.1000s", tag, control.Describe(err)))
	return f.Store.SaveLinkProgress(ctx, l, next)
}

// storeCommit makes a ref's commit the stack's configuration or the policy set's next version.
func (f *Follower) storeCommit(ctx context.Context, l *postgres.VCSLink, next vcslink.Progress, ref string, pushed bool) error {
	if next.Unenforceable != "" { // the link's progress stays as it is, so the commit is taken up once that is corrected
		return problem.New(api.Refused, "commit %.8s is not used, because %s", f.refs.Commits[ref], next.Unenforceable)
	}
	commit, archive, err := f.archiveRef(ctx, l.Spec, ref)
	if err != nil {
		return err
	}
	next.Commit, next.Stored, next.Pending = commit, commit, nil
	next.Skip("")
	if l.Kind() == vcslink.Stack && !control.HasDirectory(archive, l.Spec.Directory) {
		remedy := problem.Notice{Summary: fmt.Sprintf("commit %.8s has no directory %q; ", commit, l.Spec.Directory), Action: problem.LinkRepo.Action("--directory")}
		next.Skipped, next.SkipRemedy = remedy.Summary+"push it, or correct it with: "+remedy.Action.Command(), remedy
	}
	switch {
	case l.Kind() == vcslink.PolicySet:
		return f.Control.PublishLinkedVersion(ctx, l, next, "", archive)
	case pushed && l.TakesRuns:
		next.Pending = &vcslink.PendingRun{Ref: shortRef(ref)}
	case pushed:
		next.Skip(fmt.Sprintf("commit %.8s started no run, because queue-all-runs is false; start the first one with: assize run start %s", commit, l.Name))
	}
	return f.Control.StoreLinkedConfiguration(ctx, l, next, archive)
}

// readRequirements stores whether a new tip of the default branch has requirements for a linked stack's directory. It
// does not wait for a push that triggers the link, because a user can start a run of the stored commit at any time.
func (f *Follower) readRequirements(ctx context.Context, l *postgres.VCSLink) (err error) {
	ref, next := "refs/heads/"+f.defaultBranch, l.Progress
	if l.Kind() != vcslink.Stack || f.refs.Commits[ref] == next.Trusted {
		return nil
	}
	if next.Trusted, err = f.fetchRef(ctx, ref); err != nil {
		return err
	}
	next.Unenforceable, err = f.Source.LinkObstacle(ctx, next.Trusted, l.Spec.Directory)
	if err != nil && control.Retryable(err) {
		return err
	} else if err != nil { // settings that cannot be read may have requirements; the next pass tries again
		next.Unenforceable, next.Trusted = fmt.Sprintf("%.1000s", control.Describe(err)), ""
	}
	return f.Store.SaveLinkProgress(ctx, l, next)
}

// startPendingRun starts the run for a link's pending push. While runs are paused, the push stays pending and is tried
// again. Any other refusal is final, so that nothing is applied long after its push.
func (f *Follower) startPendingRun(ctx context.Context, l *postgres.VCSLink) error {
	next := l.Progress
	if next.Pending == nil {
		return nil
	}
	x, err := f.Control.CreateRun(ctx, postgres.Server(), l.Target, control.NewRun{Key: "push/" + next.Pending.Configuration,
		Request: run.Request{Source: run.FromPush, Configuration: next.Pending.Configuration, Commit: next.Stored, Repository: f.Repository.ID,
			Message: fmt.Sprintf("Push to %s of %s", next.Pending.Ref, f.Repository.Name), AfterRestore: next.Restored, PlanOnly: f.Repository.PlanOnly}})
	switch {
	case err == nil:
		f.noteLinkedRun(next.Stored, l, linkedRun{ID: x.ID, URL: f.Control.RunURL(x)})
	case control.Retryable(err) || errors.Is(err, postgres.ErrRunsPaused) || errors.Is(err, postgres.ErrLinkChanged):
		return err
	default:
		f.noteLinkedRun(next.Stored, l, linkedRun{Error: control.Describe(err)})
		next.Skip(fmt.Sprintf("commit %.8s started no run: %.1000s; then run: assize run start %s", next.Stored, control.Describe(err), l.Name))
	}
	next.Pending = nil
	return f.Store.SaveLinkProgress(ctx, l, next)
}

func shortRef(ref string) string {
	return strings.TrimPrefix(strings.TrimPrefix(ref, "refs/heads/"), "refs/tags/")
}

// fetchRef returns the commit of a branch or tag, which the mirror then has.
func (f *Follower) fetchRef(ctx context.Context, ref string) (string, error) {
	if commit := f.fetched[ref]; commit != "" {
		return commit, nil
	}
	commit, err := f.Source.FetchRef(ctx, ref)
	f.fetched[ref] = commit
	return commit, err
}

func (f *Follower) archiveRef(ctx context.Context, l vcslink.Link, ref string) (commit string, archive []byte, err error) {
	if commit, err = f.fetchRef(ctx, ref); err != nil {
		return "", nil, err
	}
	last := f.archived[l.SkipSubmodules]
	if commit != last.commit {
		last = commitArchive{commit: commit}
		last.data, last.failure = f.Source.Archive(ctx, commit, l.SkipSubmodules)
		f.archived[l.SkipSubmodules] = last
	}
	return commit, last.data, last.failure
}
