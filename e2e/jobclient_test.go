//go:build e2e

package e2e

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/jobtest"
	"github.com/assize-iac/assize/internal/forge/kinds"
	"github.com/assize-iac/assize/tools/localgitea"
)

// A giteaContract is a [jobtest.Repository].
type giteaContract struct{ *giteaServer }

func (g giteaContract) Propose() (int, string) {
	g.Commit("main", map[string]string{"a": "1"})
	head := g.Commit("topic", map[string]string{"a": "2"})
	return g.Open("author", "topic"), head
}

func (g giteaContract) Land(number int) string {
	g.check(g.Merge(number, "author"))
	g.git("fetch", g.remoteURL("author"), "main")
	return g.git("rev-parse", "FETCH_HEAD")
}

func TestJobClientOnGitea(t *testing.T) {
	t.Parallel()
	d := &deployment{t: t, dir: t.TempDir()}
	server, err := localgitea.Start(installedPath(t, "../.bin/e2e/gitea"), d.freeAddress(), nil, localgitea.ReliableChecks)
	d.check(err)
	t.Cleanup(func() { server.Stop() })
	g := &giteaServer{deployment: d, server: server, url: server.URL, password: server.Password}
	g.populateFixtures()

	newClient := func() forge.JobClient {
		c, err := kinds.NewJobClient(forge.Gitea, forge.JobAccess{API: g.url + "/api/v1", Repository: repositoryName, Token: g.botToken})
		d.check(err)
		return c
	}
	jobtest.CheckClient(t, newClient, giteaContract{g}, 0) // Gitea's list of comments has no pages
}
