package daemon

import (
	"runtime"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/executor/daytona"
)

func (s *ExecutorSettings) daytonaTable() []Setting {
	o := &s.Daytona
	return []Setting{
		{Variable: daytona.KeyVariable, Value: textValue{&o.Key, "KEY"}, secret: true, Meaning: "API key for --executor daytona", Default: "none"},
		{Flag: "daytona-region", Value: textValue{&o.Region, "ID"}, Meaning: "region of Daytona sandboxes, such as us", Default: "none"},
		{Flag: "daytona-snapshot", Value: textValue{&o.Snapshot, "NAME"}, Meaning: "image and size of Daytona sandboxes", Default: daytona.DefaultSnapshot},
		{Flag: "daytona-url", Value: textValue{&o.URL, "URL"}, Meaning: "address of Daytona's API", Default: daytona.DefaultURL},
	}
}

func (s *ExecutorSettings) checkDaytona() error {
	if s.Executor != executorDaytona {
		if s.Daytona.Region+s.Daytona.Snapshot+s.Daytona.URL != "" {
			return problem.New(api.Invalid, "the --daytona-* settings need --executor daytona")
		}
		return nil
	}
	if defaults := defaultExecutorSettings(); s.Memory != defaults.Memory || s.Processes != defaults.Processes {
		return problem.New(api.Invalid, "--run-memory and --run-processes do not apply to Daytona").WithHint("select a size with --daytona-snapshot")
	}
	if _, err := daytona.New(s.Daytona); err != nil {
		return err
	}
	return daytona.CheckPlatform(runtime.GOOS, runtime.GOARCH)
}
