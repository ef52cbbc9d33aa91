package main

import (
	"context"
	"crypto/md5"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync/atomic"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// The plan of every simulated run creates one resource, so its apply must write state.
const simulatedPlan = `{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"terraform_data.a","mode":"managed",` +
	`"type":"terraform_data","name":"a","change":{"actions":["create"],"before":null,"after":{"input":%q}}}]}`

// A simulatedBackend makes the requests of a runner and its tool, without processes.
type simulatedBackend struct {
	*scaleTest
	connection *client
	name       string
}

func (b simulatedBackend) Host(context.Context) (string, error) { return b.name, nil }

func (b simulatedBackend) Create(_ context.Context, s executor.Sandbox, boot attempt.Bootstrap, _ func(string) error) error {
	done := make(chan struct{})
	if _, exists := b.sandboxes.LoadOrStore(s.Attempt, done); exists {
		b.fail(fmt.Errorf("attempt %s was started twice", s.Attempt))
	}
	go func() {
		defer close(done)
		if err := b.executeAttempt(boot.Token); err != nil {
			b.fail(fmt.Errorf("%s of %s: %w", s.Phase, s.Run, err))
		}
	}()
	return nil
}

func (b simulatedBackend) Wait(_ context.Context, s executor.Sandbox) (executor.Exit, error) {
	if done, ok := b.sandboxes.Load(s.Attempt); ok {
		<-done.(chan struct{})
	}
	return executor.Exit{}, nil
}

func (b simulatedBackend) Delete(ctx context.Context, s executor.Sandbox) error {
	_, err := b.Wait(ctx, s)
	return err
}

// clientWithToken returns a client with a token, on the agent's connection.
func (b simulatedBackend) clientWithToken(token string) *client {
	return &client{server: &server{url: b.connection.server.url, token: token}, http: b.connection.http}
}

func (b simulatedBackend) executeAttempt(bootstrap string) error {
	session, tool := mint.RunToken(), mint.RunToken()
	body, _ := json.Marshal(attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Digest: session.Digest(), ToolDigest: tool.Digest()})
	m, err := parseJSON[attempt.Manifest](b.clientWithToken(bootstrap).post("/runner/session", string(body)))
	go func(err error) {
		for err == nil { // until the attempt ends
			_, err = b.clientWithToken(session.Reveal()).post("/runner/heartbeat", "{}")
		}
	}(err)
	send := func(token identity.Token, method, path, body string) {
		if err == nil {
			_, err = b.clientWithToken(token.Reveal()).callAPI(method, path, func() io.Reader { return strings.NewReader(body) }, int64(len(body)))
		}
	}
	for name := range m.Files {
		send(session, "GET", "/runner/files/"+string(name), "")
	}
	content := strings.Repeat(m.Run+"\n", 110) // 4 KB
	switch m.Phase {
	case "plan":
		send(session, "POST", "/runner/tool", fmt.Sprintf(`{"name":"tofu","version":"1.12.0","digest":"sha256:%064d"}`, 0))
		send(session, "PUT", "/runner/log/0", content)
		send(session, "PUT", "/runner/files/dependencies", "the same in every run")
		send(session, "PUT", "/runner/files/plan", content)
	case "policy":
		send(session, "PUT", "/runner/files/plan-json", fmt.Sprintf(simulatedPlan, m.Run))
	case "apply":
		send(session, "POST", "/runner/grant", "{}")
		send(session, "PUT", "/runner/log/0", content)
		counter, _ := b.serials.LoadOrStore(m.StackID, new(atomic.Int64))
		serial := counter.(*atomic.Int64).Add(1)
		state := fmt.Appendf(nil, `{"version":4,"serial":%d,"lineage":%q,"outputs":{},"resources":[]}`, serial, lineage)
		send(tool, "POST", "/api/v2/workspaces/"+m.StackID+"/state-versions", fmt.Sprintf(
			`{"data":{"type":"state-versions","attributes":{"serial":%d,"md5":"%x","lineage":%q,"state":%q}}}`, serial, md5.Sum(state), lineage, base64.StdEncoding.EncodeToString(state)))
		defer b.applies.Add(1)
	}
	send(session, "POST", "/runner/result", `{"outcome":"succeeded","changes":true}`)
	return err
}
