// Package daytona executes attempts in Daytona sandboxes (docs/operations/daytona.md).
package daytona

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// The environment variable with the API key, and the defaults of the Daytona executor's settings.
const (
	KeyVariable     = "ASSIZE_DAYTONA_API_KEY"
	DefaultURL      = "https://app.daytona.io/api"
	DefaultSnapshot = "daytona-medium"
)

// Options configure a [Backend].
type Options struct {
	URL      string // "" for DefaultURL
	Key      string
	Region   string
	Snapshot string // "" for DefaultSnapshot
}

// A Backend is an [executor.Backend] for one region.
type Backend struct {
	options Options
	http    *http.Client
}

var (
	identifier = lazy.Regexp(`^\w[\w.-]{0,99}$`)
	word       = lazy.Regexp(`^[!-~]{1,1000}$`)
)

// New validates the options without contacting Daytona.
func New(o Options) (*Backend, error) {
	o.URL, o.Snapshot, o.Key = strings.TrimRight(cmp.Or(o.URL, DefaultURL), "/"), cmp.Or(o.Snapshot, DefaultSnapshot), strings.TrimSpace(o.Key)
	var invalid string
	switch {
	case !secureURL(o.URL):
		invalid = "--daytona-url: must be an https:// URL without credentials or a query"
	case !word().MatchString(o.Key):
		invalid = KeyVariable + ": must be set to a Daytona API key"
	case !identifier().MatchString(o.Region):
		invalid = "--daytona-region: must be set to a region's ID, such as us or eu"
	case !word().MatchString(o.Snapshot):
		invalid = "--daytona-snapshot: must be at most 1,000 characters, without spaces"
	default:
		return &Backend{o, &http.Client{Timeout: operationTimeout,
			CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}, nil
	}
	return nil, problem.New(api.Invalid, "invalid %s", invalid).WithHint("see docs/operations/daytona.md")
}

// CheckPlatform refuses a program that sandboxes could not execute as their runner.
func CheckPlatform(system, architecture string) error {
	if system != "linux" || architecture != "amd64" {
		return problem.New(api.Invalid, "the Daytona executor needs a linux/amd64 server, not %s/%s: sandboxes run the server's executable", system, architecture).
			WithHint("run the server on linux/amd64, or choose another --executor")
	}
	return nil
}

// HostPrefix precedes the region in the name of a host.
const HostPrefix = "daytona/"

// Host implements [executor.Backend].
func (b *Backend) Host(context.Context) (string, error) { return HostPrefix + b.options.Region, nil }

// Create implements [executor.Backend].
func (b *Backend) Create(ctx context.Context, s executor.Sandbox, boot attempt.Bootstrap, record func(id string) error) error {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	if s.ID == "" {
		box, err := b.provisionSandbox(ctx, s)
		if err != nil {
			return err
		}
		s.ID = box.ID
		if err := record(s.ID); err != nil {
			return err
		}
		if box.Target != b.options.Region {
			// Delete the sandbox now, through a backend for its actual region. A later Delete would refuse to touch a
			// sandbox in another region.
			other := *b
			other.options.Region = box.Target
			return errors.Join(problem.New(api.Refused, "Daytona created the sandbox in region %.100q instead of %q", box.Target, b.options.Region).
				WithHint("set --daytona-region to a region's ID, not its name"), other.Delete(ctx, s))
		}
	}
	box, err := b.awaitStart(ctx, s)
	if err != nil {
		return err
	}
	return b.startRunner(ctx, s, box, boot)
}

// Wait implements [executor.Backend]. It stops the sandbox, which ends any process that
// outlived the runner and keeps the files.
func (b *Backend) Wait(ctx context.Context, s executor.Sandbox) (exit executor.Exit, err error) {
	err = pollUntil(ctx, func() (bool, error) {
		box, err := b.inspectSandbox(ctx, s)
		if err != nil {
			return false, err
		}
		if box.State == destroyed || box.isHalted() {
			exit.Reason = cmp.Or(exit.Reason, box.describeState())
			return true, nil
		}
		if box.State != started {
			return false, nil
		}
		if exit.Reason == "" {
			if exit.Reason, err = b.exitReason(ctx, s, box); err != nil || exit.Reason == "" {
				return false, err
			}
		}
		return false, b.stopSandbox(ctx, box)
	})
	return exit, err
}

// exitReason returns the reason why the sandbox's runner has ended, or "" while the runner is running.
func (b *Backend) exitReason(ctx context.Context, s executor.Sandbox, box sandbox) (string, error) {
	if time.Now().After(killTime(s)) {
		return "the sandbox exceeded its time limit; split the stack or ask the operator to raise the limit", nil
	}
	switch runner, _, err := b.readSession(ctx, s, box); {
	case err != nil:
		return "", err
	case runner == nil:
		return "the Daytona sandbox has no runner; its start was interrupted, or Daytona restarted it", nil
	case runner.ExitCode == nil:
		return "", nil
	case *runner.ExitCode == 128+9:
		return "the runner was killed; if it ran out of memory, ask the operator for a larger --daytona-snapshot", nil
	default:
		return fmt.Sprintf("the runner exited with code %d and sent no result; check that Daytona can reach the server", *runner.ExitCode), nil
	}
}

func killTime(s executor.Sandbox) time.Time { return s.Deadline.Add(attempt.KillDelay) }

// Delete implements [executor.Backend].
func (b *Backend) Delete(ctx context.Context, s executor.Sandbox) error {
	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	return pollUntil(ctx, func() (bool, error) {
		box, err := b.inspectSandbox(ctx, s)
		if err != nil || box.State == destroyed {
			return true, err
		}
		s.ID = box.ID
		switch {
		case box.DesiredState == destroyed:
			return false, nil
		case box.State == started:
			return false, b.stopSandbox(ctx, box)
		}
		return false, b.requestTransition(ctx, "DELETE", box.ID)
	})
}
