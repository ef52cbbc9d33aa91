package httpapi

import (
	"cmp"
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/vcslink"
)

func (s *server) linkEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List the stacks, policy sets and modules that follow a repository", identity.StackRead, s.listLinks),
		newEndpoint("Link a stack, or with the owner role a policy set or module, to a repository", identity.StackAdmin, s.saveLink),
		newEndpoint("Unlink a stack, or with the owner role a policy set or module, from its repository", identity.StackAdmin, s.deleteLink),
	}
}

func linkDocument(l postgres.VCSLink) v1.Link {
	spec := l.Spec
	return v1.Link{Kind: string(l.Kind()), Target: l.Target, Name: l.Name, Repository: spec.Repository, Branch: spec.Branch, Directory: spec.Directory,
		TriggerPatterns: spec.Patterns, TriggerPrefixes: spec.Prefixes, AlwaysTrigger: spec.Always, TagsRegex: spec.TagsRegex, TagPrefix: spec.TagPrefix,
		SkipSubmodules: spec.SkipSubmodules, Active: l.Obstacle() == "", Commit: l.Progress.Stored, Problem: l.Problem(),
		Pending: l.Problem() == "" && l.Progress.Commit == "" && len(l.Progress.Tags) == 0}
}

func (s *server) listLinks(ctx context.Context, who identity.Principal, in v1.ListLinks) (out v1.Page[v1.Link], _ error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return out, err
	}
	all, err := s.control.VCSLinks(ctx, who, in.Organisation)
	key := func(l postgres.VCSLink) string { return string(l.Kind()) + " " + l.Name + " " + l.Target }
	return buildPage(c, itemsAfter(c, all, key), key, linkDocument), err
}

func (s *server) saveLink(ctx context.Context, who identity.Principal, in v1.SaveLink) (v1.Link, error) {
	patterns, prefixes := *cmp.Or(in.TriggerPatterns, new([]string)), *cmp.Or(in.TriggerPrefixes, new([]string))
	if len(patterns) > 0 && len(prefixes) > 0 {
		return v1.Link{}, problem.New(api.Invalid, "trigger patterns and trigger prefixes exclude each other").WithHint("write a prefix as the pattern PREFIX/**")
	}
	saved, err := s.control.EditVCSLink(ctx, who, in.Organisation, vcslink.Kind(in.Kind), in.Name, func(l *vcslink.Link) {
		l.Repository = in.Repository
		if len(patterns)+len(prefixes) > 0 {
			l.Patterns, l.Prefixes, l.Always = nil, nil, false
		}
		assignIfSet(&l.Branch, in.Branch)
		assignIfSet(&l.Directory, in.Directory)
		assignIfSet(&l.Patterns, in.TriggerPatterns)
		assignIfSet(&l.Prefixes, in.TriggerPrefixes)
		assignIfSet(&l.Always, in.AlwaysTrigger)
		assignIfSet(&l.TagsRegex, in.TagsRegex)
		assignIfSet(&l.TagPrefix, in.TagPrefix)
		assignIfSet(&l.SkipSubmodules, in.SkipSubmodules)
		l.Directory = vcslink.CleanPath(l.Directory)
	})
	return linkDocument(saved), err
}

func (s *server) deleteLink(ctx context.Context, who identity.Principal, in v1.DeleteLink) (nothing, error) {
	_, err := s.control.EditVCSLink(ctx, who, in.Organisation, vcslink.Kind(in.Kind), in.Name, nil)
	return nothing{}, err
}
