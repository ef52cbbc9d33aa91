package github

import (
	"context"
	"net/url"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// MemberAccess implements [forge.Client].
func (c *Client) MemberAccess(ctx context.Context, id int64, login string) (forge.Access, error) {
	level, _, err := c.rest.Repositories.GetPermissionLevel(ctx, c.owner, c.name, url.PathEscape(login))
	if err != nil || level.GetUser().GetID() != id {
		return forge.NoAccess, forgehttp.IgnoreNotFound(describeError(err))
	}
	switch level.GetPermission() {
	case "write", "admin":
		return forge.WriteAccess, nil
	case "read":
		// A public repository answers read for everybody. Its collaborators include the members of its teams.
		isMember, _, err := c.rest.Repositories.IsCollaborator(ctx, c.owner, c.name, url.PathEscape(login))
		if isMember {
			return forge.ReadAccess, nil
		}
		return forge.NoAccess, describeError(err)
	}
	return forge.NoAccess, nil
}
