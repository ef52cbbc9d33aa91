package daemon

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/retry"
)

const (
	firstSetupTime = 20 * time.Second // how long the server's start waits for the forge
	laterSetupTime = 10 * time.Minute
)

// A forgeSetup is the outcome of one attempt to apply [ForgeSettings].
type forgeSetup struct {
	connected []forge.Repository
	webhooks  map[string]control.WebhookReport // by the ID of a connected repository
	failures  []setupFailure
	planOnly  bool // the settings ask for plans only
}

type setupFailure struct {
	subject string // the forge or the repository
	err     error
}

// setUpForge connects the forge and the repositories of the settings. A failure does not stop the server, which may hold
// states that are needed while the forge is down. The server reports the failure, and tries again until working ends.
func (s *Server) setUpForge(ctx, working context.Context, request v1.SaveForge) {
	s.forgeSetup = s.applyForgeSettings(ctx, request, firstSetupTime)
	failures := s.forgeSetup.failures
	s.working.Go(func() {
		logged := map[string]string{} // the last logged error, by forge or repository
		for len(failures) > 0 {
			for _, f := range failures {
				if logged[f.subject] != f.err.Error() {
					logged[f.subject] = f.err.Error()
					s.log.Warn("cannot connect "+f.subject, "error", f.err, "hint", problem.Hint(f.err))
				}
			}
			if !retry.Sleep(working, s.settings.Runs.Poll) {
				return
			}
			if failures = s.applyForgeSettings(working, request, laterSetupTime).failures; working.Err() != nil {
				return
			}
		}
		if len(logged) > 0 {
			s.log.Info("connected the forge and the repositories of the settings")
		}
	})
}

// applyForgeSettings connects the forge and the repositories that the server's settings name. It acts as the built-in
// administrator, whose token the operator has too.
func (s *Server) applyForgeSettings(ctx context.Context, request v1.SaveForge, limit time.Duration) (setup forgeSetup) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	connect := v1.ConnectRepository{Organisation: request.Organisation}
	if s.settings.Forge.PlanOnly {
		connect.PlanOnly = new(true)
		setup.planOnly = true
	}
	if request.Kind != "" {
		var err error
		connect.Forge, err = s.control.EnsureForge(ctx, s.administrator, request)
		if err != nil && problem.Code(err) == api.Conflict { // another replica may have added it at the same time
			connect.Forge, err = s.control.EnsureForge(ctx, s.administrator, request)
		}
		if err != nil {
			return forgeSetup{failures: []setupFailure{{request.URL, err}}}
		}
	}

	for _, connect.Name = range splitList(s.settings.Forge.Repositories) {
		r, err := s.control.EnsureRepository(ctx, s.administrator, connect)
		if err != nil {
			setup.failures = append(setup.failures, setupFailure{connect.Name, err})
		} else {
			setup.connected = append(setup.connected, r)
		}
	}
	// After an error, the welcome message merely omits the status of the webhooks.
	setup.webhooks, _ = s.control.WebhookReports(ctx, setup.connected)
	return setup
}

// describe tells the operator what is connected, and what to do next.
func (setup forgeSetup) describe(w io.Writer, poll time.Duration) {
	say := func(format string, args ...any) {
		fmt.Fprintln(w, manual.WithCommands(page.Visible(fmt.Sprintf(format, args...))))
	}
	for _, f := range setup.failures {
		say("Cannot connect %s: %s", f.subject, problem.Line(f.err))
	}
	if len(setup.failures) > 0 {
		say("The server tries again every %s. Restart it after changing a setting or a file of credentials.", poll)
	}

	for _, r := range setup.connected {
		switch {
		case r.Inaccessible:
			say("The forge no longer gives access to %s. Restore the access, then run: assize forge sync", r.URL)
		case r.PlanOnly:
			say("Connected to %s for plans only. To get a plan, open a pull request. To turn applies on, run: assize repo connect %s --apply", r.URL, r.Name)
		case setup.planOnly:
			say("Connected to %s WITH applies, despite --plan-only, because they were turned on earlier.", r.URL)
		default:
			say("Connected to %s. To get a plan, open a pull request.", r.URL)
		}
	}
	for _, r := range setup.connected {
		if n := setup.webhooks[r.ID].Problem; n != nil {
			say("Until webhooks arrive, the server polls every %s. So far, %s.", poll, problem.Join(n.Message, n.Hint))
			break // print only one problem, since the repositories usually share its cause
		}
	}

}
