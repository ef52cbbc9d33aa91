package daemon

import (
	"slices"
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// RunSettings configure remote runs (docs/guides/runs.md).
type RunSettings struct {
	Engines []policy.Engine // set by the program, not the operator

	ExecutorSettings
	DefaultMode   string
	DriftInterval time.Duration
	Retention     time.Duration
	History       postgres.Retention

	Poll             time.Duration
	RolloutRetention time.Duration
	ReviewLinks      time.Duration
	Guests           bool
	Actions          ActionsSettings
}

func defaultRunSettings() RunSettings {
	return RunSettings{DefaultMode: run.ModeLocal, ExecutorSettings: defaultExecutorSettings(),
		DriftInterval: 24 * time.Hour, Retention: 90 * 24 * time.Hour,
		Actions: ActionsSettings{StartTimeout: 24 * time.Hour}, Poll: time.Minute, RolloutRetention: 90 * 24 * time.Hour}
}

func (s *RunSettings) flagTable() []Setting {
	all := []Setting{
		{Flag: "default-execution-mode", Value: textValue{&s.DefaultMode, "MODE"}, Meaning: "execution mode of new stacks that no mandatory policy covers: local or remote"},
		{Flag: "run-retention", Value: durationValue{&s.Retention}, Meaning: "time to keep the plan and logs of a finished run; 0 keeps them"},
		{Flag: "run-record-retention", Value: durationValue{&s.History.Runs}, Meaning: "time to keep the record and policy results of an earlier run; 0 keeps them"},
		{Flag: "upload-retention", Value: durationValue{&s.History.Uploads}, Meaning: "time to keep an earlier configuration upload; 0 keeps them"},
		{Flag: "state-retention", Value: durationValue{&s.History.States}, Meaning: "time to keep a state version after it is replaced; 0 keeps them"},
		{Flag: "drift-interval", Value: durationValue{&s.DriftInterval}, Meaning: "time between drift runs of stacks that enable them"},
		{Flag: "poll-interval", Value: durationValue{&s.Poll}, Meaning: "time between checks of connected repositories for lost webhooks"},
		{Flag: "rollout-retention", Value: durationValue{&s.RolloutRetention}, Meaning: "time to keep a finished rollout and its plan text; 0 keeps them"},
		{Flag: "review-links", Value: durationValue{&s.ReviewLinks}, Meaning: "time for which a shortened comment's link shows the whole diff without a sign-in; 0 adds no link"},
		{Flag: "guests", Value: boolValue{&s.Guests}, Meaning: "let the members of a repository sign in with the forge and read its plans, without an invitation"},
	}
	return withVariables(slices.Concat(s.ExecutorSettings.flagTable(), all, s.Actions.flagTable()))
}

func (s *RunSettings) validate() error {
	if err := s.Actions.validate(); err != nil {
		return err
	}
	invalid := func(format string, args ...any) error {
		return problem.New(api.Invalid, "invalid "+format, args...).WithHint("assize server --help")
	}
	switch {
	case s.DefaultMode != run.ModeLocal && s.DefaultMode != run.ModeRemote:
		return invalid("--default-execution-mode %q: must be local or remote", s.DefaultMode)
	case s.DriftInterval < time.Second || s.Retention != 0 && s.Retention < time.Second:
		return invalid("--drift-interval or --run-retention: must be at least 1s")
	case slices.ContainsFunc([]time.Duration{s.History.Runs, s.History.Uploads, s.History.States}, func(d time.Duration) bool { return d != 0 && d < time.Second }):
		return invalid("--run-record-retention, --upload-retention or --state-retention: must be 0, or at least 1s")
	case s.Poll < time.Second || s.Poll > 24*time.Hour || s.RolloutRetention != 0 && s.RolloutRetention < time.Second:
		return invalid("--poll-interval or --rollout-retention: must be at least 1s, and the interval at most 24h")
	case s.ReviewLinks != 0 && (s.ReviewLinks < time.Minute || s.ReviewLinks > 30*24*time.Hour):
		return invalid("--review-links %s: must be 0, or 1m to 720h", s.ReviewLinks)
	}
	return s.ExecutorSettings.validate("server")
}

type numberValue struct{ to *int }

func (v numberValue) String() string { return strconv.Itoa(*v.to) }
func (v numberValue) Type() string   { return "NUMBER" }
func (v numberValue) Set(text string) (err error) {
	*v.to, err = strconv.Atoi(text)
	return err
}
