package servercmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/policy/suite"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Replay holds the options of "assize policy replay --server", which evaluates a policy set on a server's stored plans.
type Replay struct {
	conn  *connection
	stack string
	limit int
}

// NewReplay returns empty replay options, with a server connection that is not yet open.
func NewReplay(g *command.Globals) Replay {
	return Replay{conn: newConnection(&globals{g})}
}

const currentServer = "current" // the value of --server without a URL

// AddFlags adds --server and the flags that select stored plans.
func (s *Replay) AddFlags(cmd *cobra.Command) {
	s.conn.AddFlags(cmd)
	server := cmd.Flags().Lookup("server")
	server.NoOptDefVal, server.Usage = currentServer, "replay the plans stored on the current server, or the one at `URL`"
	cmd.Flags().StringVar(&s.stack, "stack", "", "with --server, replay only the plans of `STACK`")
	cmd.Flags().IntVar(&s.limit, "limit", 100, "with --server, replay the newest `N` plans; 0 for all")
}

// CheckReplayFlags rejects the flags that have no effect in the selected kind of replay: with
// --server, or on local plan files.
func CheckReplayFlags(cmd *cobra.Command) (err error) {
	onServer := cmd.Flags().Changed("server")
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		forServer := slices.Contains([]string{"server", "organisation", "organization", "stack", "limit"}, f.Name)
		switch {
		case !f.Changed || f.Name == "candidate" || f.Name == "format" || forServer == onServer:
		case onServer:
			err = problem.New(api.Invalid, "--%s cannot be combined with --server", f.Name).WithHint("the version and the runs supply these settings")
		default:
			err = problem.New(api.Invalid, "--%s requires --server", f.Name)
		}
	})
	return err
}

// Run evaluates the candidate, a published version of a policy set, against the server's stored plans.
func (s *Replay) Run(cmd *cobra.Command, candidates, args []string) (out api.Replay, err error) {
	ctx, r := cmd.Context(), s.conn
	if r.Server == currentServer {
		// --server takes an optional value, so in "--server URL" the URL arrives as a positional argument.
		r.Server = ""
		if len(args) == 1 && strings.Contains(args[0], "://") {
			r.Server, args = args[0], nil
		}
	}
	if len(args) > 0 || len(candidates) != 1 {
		return out, problem.New(api.Invalid, "--server takes one published candidate and no plan files").
			WithHint("assize policy replay --server --candidate SET@VERSION")
	}
	if s.limit < 0 {
		return out, problem.New(api.Invalid, "invalid --limit %d: must be 0 or greater", s.limit)
	}
	_, _, stack, err := (&grantScope{stack: s.stack}).resolve(ctx, r)
	if err != nil {
		return out, err
	}
	v, err := r.policyVersion(ctx, candidates[0])
	if err != nil {
		return out, err
	}
	plans, err := listItems[api.ReplayedPlan](ctx, r, s.limit, func(p v1.Paging) httpbind.Request {
		return v1.ReplayPolicyVersion{Version: v.ID, Stack: stack, Paging: v1.Paging{Cursor: p.Cursor, Limit: min(s.limit, 25)}}
	})
	if err == nil && len(plans) == 0 {
		err = problem.New(api.NotFound, "the server has no stored plan to replay").WithHint("only remote runs store plans, until their retention ends")
	}
	out = suite.Sum(plans)
	out.Present = []api.ReplayedPolicy{} // there is no common list, because each run had its own policies
	for _, p := range v.Policies {
		out.Candidate = append(out.Candidate, api.ReplayedPolicy{Path: v.SetName + "/" + p.Path, Engine: p.Language, Digest: p.Digest, Enforcement: api.HardMandatory})
	}
	return out, err
}
