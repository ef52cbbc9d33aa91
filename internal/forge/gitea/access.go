package gitea

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"slices"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// MemberAccess asks for the collaborators and teams themselves. A user's permission is read for everyone in a public
// repository, and also for a team that may read only its issues.
func (c client) MemberAccess(ctx context.Context, id int64, login string) (forge.Access, error) {
	collaborator := c.repositoryPath("/collaborators/%s", url.PathEscape(login))
	var found struct {
		Permission string
		User       struct{ ID int64 }
	}
	if err := c.callAPI(ctx, "GET", collaborator+"/permission", nil, &found); err != nil || found.User.ID != id {
		return forge.NoAccess, forgehttp.IgnoreNotFound(err)
	}
	if found.Permission == "owner" || found.Permission == "admin" {
		return forge.WriteAccess, nil
	}

	access := forge.NoAccess
	switch err := c.callAPI(ctx, "GET", collaborator, nil, nil); {
	case err == nil && canWrite(found.Permission):
		return forge.WriteAccess, nil
	case err == nil:
		access = forge.ReadAccess
	case !errors.Is(err, forge.ErrNotFound):
		return forge.NoAccess, err
	}
	byTeam, err := c.teamAccess(ctx, login)
	if access = max(access, byTeam); access != forge.NoAccess {
		return access, nil // a team that Assize cannot see could only add to it
	}
	return forge.NoAccess, err
}

// teamAccess returns the access to the code that a user's teams give. An error means that it may be higher.
func (c client) teamAccess(ctx context.Context, login string) (forge.Access, error) {
	if err := c.callAPI(ctx, "GET", "/orgs/"+c.ownerName(), nil, nil); err != nil { // a user's repository has no teams
		return forge.NoAccess, forgehttp.IgnoreNotFound(err)
	}
	var teams []team
	if err := c.callAPI(ctx, "GET", c.repositoryPath("/teams"), nil, &teams); err != nil {
		return forge.NoAccess, err
	}
	writers := slices.DeleteFunc(slices.Clone(teams), func(t team) bool { return !canWrite(t.Units["repo.code"]) })
	writes, errWriters := c.inAny(ctx, writers, login)
	if writes {
		return forge.WriteAccess, nil
	}
	readers := slices.DeleteFunc(teams, func(t team) bool { return t.Units["repo.code"] != "read" })
	reads, errReaders := c.inAny(ctx, readers, login)
	if reads {
		return forge.ReadAccess, nil
	}
	return forge.NoAccess, cmp.Or(errWriters, errReaders)
}
