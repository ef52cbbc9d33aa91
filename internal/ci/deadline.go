package ci

import (
	"strconv"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The variables that give a job's time limit and start, for CI services that do not report them.
const (
	MinutesVariable = "ASSIZE_JOB_MINUTES"
	StartedVariable = "ASSIZE_JOB_STARTED"
)

const (
	reserveMax = 30 * time.Minute
	minutesMax = 60 * 24 * 30
)

// A TimeLimit is the period after which a CI service kills a job. Its zero value is no limit.
type TimeLimit struct {
	started time.Time
	length  time.Duration
}

// ReadTimeLimit returns the limit of a job. now stands in for an unknown start.
func ReadTimeLimit(getenv func(string) string, now time.Time) (TimeLimit, error) {
	limit := TimeLimit{started: now}
	if text := getenv(MinutesVariable); text != "" {
		minutes, err := strconv.Atoi(text)
		if err != nil || minutes < 0 || minutes > minutesMax {
			return TimeLimit{}, problem.New(api.Invalid, "invalid %s %.50q: must be a number from 1 to %d, or 0 for no limit", MinutesVariable, text, minutesMax)
		}
		limit.length = time.Duration(minutes) * time.Minute
	} else if seconds, err := strconv.Atoi(getenv("CI_JOB_TIMEOUT")); err == nil && getenv("GITLAB_CI") != "" {
		limit.length = time.Duration(seconds) * time.Second
	}

	if text := getenv(StartedVariable); text != "" {
		var err error
		if limit.started, err = time.Parse(time.RFC3339, text); err != nil {
			return TimeLimit{}, problem.New(api.Invalid, "invalid %s %.50q: must be a time such as 2026-01-31T12:00:00Z", StartedVariable, text)
		}
	} else if started, err := time.Parse(time.RFC3339, getenv("CI_JOB_STARTED_AT")); err == nil {
		limit.started = started
	}
	return limit, nil
}

// CheckStart refuses to start an apply near the end of the job, because a killed tool leaves a lock
// and may lose its state.
func (l TimeLimit) CheckStart(now time.Time) error {
	left := l.started.Add(l.length).Sub(now)
	if l.length <= 0 || left >= min(l.length/4, reserveMax) {
		return nil
	}
	return problem.New(api.Refused, "it was not started, because the job has only %d of its %d minutes left", int(max(left, 0).Minutes()), int(l.length.Minutes())).
		WithRefusal("job_ending")
}
