//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"os"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/assize-iac/assize/internal/worker/executor/executortest"
)

// startAgent runs assize agent. wait requires an exit code and returns the log.
func (s *executorServer) startAgent(args ...string) (process *os.Process, wait func(code int) string) {
	ctx, cancel := context.WithCancel(s.t.Context())
	cmd := s.newCommand(ctx, *assize, append([]string{"agent", "--name", "one", "--data", "agent"}, args...)...)
	var log bytes.Buffer
	cmd.Stderr = &log
	s.check(cmd.Start())
	exited := sync.OnceValue(cmd.Wait)
	s.t.Cleanup(func() {
		if err := exited(); s.t.Failed() {
			s.t.Logf("agent: %v\n%s", err, &log)
		}
	})
	return cmd.Process, func(code int) string {
		s.t.Helper()
		defer time.AfterFunc(patience, cancel).Stop()
		if err := exited(); cmd.ProcessState.ExitCode() != code {
			s.t.Fatalf("agent: got %v, want exit code %d", err, code)
		}
		return log.String()
	}
}

func (s *executorServer) awaitAgent(status string) {
	s.t.Helper()
	s.await("an agent that is "+status, func() bool {
		return strings.Contains(s.callAsAdmin("GET", "/v1/agent-pools/"+s.target.AgentPool+"/agents", ""), `"`+status+`"`)
	})
}

// mustMatch returns the first match of a pattern, which must exist.
func (s *executorServer) mustMatch(text, pattern string) string {
	s.t.Helper()
	found := regexp.MustCompile(pattern).FindString(text)
	if found == "" {
		s.t.Fatalf("want %s in:\n%s", pattern, text)
	}
	return found
}

func TestAgent(t *testing.T) {
	t.Parallel()
	s := newExecutorServer(t)
	s.useSandboxes("agent", `"new":true`) // the claim
	s.restart("--run-capacity", "0")
	s.target.AgentPool = s.mustMatch(s.run(*assize, "agent", "pool", "create", "private", "--json"), `pool_\w+`)
	token := s.mustMatch(s.run(*assize, "agent", "token", "create", "private"), `assize_a_\w+`)
	s.setenv("ASSIZE_AGENT_TOKEN=" + token)

	// The first run uses a provider, prints its environment, and is applying at SIGTERM.
	r := s.target.Start(t, strings.Replace(executortest.Hangs, "echo", "env; echo", 1)+"\nresource \"null_resource\" \"b\" {}")
	s.mustMatch(s.run(*assize, "run", "show", r.ID), "no agent of pool private is online")
	s.run(*assize, "agent", "pool", "set", "private", "--exclude", r.StackName)
	agent, wait := s.startAgent()
	s.awaitAgent("idle")
	s.mustMatch(s.run(*assize, "run", "show", r.ID), "no longer allows this stack")
	_, waitSecond := s.startAgent()
	s.mustMatch(waitSecond(3), "give each agent its own --data")
	s.run(*assize, "agent", "pool", "set", "private", "--exclude", "")
	r.Hanging()
	if strings.Contains(s.mustMatch(r.Log("apply"), "(?s).*TFC_RUN_ID.*"), token) {
		t.Error("the run has the agent's token")
	}
	s.mustMatch(s.run(*assize, "agent", "list"), "one +private +busy +1/4")
	s.mustMatch(s.callAsAdmin("GET", "/api/v2/agent-pools/"+s.target.AgentPool+"/agents", ""), `"status":"busy"`)
	s.check(agent.Signal(syscall.SIGTERM))
	s.awaitAgent("draining")
	s.run(*assize, "run", "cancel", r.ID)
	if log := wait(0); strings.Contains(strings.ToLower(log), "warn") || strings.Contains(log, token) || len(s.target.Leftovers(t)) > 0 {
		t.Errorf("want a clean drain:\n%s", log)
	}
	r.Ends("canceled")
	s.awaitAgent("exited")
	s.mustMatch(s.run(*assize, "run", "attempts", r.ID), "apply +canceled +one")
	s.mustMatch(s.run(*assize, "stack", "set", r.StackName, "--execution-mode", "remote"), "mode +remote\n")
	s.mustMatch(s.run(*assize, "stack", "set", r.StackName, "--agent-pool", "private"), "mode +agent, "+s.target.AgentPool)
	s.run(*assize, "stack", "create", "inherits")
	s.run(*assize, "agent", "pool", "default", "private")
	s.mustMatch(s.run(*assize, "stack", "set", "inherits"), "mode +agent, "+s.target.AgentPool)
	s.run(*assize, "agent", "pool", "default", "--none")
	s.mustMatch(s.run(*assize, "stack", "set", "inherits"), "mode +local")

	agent, wait = s.startAgent()
	s.target.ShortenTimeout = func(*testing.T) {
		s.check(agent.Signal(syscall.SIGTERM))
		wait(0)
		agent, wait = s.startAgent("--run-timeout", "3s")
	}
	executortest.Contract(t, s.target)

	s.run(*assize, "agent", "token", "revoke", s.mustMatch(s.run(*assize, "agent", "token", "list", "private"), `agt_\w+`))
	r = s.target.Start(t, executortest.Succeeds)
	s.mustMatch(wait(3), "revoked agent token")
	if r.Attempts()[0].Status != "queued" {
		t.Error("an agent claimed a run with a revoked token")
	}
}
