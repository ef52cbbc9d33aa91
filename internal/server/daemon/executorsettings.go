package daemon

import (
	"cmp"
	"math"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/loopback"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/providerhost"
	"github.com/assize-iac/assize/internal/tofu/toolchain"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor/daytona"
	"github.com/assize-iac/assize/internal/worker/executor/kubernetes"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// ExecutorSettings configure the sandboxes of a server or an agent.
type ExecutorSettings struct {
	Executor       string
	Capacity       int // may be automaticCapacity until the check method replaces it
	Timeout        time.Duration
	Memory         int // MiB
	Processes      int
	Host           HostSettings
	AllowNetwork   string
	Unconfined     bool
	ToolMirror     string
	ToolKeyring    string // as given to --tool-keyring, until the check method replaces it with the key itself
	ProviderMirror string
	ProviderHost   string
	ProviderCache  int // MiB
	Kubernetes     kubernetes.Options
	Daytona        daytona.Options
}

// The values of --executor.
const (
	executorLocal      = "local"
	executorKubernetes = "kubernetes"
	executorDaytona    = "daytona"
)

const (
	automaticCapacity = math.MinInt
	remoteCapacity    = 4 // the default for sandboxes in a cluster, whose size this machine's says nothing about
)

// capacityValue is a number or "auto".
type capacityValue struct{ to *int }

func (v capacityValue) Type() string { return "NUMBER" }

func (v capacityValue) String() string {
	if *v.to == automaticCapacity {
		return "auto"
	}
	return numberValue(v).String()
}

func (v capacityValue) Set(text string) error {
	if text == "auto" {
		*v.to = automaticCapacity
		return nil
	}
	return numberValue(v).Set(text)
}

// chooseCapacity replaces an automatic capacity (docs/reference/rollouts.md#parallelism).
func (s *ExecutorSettings) chooseCapacity() {
	switch {
	case s.Capacity != automaticCapacity:
	case s.Executor == executorLocal:
		s.Capacity = machine.Parallelism()
	default:
		s.Capacity = remoteCapacity
	}
}

func defaultExecutorSettings() ExecutorSettings {
	return ExecutorSettings{Executor: executorLocal, Capacity: automaticCapacity, Timeout: 2 * time.Hour, Memory: sandbox.DefaultMemory >> 20, Processes: sandbox.DefaultProcesses,
		Host: defaultHostSettings(), ProviderHost: "auto", ProviderCache: providerhost.PackageCacheSize >> 20,
		Kubernetes: kubernetes.Options{StartTimeout: kubernetes.DefaultStartTimeout}}
}

func (s *ExecutorSettings) flagTable() []Setting {
	all := []Setting{
		{Flag: "executor", Value: textValue{&s.Executor, "NAME"}, Meaning: "where runs execute: local, kubernetes or daytona"},
		{Flag: "run-capacity", Value: capacityValue{&s.Capacity}, Meaning: "sandboxes at once on this machine, or in the whole namespace or region; 0 leaves runs to other replicas"},
		{Flag: "run-timeout", Value: durationValue{&s.Timeout}, Meaning: "time limit of a plan or an apply"},
		{Flag: "run-memory", Value: numberValue{&s.Memory}, Meaning: "memory limit of a sandbox, in MiB"},
		{Flag: "run-processes", Value: numberValue{&s.Processes}, Meaning: "limit on a sandbox's processes and threads"},
		{Flag: "allow-network", Value: newListValue(&s.AllowNetwork, "LIST"), Meaning: "private HOST:PORT or CIDR destinations that runs, notifications and forges may reach", Default: "public addresses only"},
		{Flag: "unconfined-runs", Value: boolValue{&s.Unconfined}, Meaning: "execute runs without a sandbox; they can then read the server's keys and data"},
		{Flag: "tool-mirror", Value: textValue{&s.ToolMirror, "URL"}, Meaning: "mirror of OpenTofu and Terraform releases", Default: "the official releases"},
		{Flag: "tool-keyring", Value: textValue{&s.ToolKeyring, "FILE"}, Meaning: "require signatures on --tool-mirror: by this OpenPGP public key or the vendors', or with \"official\" only the vendors'", Default: "check those that exist"},
		{Flag: "provider-mirror", Value: textValue{&s.ProviderMirror, "LOCATION"}, Meaning: "provider mirror for runs: a directory or an https:// URL", Default: "the providers' registries"},
		{Flag: "provider-host", Value: textValue{&s.ProviderHost, "MODE"}, Meaning: "provider host for runs: auto or on, which a stack can override, or off for all"},
		{Flag: "provider-cache-size", Value: numberValue{&s.ProviderCache}, Meaning: "size limit of the providers that local sandboxes share, in MiB"},
	}
	return slices.Concat(all, s.Host.flagTable(), kubernetesSettings(&s.Kubernetes), s.daytonaTable())
}

// withVariables gives each flag its environment variable.
func withVariables(all []Setting) []Setting {
	for i := range all {
		all[i].Variable = cmp.Or(all[i].Variable, "ASSIZE_"+strings.ToUpper(strings.ReplaceAll(all[i].Flag, "-", "_")))
	}
	return all
}

func (s *ExecutorSettings) validate(command string) error {
	s.chooseCapacity()
	if err := s.checkDaytona(); err != nil {
		return err
	}
	invalid := func(format string, args ...any) error {
		return problem.New(api.Invalid, "invalid "+format, args...).WithHint("assize %s --help", command)
	}
	key, err := toolchain.ReadKeyring(s.ToolKeyring)
	if err != nil {
		return invalid("--tool-keyring: %w", err)
	}
	s.ToolKeyring = key
	if err := s.checkHost(); err != nil {
		return err
	}
	switch _, err := egress.Parse(s.AllowNetwork); {
	case err != nil:
		return invalid("--allow-network: %w", err)
	case !slices.Contains([]string{executorLocal, executorKubernetes, executorDaytona}, s.Executor):
		return invalid("--executor %q: must be local, kubernetes or daytona", s.Executor)
	case s.Executor != executorKubernetes && s.Kubernetes.Namespace+s.Kubernetes.Image+s.Kubernetes.PodTemplate+s.Kubernetes.Kubeconfig != "",
		s.Executor != executorKubernetes && s.Kubernetes.StartTimeout != kubernetes.DefaultStartTimeout:
		return invalid("--executor %s: the Kubernetes settings need --executor kubernetes", s.Executor)
	case s.Executor == executorKubernetes && s.Processes != sandbox.DefaultProcesses:
		return invalid("--run-processes: needs --executor local; Kubernetes has the kubelet's podPidsLimit")
	case s.Unconfined && s.Executor != executorLocal:
		return invalid("--unconfined-runs: needs --executor local")
	case s.Capacity < 0 || s.Capacity > attempt.CapacityMax:
		return invalid("--run-capacity %d: must be 0 to %d", s.Capacity, attempt.CapacityMax)
	case s.Timeout < time.Second:
		return invalid("--run-timeout %s: must be at least 1s", s.Timeout)
	case s.Memory < 128 || s.Memory > 1<<24 || s.Processes < 64:
		return invalid("--run-memory %d or --run-processes %d: a sandbox needs 128 MiB to 16 TiB and at least 64 processes", s.Memory, s.Processes)
	case !slices.Contains([]string{"auto", "on", "off"}, s.ProviderHost):
		return invalid("--provider-host %q: must be auto, on or off", s.ProviderHost)
	case s.ProviderCache < 1 || s.ProviderCache > 1<<24:
		return invalid("--provider-cache-size %d: must be 1 MiB to 16 TiB", s.ProviderCache)
	case s.Executor != executorLocal && s.ProviderCache != providerhost.PackageCacheSize>>20:
		return invalid("--provider-cache-size: needs --executor local")
	case s.ToolMirror != "" && !mirrorURL(s.ToolMirror):
		return invalid("--tool-mirror: must be an https:// URL without credentials")
	case s.ProviderMirror == "" || mirrorURL(s.ProviderMirror):
		return nil
	case s.Executor != executorLocal && strings.HasPrefix(s.ProviderMirror, "/"):
		return nil // the mirror's path is inside the sandbox, so it cannot be checked here
	}
	dir, err := filepath.Abs(s.ProviderMirror)
	if err == nil {
		s.ProviderMirror, err = filepath.EvalSymlinks(dir)
	}
	if err != nil {
		return invalid("--provider-mirror: must be an existing directory, or an https:// URL without credentials")
	}
	return nil
}

func mirrorURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && u.User == nil && loopback.Secure(u)
}
