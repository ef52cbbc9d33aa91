package gitlab

import (
	"context"
	"path"
	"slices"

	gl "gitlab.com/gitlab-org/api/client-go/v3"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
)

// RequiredJobs implements [forge.SetUpReader]. GitLab can require only the whole pipeline, for all branches.
func (c jobClient) RequiredJobs(ctx context.Context, _ string) (names []string, all bool, _ error) {
	p, err := c.readProject(ctx)
	if err != nil {
		return nil, false, err
	}
	return nil, p.OnlyAllowMergeIfPipelineSucceeds, nil
}

// Secrets implements [forge.SetUpReader]. A project's variable hides those of its groups that have the same name.
func (c jobClient) Secrets(ctx context.Context) (all []forge.Secret, _ error) {
	add := func(name string, protected bool) {
		if !slices.ContainsFunc(all, func(s forge.Secret) bool { return s.Name == name }) {
			all = append(all, forge.Secret{Name: name, Protected: protected})
		}
	}
	own, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.ProjectVariable, *gl.Response, error) {
		return c.api.ProjectVariables.ListVariables(c.project, &gl.ListProjectVariablesOptions{ListOptions: page}, gl.WithContext(ctx))
	})
	if err != nil {
		return nil, err
	}
	for _, v := range own {
		add(v.Key, v.Protected)
	}

	for group := path.Dir(c.repository.Name); group != "." && group != "/"; group = path.Dir(group) {
		inherited, err := listAll(c.host, func(page gl.ListOptions) ([]*gl.GroupVariable, *gl.Response, error) {
			return c.api.GroupVariables.ListVariables(group, &gl.ListGroupVariablesOptions{ListOptions: page}, gl.WithContext(ctx))
		})
		// Only a group's owners can list its variables, and a user's namespace is no group.
		if err := forgehttp.IgnoreRefusal(forgehttp.IgnoreNotFound(err)); err != nil {
			return nil, err
		}
		for _, v := range inherited {
			add(v.Key, v.Protected)
		}
	}
	return all, nil
}

// SubjectPrefix implements [forge.SetUpReader].
func (c jobClient) SubjectPrefix(ctx context.Context) (string, error) {
	p, err := c.readProject(ctx)
	if err != nil {
		return "", err
	}
	return "project_path:" + p.PathWithNamespace, nil
}
