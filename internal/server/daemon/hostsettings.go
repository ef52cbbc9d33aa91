package daemon

import (
	"cmp"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/egress"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/sandbox"
)

// HostSettings limit runs' use of host resources and their access to the host.
type HostSettings struct {
	Disk        int // MiB
	DiskReserve int // MiB; 0 follows the disk's size
	CPUs        int
	Mounts      string // paths, with commas
	Env         string // names, with commas
}

const (
	exposedMax     = 100       // paths, and variables
	exposedSizeMax = 128 << 10 // bytes of all variables
)

func defaultHostSettings() HostSettings {
	return HostSettings{Disk: sandbox.DefaultDisk >> 20, CPUs: sandbox.DefaultCPUs}
}

func (s *HostSettings) flagTable() []Setting {
	return []Setting{
		{Flag: "run-disk", Value: numberValue{&s.Disk}, Meaning: "disk limit of a sandbox, in MiB"},
		{Flag: "run-cpus", Value: numberValue{&s.CPUs}, Meaning: "processors that a local sandbox can use at once"},
		{Flag: "disk-reserve", Value: reserveValue{&s.DiskReserve}, Meaning: "disk space that runs must leave free, in MiB; auto is a tenth of the disk, up to 1024"},
		{Flag: "run-mount", Value: newListValue(&s.Mounts, "PATH,..."), Meaning: "host directories and files that every plan and apply can read"},
		{Flag: "run-env", Value: newListValue(&s.Env, "NAME,..."), Meaning: "environment variables of this process that every plan and apply gets"},
	}
}

// reserveValue is a number or "auto", which is 0.
type reserveValue struct{ to *int }

func (v reserveValue) Type() string { return "NUMBER" }

func (v reserveValue) String() string {
	if *v.to == 0 {
		return "auto"
	}
	return strconv.Itoa(*v.to)
}

func (v reserveValue) Set(text string) error {
	if text == "auto" {
		*v.to = 0
		return nil
	}
	err := numberValue(v).Set(text)
	if err == nil && *v.to == 0 { // a user would take 0 to mean "no reserve", but it stands for "auto"
		return strconv.ErrRange
	}
	return err
}

func (s *HostSettings) reserveBytes() int64 { return int64(s.DiskReserve) << 20 }

// mountPaths splits only at commas, because a path can contain spaces.
func (s *HostSettings) mountPaths() (paths []string) {
	for path := range strings.SplitSeq(s.Mounts, ",") {
		if path = strings.TrimSpace(path); path != "" {
			paths = append(paths, path)
		}
	}
	return paths
}

func invalidSetting(format string, args ...any) error {
	return problem.New(api.Invalid, "invalid "+format, args...).WithHint("see docs/operations/sandbox.md")
}

func (s *ExecutorSettings) checkHost() error {
	h, defaults := s.Host, defaultHostSettings()
	confined := s.Executor == executorLocal && !s.Unconfined
	allow, _ := egress.Parse(s.AllowNetwork) // the caller reports the error
	switch {
	case h.Disk < 256 || h.Disk > 1<<24:
		return invalidSetting("--run-disk %d: must be 256 MiB to 16 TiB", h.Disk)
	case h.DiskReserve != 0 && (h.DiskReserve < 16 || h.DiskReserve > 1<<24):
		return invalidSetting("--disk-reserve %d: must be auto, or 16 MiB to 16 TiB", h.DiskReserve)
	case h.CPUs < 1 || h.CPUs > 1024:
		return invalidSetting("--run-cpus %d: must be 1 to 1024", h.CPUs)
	case h.Disk != defaults.Disk && !confined && s.Executor != executorKubernetes:
		return invalidSetting("--run-disk: applies only to local sandboxes and Kubernetes")
	case !confined && (h.CPUs != defaults.CPUs || h.Mounts != ""):
		return invalidSetting("--run-cpus or --run-mount: they apply only to local sandboxes; for Kubernetes, use the pod template")
	case len(h.mountPaths()) > exposedMax:
		return invalidSetting("--run-mount: must have at most %d paths", exposedMax)
	case len(allow.Proxied) > 0 && !egress.HasProxy():
		return invalidSetting("--allow-network: a rule with * needs HTTPS_PROXY or HTTP_PROXY")
	}
	_, err := h.exposedVariables()
	return err
}

var (
	variableName = lazy.Regexp(`^[A-Za-z_]\w{0,127}$`)
	// ownVariable matches the secrets of a server or an agent, and the variables that a runner sets.
	ownVariable = lazy.Regexp(`^(ASSIZE_\w*|DATABASE_URL|HOME|TMPDIR|SSL_CERT_(FILE|DIR)|LD_(PRELOAD|AUDIT)|TERRAFORM_CONFIG|TF[CE]_(RUN_ID|\w*_PROVIDER_AUTH\w*)|` +
		`TF_(CLI_CONFIG_FILE|DATA_DIR|FORCE_LOCAL_BACKEND|REATTACH_PROVIDERS|WORKSPACE|PLUGIN_CACHE_\w+|CLOUD_\w+))$`)
	proxyVariable = lazy.Regexp(`^(?i:(https?|no|all)_proxy)$`)
)

// exposedVariables returns the NAME=VALUE entries that --run-env selects.
func (s *HostSettings) exposedVariables() (entries []string, err error) {
	names, size := splitList(s.Env), 0
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		value, set := os.LookupEnv(name)
		switch {
		case !variableName().MatchString(name): // it may hold a secret, so it is not quoted
			return nil, invalidSetting("--run-env: must list only names; set the values in the environment")
		case ownVariable().MatchString(name):
			return nil, invalidSetting("--run-env: %s is reserved", name)
		case proxyVariable().MatchString(name):
			return nil, invalidSetting("--run-env: %s is reserved; local sandboxes already use this process's proxy, and pods that of their template", name)
		case !set:
			return nil, invalidSetting("--run-env: %s is not set in this process's environment", name)
		}
		entries = append(entries, name+"="+value)
		size += len(name) + len(value) + 2
	}
	if len(entries) > exposedMax || size > exposedSizeMax {
		return nil, invalidSetting("--run-env: must select at most %d variables and %d KiB", exposedMax, exposedSizeMax>>10)
	}
	return entries, nil
}

// A Host holds the run settings of a server or agent on this machine, read from the environment.
type Host struct {
	Data       string
	Sandbox    sandbox.Options // without the server's address
	ToolMirror string
}

// ReadHost checks the environment as assize agent would if it has an agent token, and otherwise
// as assize server would. It cannot see their flags.
func ReadHost() (Host, error) {
	server, agent := Defaults(os.Getenv), AgentDefaults(os.Getenv)
	table, runs, data, command := server.Table(), &server.Runs.ExecutorSettings, &server.Data, "server"
	if os.Getenv(AgentTokenVariable) != "" {
		table, runs, data, command = agent.Table(), &agent.ExecutorSettings, &agent.Data, "agent"
	}
	if err := ReadVariables(table, os.Getenv, func(string) bool { return false }); err != nil {
		return Host{Data: *data}, err
	}
	errCheck := runs.validate(command)
	box, err := runs.sandboxOptions(*data, []string{server.Artifacts, server.ArtifactKeyFile, server.CertificateKey, server.Forge.TokenFile, server.Forge.KeyFile})
	return Host{Data: *data, Sandbox: box, ToolMirror: runs.ToolMirror}, cmp.Or(errCheck, err)
}
