package cli

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/cli/credentials"
	"github.com/assize-iac/assize/internal/cli/doctor"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run/wait"
	"github.com/assize-iac/assize/internal/server/daemon"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/manual"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

func newDoctorCmd(g *globals) *cobra.Command {
	r, strict := &command.Connection{Version: g.Version}, false
	var apiURL string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Check the installation and suggest fixes",
		Long: `Check OpenTofu or Terraform, Git, sandbox support, disk space, certificate
authorities, the proxy, Postgres and its role's rights, the data directory's
owner, and the server's connection, pauses, webhooks and local stacks that
escape a policy. Connections time out after 20 seconds. Exit with 1 if a check
fails.

Problems that mainly affect servers and agents are warnings. On those machines,
use --strict with the service's user and environment.

In a checkout with a pipeline from assize init --ci, and with $` + ci.TokenVariable + `,
also check the forge's approvals, required checks, secrets and OIDC subjects.`,
		Example: `  assize doctor
  assize doctor --strict --json`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			results := append(runChecks(cmd.Context(), r), checkPipeline(cmd.Context(), apiURL)...)
			var failed []string
			for _, c := range results {
				if c.Status == doctor.Failed || strict && c.Status == doctor.Warning {
					failed = slices.Compact(append(failed, c.Name))
				}
			}
			if !r.JSON {
				printChecks(g, results)
			} else if err := page.JSON(g.Out, map[string]any{"ok": failed == nil, "version": g.Version, "checks": results}); err != nil {
				return err
			}
			if failed != nil {
				return problem.New(api.Unavailable, "failed checks: %s", strings.Join(failed, ", "))
			}
			return nil
		},
	}
	r.AddServerFlag(cmd)
	cmd.Flags().BoolVar(&r.JSON, "json", false, "print JSON")
	cmd.Flags().StringVar(&apiURL, "api-url", "", "`URL` of the forge's API, if it is not the usual one for the host of origin")
	cmd.Flags().BoolVar(&strict, "strict", false, "treat warnings as failures")
	return cmd
}

func runChecks(ctx context.Context, r *command.Connection) []doctor.Result {
	run := func(name string, check func(context.Context) doctor.Result) doctor.Result {
		ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
		defer cancel()
		result := check(ctx)
		result.Name = name
		return result
	}
	results := []doctor.Result{run("tool", doctor.Tool), run("git", doctor.Git), run("sandbox", doctor.Sandbox),
		run("disk", doctor.Disk), run("ca", doctor.Certificates), run("proxy", doctor.Proxy),
		run("postgres", doctor.Postgres), run("server", func(ctx context.Context) doctor.Result { return checkConnection(ctx, r) }),
		run("providers", doctor.ProviderHost), run("data", doctor.Data)}
	return slices.Concat(results, listPauses(ctx, r), listUnenforced(ctx, r), checkWebhooks(ctx, r))
}

func checkPipeline(ctx context.Context, apiURL string) []doctor.Result {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	return doctor.Pipeline(ctx, apiURL)
}

// checkWebhooks reports when the server last received a webhook, and why some repositories send none. Such problems are
// only notes, because polling makes up for missing webhooks.
func checkWebhooks(ctx context.Context, r *command.Connection) (results []doctor.Result) {
	if r.Client == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	organisation, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return nil
	}
	var repositories []v1.Repository
	var latest v1.Repository
	list := func(p v1.Paging) httpbind.Request { return v1.ListRepositories{Organisation: organisation, Paging: p} }
	for repository, err := range client.All[v1.Repository](ctx, r.Client, list) {
		if err != nil {
			return nil // the check of the connection reports a server that does not answer
		}
		repositories = append(repositories, repository)
		if repository.WebhookProblem == "" && repository.LastWebhook.After(latest.LastWebhook) {
			latest = repository
		}
	}

	if latest.ID != "" {
		detail := "the last one arrived at " + command.FormatTime(latest.LastWebhook) + ", from " + latest.Name
		results = append(results, doctor.Result{Name: "webhooks", Status: doctor.OK, Detail: detail})
	}
	for _, p := range command.GroupWebhookProblems(repositories) {
		results = append(results, doctor.Result{Name: "webhooks", Status: doctor.Note, Detail: p.Message, Fix: p.Hint})
	}
	return results
}

// listPauses returns the server's pauses and holds. It returns nil unless the connection check has created a client.
func listPauses(ctx context.Context, r *command.Connection) (notes []doctor.Result) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var pauses v1.Pauses
	if r.Client == nil || r.Ask(ctx, v1.ListPauses{}, &pauses) != nil { // the connection check reports the error
		return nil
	}
	for _, p := range pauses.Items {
		w := wait.Explain(wait.Facts{Pauses: []v1.Pause{p}})
		notes = append(notes, doctor.Result{Name: "pause", Status: doctor.Note, Detail: w.Message, Fix: w.Hint})
	}
	var surviving v1.Page[v1.SurvivingState]
	if r.Ask(ctx, v1.ListSurvivingStates{}, &surviving) == nil && len(surviving.Items) > 0 {
		notes = append(notes, doctor.Result{Name: "restore", Status: doctor.Warning,
			Detail: "states that are newer than the restored database hold their stacks", Fix: "assize state surviving list"})
	}
	return notes
}

