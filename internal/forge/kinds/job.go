package kinds

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/azure"
	"github.com/assize-iac/assize/internal/forge/bitbucket"
	"github.com/assize-iac/assize/internal/forge/gitea"
	"github.com/assize-iac/assize/internal/forge/github"
	"github.com/assize-iac/assize/internal/forge/gitlab"
	"github.com/assize-iac/assize/internal/support/problem"
)

var jobClients = map[string]func(forge.JobAccess, http.RoundTripper) (forge.JobClient, error){
	forge.Azure:     azure.NewJobClient,
	forge.Bitbucket: bitbucket.NewJobClient,
	forge.Gitea:     gitea.NewJobClient,
	forge.GitHub:    github.NewJobClient,
	forge.GitLab:    gitlab.NewJobClient,
}

// JobNames lists the kinds of forge that a CI job can use.
func JobNames() string { return strings.Join(slices.Sorted(maps.Keys(jobClients)), ", ") }

// NewJobClient returns the client of a CI job, without contacting the forge.
func NewJobClient(kind string, a forge.JobAccess) (forge.JobClient, error) {
	newClient, known := jobClients[kind]
	if !known {
		return nil, problem.New(api.Invalid, "invalid forge kind %.40q: must be one of %s", kind, JobNames())
	}
	return newClient(a, http.DefaultTransport)
}
