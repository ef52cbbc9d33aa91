//go:build integration

package web

import (
	"net/http"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/forge/github"
	"github.com/assize-iac/assize/internal/forge/githubtest"
	"github.com/assize-iac/assize/internal/server/control"
)

func TestConnectRepository(t *testing.T) {
	t.Parallel()
	f, fake := newFixture(t), githubtest.Start(t)
	f.ConfigureRuns(withForge(github.Kind()))
	fake.Repository("acme/infra")
	f.must(f.SaveForge(t.Context(), f.owner.who, fake.Forge("acme")))
	f.owner.submitForm(acme+"/repositories", "name", "acme/infra", "project", f.org.Project).expectHas(200, "Waiting for the first scan")
	f.owner.get(acme+"/repositories").expectHas(200, "acme/infra", "Connected")
}

// withForge makes every forge one of a kind.
func withForge(kind forge.Kind) control.RunOptions {
	return control.RunOptions{Forges: &control.Forges{
		Find:      func(string) (forge.Kind, error) { return kind, nil },
		Transport: func(forge.Connection) http.RoundTripper { return http.DefaultTransport },
	}}
}