// listUnenforced returns the stacks whose local mode keeps the server from enforcing a policy or approvals.
func listUnenforced(ctx context.Context, r *command.Connection) (results []doctor.Result) {
	if r.Client == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	var stacks v1.UnenforcedStacks
	if organisation, err := r.ResolveOrganisation(ctx); err != nil || r.Ask(ctx, v1.ListUnenforcedStacks{Organisation: organisation}, &stacks) != nil {
		return nil // the user may lack policy:read
	}
	for _, s := range stacks.Items {
		result := doctor.Result{Name: "local", Status: doctor.Note, Detail: "local mode was chosen for " + s.Name + ", which exempts it from " + s.Protection,
			Fix: "assize stack set " + s.Name + " --execution-mode remote"}
		if !s.Chosen {
			result.Status, result.Detail = doctor.Warning, s.Name+" refuses applies, because its default local mode would exempt it from "+s.Protection
			result.Fix += ", or local to exempt it"
		}
		results = append(results, result)
	}
	return results
}

func printChecks(g *globals, results []doctor.Result) {
	for _, c := range results {
		detail := manual.WithCommands(strings.ReplaceAll(c.Detail, "\n", " "))
		fmt.Fprintf(g.Out, "%-8s %-9s %s\n", c.Status, c.Name, page.Visible(detail))
		if c.Fix != "" {
			fmt.Fprintf(g.Out, "%18s fix: %s\n", "", page.Visible(manual.WithCommands(c.Fix)))
		}
	}
}

func checkConnection(ctx context.Context, r *command.Connection) doctor.Result {
	path, _ := credentials.Path() // without a home directory, there is no saved login
	if saved, err := credentials.Read(path); err == nil && r.Server+os.Getenv(command.ServerURLVariable)+saved.Default == "" {
		return doctor.Result{Status: doctor.Skipped, Detail: "none is configured; to use one, run assize login URL"}
	}
	var me v1.Caller
	err := r.Connect()
	// On an agent's host, check the agent's token, because an agent needs no user login.
	if token := strings.TrimSpace(os.Getenv(daemon.AgentTokenVariable)); err != nil && token != "" {
		return checkAgentToken(ctx, r, token)
	}
	if err == nil {
		err = r.Ask(ctx, v1.Whoami{}, &me)
	}
	if err != nil {
		return doctor.FromError(doctor.Failed, err, "check the URL, "+command.CAVariable+" and your proxy settings")
	}
	if err := checkOrganisation(ctx, r); err != nil {
		return doctor.FromError(doctor.Failed, err, "correct "+command.OrganisationVariable)
	}
	return doctor.Result{Status: doctor.OK, Detail: "logged in to " + r.Address() + " as " + me.Name}
}

// checkAgentToken tests the token with a request that neither registers an agent nor claims a run.
func checkAgentToken(ctx context.Context, r *command.Connection, token string) doctor.Result {
	if parsed, err := identity.ParseToken(token); err != nil || parsed.Kind() != identity.AgentToken {
		return doctor.Result{Status: doctor.Failed, Detail: daemon.AgentTokenVariable + " is not set to an agent token", Fix: "assize agent token create POOL"}
	}
	address, err := r.ResolveAddress(credentials.Saved{}) // agents ignore saved logins
	var server *client.Client
	if err == nil {
		server, err = client.New(client.Server{URL: address, Token: token, CA: os.Getenv(command.CAVariable), Agent: "assize/" + r.Version})
	}
	if err == nil {
		// Test the agent's token by sending a report that names no attempt. The server checks the token, and then
		// ignores such a report.
		err = server.Ask(ctx, attempt.Report{Process: "doctor", Event: attempt.Lost}, nil)
	}
	if err != nil {
		return doctor.FromError(doctor.Failed, err, "check the URL, "+command.CAVariable+" and your proxy settings")
	}
	return doctor.Result{Status: doctor.OK, Detail: address + " accepts the agent token"}
}

// checkOrganisation looks for the organisation that the environment names, if it names one.
func checkOrganisation(ctx context.Context, r *command.Connection) error {
	name, err := identity.OrganisationFromEnv(os.Getenv)
	if err != nil || name == "" {
		return err
	}
	// Test access to the organisation by listing its stacks. Every member may do that, but not every member may read
	// the organisation itself.
	err = r.Ask(ctx, v1.ListStacks{Organisation: name}, new(v1.Page[v1.Stack]))
	if err != nil && problem.Code(err) == api.NotFound {
		return problem.New(api.NotFound, "organisation %.100q not found on %s, or you do not have access", name, r.Address())
	}
	return err
}
