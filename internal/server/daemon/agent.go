package daemon

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/filelock"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// AgentTokenVariable is the environment variable with an agent's token.
const AgentTokenVariable = "ASSIZE_AGENT_TOKEN"

// privateNetworks omits fc00::/7 and 100.64.0.0/10, which contain cloud metadata services.
const privateNetworks = "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16"

// AgentSettings configure assize agent (docs/operations/agents.md).
type AgentSettings struct {
	ExecutorSettings
	Server    string // URL
	Token     string
	CA        string // file
	Name      string
	Data      string
	LogFormat string
	LogLevel  slog.Level
}

// AgentDefaults returns the default settings for a user with this environment.
func AgentDefaults(environment func(string) string) AgentSettings {
	s := AgentSettings{ExecutorSettings: defaultExecutorSettings(), Data: defaultData(environment, os.Geteuid()) + "-agent", LogFormat: "text"}
	s.AllowNetwork = privateNetworks
	return s
}

// Table returns all settings.
func (s *AgentSettings) Table() []Setting {
	all := []Setting{
		{Flag: "server", Variable: "ASSIZE_SERVER_URL", Value: textValue{&s.Server, "URL"}, Meaning: "public URL of the server"},
		{Variable: AgentTokenVariable, Value: textValue{&s.Token, "TOKEN"}, secret: true, Meaning: "token of the agent pool"},
		{Variable: "ASSIZE_CA", Value: textValue{&s.CA, "FILE"}, Meaning: "file with the server's certificate authority"},
		{Flag: "name", Variable: "ASSIZE_AGENT_NAME", Value: textValue{&s.Name, "NAME"}, Meaning: "name of the agent (default: the host name)"},
		{Flag: "data", Value: textValue{&s.Data, "DIR"}, Meaning: "directory for sandboxes and caches"},
		{Flag: "log-format", Value: textValue{&s.LogFormat, "FORMAT"}, Meaning: "log format on standard error: text or json"},
		{Flag: "log-level", Value: levelValue{&s.LogLevel}, Meaning: "lowest level to log: debug, info, warn or error"},
	}
	meanings := map[string]string{"executor": "where runs execute: local or kubernetes", "run-capacity": "sandboxes at once on this machine, or in the whole namespace",
		"allow-network": "private HOST:PORT or CIDR destinations that local sandboxes may reach", "unconfined-runs": "execute runs without a sandbox, with the agent's user and network"}
	for _, x := range s.ExecutorSettings.flagTable() {
		x.Meaning = cmp.Or(meanings[x.Flag], x.Meaning)
		all = append(all, x)
	}
	return slices.DeleteFunc(withVariables(all), func(x Setting) bool { return strings.Contains(x.Variable, "DAYTONA") })
}

func (s *AgentSettings) validate() (err error) {
	s.chooseCapacity()
	token, errToken := identity.ParseToken(strings.TrimSpace(s.Token))
	switch {
	case s.Server == "":
		return problem.New(api.Invalid, "no server is configured").WithHint("set ASSIZE_SERVER_URL")
	case errToken != nil || token.Kind() != identity.AgentToken:
		return problem.New(api.Invalid, "%s is not set to an agent token", AgentTokenVariable).WithHint("assize agent token create POOL")
	case s.Executor != executorLocal && s.Executor != executorKubernetes:
		return problem.New(api.Invalid, "invalid --executor %q: must be local or kubernetes", s.Executor)
	case s.Executor == executorKubernetes && s.AllowNetwork != privateNetworks:
		return problem.New(api.Invalid, "--allow-network does not apply to Kubernetes Jobs").WithHint("use a NetworkPolicy")
	case s.Executor == executorKubernetes && s.Host.DiskReserve != 0:
		return problem.New(api.Invalid, "--disk-reserve does not apply to Kubernetes Jobs").WithHint("use the kubelet's eviction thresholds")
	case s.Capacity < 1 || s.Capacity > attempt.CapacityMax:
		return problem.New(api.Invalid, "invalid --run-capacity %d: must be 1 to %d", s.Capacity, attempt.CapacityMax)
	case s.LogFormat != "text" && s.LogFormat != "json":
		return problem.New(api.Invalid, "invalid --log-format %q: must be text or json", s.LogFormat)
	}
	if s.Server, err = client.Address(s.Server); err != nil || !strings.HasPrefix(s.Server, "https://") {
		return cmp.Or[error](err, problem.New(api.Invalid, "invalid server URL: agents need https://"))
	}
	host, _ := os.Hostname()
	s.Token, s.Name = token.Reveal(), cmp.Or(s.Name, host, "agent")
	s.Data, err = filepath.Abs(s.Data)
	return cmp.Or(err, s.ExecutorSettings.validate("agent"))
}

// RunAgent executes the runs of an agent pool. It stops as [executor.Executor.Run] does.
func RunAgent(ctx, claiming context.Context, s AgentSettings, log *slog.Logger) error {
	if err := s.validate(); err != nil {
		return err
	}
	server, err := client.New(client.Server{URL: s.Server, Token: s.Token, CA: s.CA, Agent: "assize-agent"})
	if err != nil {
		return err
	}
	e, err := s.newExecutor(claiming, executorProcess{queue: executor.Remote{Client: server}, log: log, data: s.Data, url: s.Server, ca: runnerCertificates(s.CA), agent: true})
	if err != nil {
		return err
	}
	if local, ok := e.Backend.(*executor.Local); ok {
		lock, err := filelock.Acquire(local.Dir)
		if err != nil {
			return problem.New(api.Conflict, "cannot lock the data directory %s: %w", s.Data, err).WithHint("give each agent its own --data, or raise --run-capacity")
		}
		defer lock.Close()
		machine, _ := os.Hostname()
		e.Worker.Host += "@" + machine // add the host name, because clones of a disk image have the same data directory
		// Check at startup that a sandbox can be created, because a broken agent would fail every run that it claims.
		if err := local.Sandboxes.Check(ctx); err != nil {
			return problem.New(api.Unavailable, "cannot create a sandbox: %w", err)
		}
	}
	defer context.AfterFunc(claiming, func() { log.Info("draining; a second signal stops the agent") })()
	e.Worker.Name, e.Grace = s.Name, time.Minute
	return e.Run(ctx, claiming)
}
