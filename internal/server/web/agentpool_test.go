//go:build integration

package web

import (
	"net/http"
	"testing"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

func (f *fixture) seedAgentPool() (pool, token string) {
	pool = f.owner.submitForm(acme+"/agent-pools", "name", markup, "all", "on").expectHas(http.StatusOK, "No agent is online").findSubmatch(`(pool_\w+)`)
	secret := f.owner.post(acme+"/agent-pools/"+pool+"/tokens", "description", markup).findSubmatch(`<pre>(.*?)</pre>`)
	queue, err := f.AgentQueue(f.t.Context(), secret)
	f.must(err)
	f.must(queue.Poll(f.t.Context(), attempt.Poll{NoWait: true, Digest: "d",
		Worker: attempt.Worker{Protocol: attempt.Protocol, Name: markup, Version: "1", Process: "p", Host: "h", Placement: "linux_amd64", Capacity: 3, Timeout: 1}}))
	return pool, f.owner.get(acme+"/agent-pools/"+pool).expectHas(http.StatusOK, "Idle", "0 of 3").expectAbsent(secret, markup).findSubmatch(`(agt_\w+)`)
}

func TestAgentPools(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	id, token := f.seedAgentPool()
	pool, choice := acme+"/agent-pools/"+id, []string{"mode", "agent:" + id, "version", "latest"}
	f.owner.post(pool+"/scope", "stacks", "network, typo").expectHas(http.StatusUnprocessableEntity, "not found", "network, typo")
	f.owner.editForm(pool, pool+"/scope", "all", "on", "excluded", "network").expectHas(http.StatusOK, `name="excluded" value="network"`)
	f.owner.post(network+"/settings", choice...).expectHas(http.StatusUnprocessableEntity, "does not allow stack network")
	f.owner.get(network + "/settings").expectAbsent(id)
	f.owner.editForm(pool, pool+"/scope", "all", "", "excluded", "", "stacks", "network")
	f.owner.editForm(network+"/settings", network+"/settings", choice...).expectHas(http.StatusOK, id+`" selected`)
	f.owner.post(pool+"/delete").expectHas(http.StatusConflict, "in use by the stack network")
	f.owner.editForm(network+"/settings", network+"/settings", "mode", "remote")
	f.owner.submitForm(pool + "/tokens/" + token + "/revoke").expectAbsent(token)
	f.owner.submitForm(pool+"/delete").expectHas(http.StatusOK, "No agent pools")
}
