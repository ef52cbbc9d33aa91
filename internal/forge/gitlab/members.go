package gitlab

import (
	"context"
	"strings"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// MayBeBot is always true, because a service account can have any name.
func (client) MayBeBot(string) bool { return true }

// findUser returns the ID of an active user, or 0.
func (c client) findUser(ctx context.Context, login string) (int64, error) {
	if login == "" {
		return 0, nil
	}
	users, res, err := c.api.Users.ListUsers(&gl.ListUsersOptions{Username: &login}, gl.WithContext(ctx))
	if len(users) != 1 || !strings.EqualFold(users[0].Username, login) || users[0].State != "active" {
		return 0, c.convertError(res, err)
	}
	c.userIDs.set(login, users[0].ID)
	return users[0].ID, nil
}

func (c client) CanPush(ctx context.Context, login string) (bool, error) {
	if id, isKnown := c.userIDs.get(login); isKnown {
		m, res, err := c.api.ProjectMembers.GetInheritedProjectMember(c.project, id, gl.WithContext(ctx))
		if err := forgehttp.IgnoreNotFound(c.convertError(res, err)); err != nil {
			return false, err
		}
		if err == nil && strings.EqualFold(m.Username, login) && m.State == "active" {
			return m.AccessLevel >= gl.DeveloperPermissions, nil
		}
	}

	id, err := c.findUser(ctx, login)
	if id == 0 {
		return false, err
	}
	m, res, err := c.api.ProjectMembers.GetInheritedProjectMember(c.project, id, gl.WithContext(ctx))
	return err == nil && m.AccessLevel >= gl.DeveloperPermissions, forgehttp.IgnoreNotFound(c.convertError(res, err))
}

var roles = map[string]gl.AccessLevelValue{"@@developer": gl.DeveloperPermissions, "@@maintainer": gl.MaintainerPermissions, "@@owner": gl.OwnerPermissions}

// InTeam counts only direct members, since a subgroup inherits everyone above it. A team is a group's full path,
// or a subgroup of the project's top-level group. As in CODEOWNERS, it can also be @user, @group or @@role.
func (c client) InTeam(ctx context.Context, team, login string) (bool, error) {
	id, err := c.findUser(ctx, login)
	if id == 0 || strings.EqualFold(team, "@"+login) {
		return id != 0, err
	}
	if level, ok := roles[strings.TrimSuffix(strings.ToLower(team), "s")]; ok {
		m, res, err := c.api.ProjectMembers.GetProjectMember(c.project, id, gl.WithContext(ctx))
		return err == nil && m.AccessLevel == level, forgehttp.IgnoreNotFound(c.convertError(res, err))
	}

	group, absolute := strings.CutPrefix(team, "@")
	if top, _, _ := strings.Cut(c.repository.Name, "/"); !absolute && !strings.Contains(team, "/") {
		group = top + "/" + team
	}
	if strings.Trim(group, "0123456789") == "" { // GitLab would read an all-digit name as a group's ID
		return false, nil
	}
	_, res, err := c.api.GroupMembers.GetGroupMember(group, id, gl.WithContext(ctx))
	return err == nil, forgehttp.IgnoreNotFound(c.convertError(res, err))
}
