package pullrequest

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/server/commits"
	"github.com/assize-iac/assize/internal/server/linkfollow"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/vcslink"
)

// readLinks returns the repository's links. A pass reads them once.
func (p *pass) readLinks(ctx context.Context) (_ []postgres.VCSLink, err error) {
	if !p.linksRead {
		p.links, err = p.Store.RepositoryLinks(ctx, p.state.Repository.ID)
		p.linksRead = err == nil
	}
	return p.links, err
}

// linkedStacks returns the repository's VCS links whose target is a stack. Call [pass.readLinks] first.
func (p *pass) linkedStacks() []postgres.VCSLink {
	return slices.DeleteFunc(slices.Clone(p.links), func(l postgres.VCSLink) bool { return l.Kind() != vcslink.Stack })
}

func (p *pass) readClaims(ctx context.Context) (commits.Claims, error) {
	c := commits.Claims{Host: p.engine.Host}
	_, err := p.readLinks(ctx)
	for _, l := range p.linkedStacks() {
		if l.Rival == "" {
			c.Directories = append(c.Directories, l.Spec.Directory)
			c.Names = append(c.Names, strings.ToLower(l.Name))
		}
	}
	return c, err
}

// reconcileLinks handles pushes for the repository's VCS links: it starts runs of linked stacks, and publishes versions
// of linked modules and policy sets (docs/reference/vcs.md).
func (p *pass) reconcileLinks(ctx context.Context) (err error) {
	s := &p.linked.Record
	f := linkfollow.Follower{Record: s, Store: p.Store, Control: p.Control, Repository: p.state.Repository, Source: p.source, Now: p.state.Now}
	if p.state.Hinted || (!s.Next.IsZero() && !f.Now.Before(s.Next)) {
		if err = p.settleClaims(ctx); err == nil {
			err = f.FollowLinks(ctx, p.links, p.state.Poll)
		}
	}
	if !s.Next.IsZero() {
		p.state.ScheduleAfter(s.Next.Sub(p.state.Now))
	}

	unpublished := f.PublishPushes(ctx, func(commit string, c forge.Check) error {
		if err := p.publisher.setCheck(ctx, commit, c); p.publisher.worthRetrying(err) {
			return err
		}
		return nil
	})
	return errors.Join(err, unpublished, p.saveSubject(ctx))
}

// settleClaims excludes the directories of VCS-linked stacks from the repository's own stacks, and has the open pull
// requests planned accordingly.
func (p *pass) settleClaims(ctx context.Context) error {
	if _, err := p.readLinks(ctx); err != nil {
		return err
	}
	var stacks, directories []string
	for _, l := range p.linkedStacks() {
		if l.Rival == "" {
			stacks = append(stacks, l.Target)
			directories = append(directories, l.Spec.Directory)
		}
	}
	if len(stacks) > 0 {
		if err := p.Store.ReleaseToLinks(ctx, p.state.Repository, stacks, directories); err != nil {
			return err
		}
	}
	if p.linksDigest() == p.linked.Digest {
		return nil
	}
	open, err := p.Store.KnownPullRequests(ctx, p.state.Repository.ID)
	if err != nil {
		return err
	}
	for _, pr := range open {
		if err := p.Store.QueueReconcile(ctx, p.state.Repository.ID, forge.Hint{PullRequest: pr.Number}); err != nil {
			return err
		}
	}
	p.linked.Digest = p.linksDigest()
	return nil
}
