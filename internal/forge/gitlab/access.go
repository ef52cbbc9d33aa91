package gitlab

import (
	"context"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// MemberAccess starts at the role Reporter, because lower ones may be unable to read a private project's code.
func (c client) MemberAccess(ctx context.Context, id int64, _ string) (forge.Access, error) {
	m, res, err := c.api.ProjectMembers.GetInheritedProjectMember(c.project, id, gl.WithContext(ctx))
	switch {
	case err != nil:
		return forge.NoAccess, forgehttp.IgnoreNotFound(c.convertError(res, err))
	case m.State != "active" || m.AccessLevel < gl.ReporterPermissions:
		return forge.NoAccess, nil
	case m.AccessLevel < gl.DeveloperPermissions:
		return forge.ReadAccess, nil
	}
	return forge.WriteAccess, nil
}
