//go:build integration

package daytona_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	fake "github.com/assize-iac/assize/internal/worker/executor/daytona/daytonatest"
)

func TestLostRequestsAndResponses(t *testing.T) {
	for _, operation := range strings.Fields("createSandbox getSandbox listSandboxes executeCommand uploadFile getSession createSession sessionExecuteCommand stopSandbox deleteSandbox") {
		t.Run(operation, func(t *testing.T) {
			f := newFixture(t, "us")
			f.Inject(operation, fake.Respond(502, "<html>"), fake.LoseResponse)
			f.runLifecycle()
		})
	}
}

func TestUnexpectedCommands(t *testing.T) {
	for name, change := range map[string]func([]*fake.Command) []*fake.Command{
		"duplicate": func(all []*fake.Command) []*fake.Command { return append(all, all...) },
		"different": func([]*fake.Command) []*fake.Command { return []*fake.Command{{Text: "true"}} },
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, "us")
			f.must(f.createViaBackend())
			f.Each(func(b *fake.Sandbox) { b.Sessions["assize-att-1"] = change(b.Sessions["assize-att-1"]) })
			_, err := f.backend.Wait(t.Context(), f.sandbox)
			f.expectError(err, api.Unavailable, "unexpected commands")
			f.expectError(f.createViaBackend(), api.Unavailable, "unexpected commands")
			f.expectSuccesses("sessionExecuteCommand", 1)
			f.expectSuccesses("stopSandbox", 0)
		})
	}
}
