package pullrequest

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/linkfollow"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

const compareTimeout = 20 * time.Second

// ChangedRepositories compares the stored Git refs of all repositories, or of those with the given name, with the refs
// on their forges. Nothing is reconciled while the server is paused after a restore, so the stored refs are still those
// of the backup.
func (e *Engine) ChangedRepositories(ctx context.Context, name string) ([]v1.RestoredRepository, error) {
	followed, err := e.Store.FollowedRepositories(ctx, name)
	if err != nil {
		return nil, err
	}
	if name != "" && len(followed) == 0 {
		return nil, problem.New(api.NotFound, "repository %.200q is not connected", name).WithHint("run: assize repo list")
	}

	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()

	all := make([]v1.RestoredRepository, len(followed))
	slots := make(chan struct{}, workers)
	var readers sync.WaitGroup
	for i, f := range followed {
		slots <- struct{}{}
		readers.Go(func() {
			defer func() { <-slots }()
			refs, err := e.newPass(postgres.Subject{}).readChangedRefs(ctx, f)
			all[i] = v1.RestoredRepository{Organisation: f.Organisation, Name: f.Name, Refs: refs}
			if err != nil {
				all[i].Error = control.Describe(err)
			}
		})
	}
	readers.Wait()

	return slices.DeleteFunc(all, func(r v1.RestoredRepository) bool { return len(r.Refs) == 0 && r.Error == "" }), nil
}

// readChangedRefs returns the differences between a repository's stored refs and the forge's. It may return some of
// them together with an error.
func (p *pass) readChangedRefs(ctx context.Context, f postgres.FollowedRepository) (_ []v1.ChangedRef, err error) {
	if err := p.Store.DecodeRecord(f.Record, &p.state.Record); err != nil {
		return nil, err
	}
	if err := p.openRepository(ctx, f.ID); err != nil {
		return nil, err
	}
	links, err := p.readLinks(ctx)
	if err != nil {
		return nil, err
	}

	var c refChanges
	c.defaultBranch, c.now, err = p.source.ListRefs(ctx)
	if err != nil {
		return nil, err
	}

	c.addRef("refs/heads/"+c.defaultBranch, p.state.Tip)
	for branch, tip := range p.state.BranchTips {
		c.addRef("refs/heads/"+branch, tip)
	}
	for _, l := range links {
		if err := c.addLink(l); err != nil {
			return c.sorted(), err
		}
	}

	known, errKnown := p.Store.KnownPullRequests(ctx, f.ID)
	open, err := p.client.OpenPullRequests(ctx)
	if err = cmp.Or(errKnown, err); err == nil {
		c.addPullRequests(p.client, known, open)
	}
	return c.sorted(), err
}

// refChanges collects the differences between stored refs and a forge's.
type refChanges struct {
	defaultBranch string
	now           git.Refs
	found         []v1.ChangedRef
}

func (c *refChanges) sorted() []v1.ChangedRef {
	slices.SortStableFunc(c.found, func(a, b v1.ChangedRef) int { return cmp.Compare(a.Ref, b.Ref) })
	return c.found
}

// addRef records a ref that no longer points to the commit before. before is "" if the ref did not exist.
func (c *refChanges) addRef(ref, before string, links ...string) {
	change := v1.ChangedRef{Ref: ref, Change: "moved", Before: before, After: c.now.Commits[ref], Links: links}
	switch {
	case change.After == before:
		return
	case change.After == "":
		change.Change = "deleted"
	case before == "":
		change.Change = "new"
	}

	if i := slices.IndexFunc(c.found, func(r v1.ChangedRef) bool { return r.Ref == ref && r.Before == before }); i >= 0 {
		c.found[i].Links = append(c.found[i].Links, links...)
	} else {
		c.found = append(c.found, change)
	}
}

// addLink notes a link's branch or its new tags. A link never acts on a tag that it has seen.
func (c *refChanges) addLink(l postgres.VCSLink) (err error) {
	var tags []string
	switch {
	case l.Obstacle() != "":
	case l.Kind() == vcslink.Module:
		tags = slices.DeleteFunc(slices.Clone(c.now.Tags), func(tag string) bool { return l.Spec.Version(tag) == "" })
	case l.Spec.TagsRegex != "":
		if tags, err = l.Spec.MatchTags(c.now.Tags); err != nil {
			return err
		}
	default:
		c.addRef("refs/heads/"+cmp.Or(l.Spec.Branch, c.defaultBranch), l.Progress.Commit, l.Name)
	}

	fresh, err := linkfollow.UnseenTags(&l, tags)
	for _, tag := range fresh {
		c.addRef("refs/tags/"+tag, "", l.Name)
	}
	return err
}

// addPullRequests records the pull requests that were opened, pushed to or closed. It also records pull requests that
// were only updated, because a comment may have applied them.
func (c *refChanges) addPullRequests(client forge.Client, known, open []forge.PullRequest) {
	add := func(number int, change, before, after string) {
		c.found = append(c.found, v1.ChangedRef{Ref: client.HeadRef(forge.PullRequest{Number: number}), Change: change, Before: before, After: after})
	}
	closed := map[int]forge.PullRequest{}
	for _, pr := range known {
		closed[pr.Number] = pr
	}

	for _, pr := range open {
		switch was, existed := closed[pr.Number]; {
		case !existed:
			add(pr.Number, "new", "", pr.Head)
		case was.Head != pr.Head:
			add(pr.Number, "moved", was.Head, pr.Head)
		case !was.Updated.Equal(pr.Updated):
			add(pr.Number, "updated", was.Head, pr.Head)
		}
		delete(closed, pr.Number)
	}
	for number, was := range closed {
		add(number, "closed", was.Head, "")
	}
}
