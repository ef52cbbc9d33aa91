package daemon

import (
	"net/url"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/egress"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/sandbox"
)

// RunSettings configure remote runs (docs/runs.md).
type RunSettings struct {
	Engines []policy.Engine // set by the program, not the operator

	DefaultMode    string
	Capacity       int
	Timeout        time.Duration
	Memory         int // MiB
	Processes      int
	AllowNetwork   string
	Unconfined     bool
	ToolMirror     string
	ProviderMirror string
	DriftInterval  time.Duration
	Retention      time.Duration

	Poll             time.Duration
	RolloutRetention time.Duration
	Actions          ActionsSettings
}

func defaultRunSettings() RunSettings {
	return RunSettings{DefaultMode: run.ModeLocal, Capacity: 4, Timeout: 2 * time.Hour, Memory: sandbox.DefaultMemory >> 20,
		Processes: sandbox.DefaultProcesses, DriftInterval: 24 * time.Hour, Retention: 90 * 24 * time.Hour,
		Actions: ActionsSettings{StartTimeout: 24 * time.Hour}, Poll: time.Minute, RolloutRetention: 90 * 24 * time.Hour}
}

func (s *RunSettings) table() []Setting {
	all := []Setting{
		{Flag: "default-execution-mode", Value: textValue{&s.DefaultMode, "MODE"}, Meaning: "execution mode of new stacks: local or remote"},
		{Flag: "run-capacity", Value: numberValue{&s.Capacity}, Meaning: "sandboxes that this replica runs at once; 0 leaves runs to other replicas"},
		{Flag: "run-timeout", Value: durationValue{&s.Timeout}, Meaning: "time limit of a plan or an apply"},
		{Flag: "run-memory", Value: numberValue{&s.Memory}, Meaning: "memory limit of a sandbox, in MiB"},
		{Flag: "run-processes", Value: numberValue{&s.Processes}, Meaning: "limit on a sandbox's processes and threads"},
		{Flag: "run-retention", Value: durationValue{&s.Retention}, Meaning: "time to keep the plan and logs of a finished run; 0 keeps them"},
		{Flag: "allow-network", Value: textValue{&s.AllowNetwork, "LIST"}, Meaning: "private HOST:PORT or CIDR destinations that runs, notifications and forges may reach", Default: "public addresses only"},
		{Flag: "unconfined-runs", Value: boolValue{&s.Unconfined}, Meaning: "execute runs without a sandbox; they can then read the server's keys and data"},
		{Flag: "tool-mirror", Value: textValue{&s.ToolMirror, "URL"}, Meaning: "mirror of OpenTofu and Terraform releases", Default: "the official releases"},
		{Flag: "provider-mirror", Value: textValue{&s.ProviderMirror, "LOCATION"}, Meaning: "provider mirror for runs: a directory or an https:// URL", Default: "the providers' registries"},
		{Flag: "drift-interval", Value: durationValue{&s.DriftInterval}, Meaning: "time between drift runs of stacks that enable them"},
		{Flag: "poll-interval", Value: durationValue{&s.Poll}, Meaning: "time between checks of connected repositories for lost webhooks"},
		{Flag: "rollout-retention", Value: durationValue{&s.RolloutRetention}, Meaning: "time to keep a finished rollout and its plan text; 0 keeps them"},
	}
	all = append(all, s.Actions.table()...)
	for i := range all {
		all[i].Variable = "ASSIZE_" + strings.ToUpper(strings.ReplaceAll(all[i].Flag, "-", "_"))
	}
	return all
}

func (s *RunSettings) check() error {
	if err := s.Actions.check(); err != nil {
		return err
	}
	invalid := func(format string, args ...any) error {
		return problem.New(api.Invalid, "invalid "+format, args...).WithHint("assize server --help")
	}
	switch _, err := egress.Parse(s.AllowNetwork); {
	case err != nil:
		return invalid("--allow-network: %w", err)
	case s.DefaultMode != run.ModeLocal && s.DefaultMode != run.ModeRemote:
		return invalid("--default-execution-mode %q: must be local or remote", s.DefaultMode)
	case s.Capacity < 0 || s.Capacity > 1000:
		return invalid("--run-capacity %d: must be 0 to 1000", s.Capacity)
	case s.Memory < 128 || s.Memory > 1<<24 || s.Processes < 64:
		return invalid("--run-memory %d or --run-processes %d: a sandbox needs 128 MiB to 16 TiB and at least 64 processes", s.Memory, s.Processes)
	case s.Timeout < time.Second || s.DriftInterval < time.Second || s.Retention != 0 && s.Retention < time.Second:
		return invalid("--run-timeout, --drift-interval or --run-retention: must be at least 1s")
	case s.Poll < time.Second || s.Poll > 24*time.Hour || s.RolloutRetention != 0 && s.RolloutRetention < time.Second:
		return invalid("--poll-interval or --rollout-retention: must be at least 1s, and the interval at most 24h")
	case s.ToolMirror != "" && !mirrorURL(s.ToolMirror):
		return invalid("--tool-mirror: must be an https:// URL without credentials")
	case s.ProviderMirror == "" || mirrorURL(s.ProviderMirror):
		return nil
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
	return err == nil && u.User == nil && u.Host != "" && (u.Scheme == "https" || u.Scheme == "http" && localName(u.Host))
}

type numberValue struct{ to *int }

func (v numberValue) String() string { return strconv.Itoa(*v.to) }
func (v numberValue) Type() string   { return "NUMBER" }
func (v numberValue) Set(text string) (err error) {
	*v.to, err = strconv.Atoi(text)
	return err
}
