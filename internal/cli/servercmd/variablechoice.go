package servercmd

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/support/problem"
)

const (
	pullRequestsFlag = "pull-requests"
	allowHelp        = `A plan runs the pull request's code, so everyone who can push a branch can then
read the secret. Allow only secrets that cannot change anything, such as
read-only keys. A plan that needs another secret waits for an approval.`
	planAgainHint = "Comment `assize plan` on pull requests that wait."
)

func newVariableAllowCmd(g *globals) *cobra.Command {
	return newVariableChoiceCmd(g, true, commandSpec{use: "allow [STACK] NAME...", short: "Give sensitive variables to the plans of unapproved pull requests", long: allowHelp,
		example: "  assize variable allow network api_token\n  assize variable allow --repository acme/infra --env AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY"})
}

func newVariableDisallowCmd(g *globals) *cobra.Command {
	return newVariableChoiceCmd(g, false, commandSpec{use: "disallow [STACK] NAME...", short: "Withhold sensitive variables until a pull request is approved",
		long:    "Earlier plans have had the values, so consider replacing them.",
		example: "  assize variable disallow network api_token"})
}

func newVariableChoiceCmd(g *globals, allow bool, spec commandSpec) *cobra.Command {
	var scope variableScope
	var env bool
	spec.args = cobra.ArbitraryArgs
	spec.do = func(ctx context.Context, r *connection, args []string) error {
		keys, err := scope.resolveOwner(ctx, r, args)
		if err != nil {
			return err
		}
		if len(keys) == 0 {
			return problem.New(api.Invalid, "no variable was named").WithHint("find the names with assize variable list")
		}
		var names []v1.VariableName
		for _, key := range keys {
			names = append(names, v1.VariableName{Key: key, Env: env})
		}

		changes, result := v1.VariableChanges{Allow: names}, "The plans of unapproved pull requests get %s of %s.\n"+planAgainHint
		if !allow {
			changes, result = v1.VariableChanges{Disallow: names}, "Plans that need %s of %s wait for an approval."
		}
		changed, err := scope.changeVariables(ctx, r, changes)
		if err != nil {
			return err
		}
		if err := printResult(g, r, changed, result, strings.Join(keys, ", "), scope.name); err != nil {
			return err
		}
		return scope.noteSharingRepositories(ctx, r, changed)
	}
	cmd := g.newCommand(spec)
	scope.addFlags(cmd)
	cmd.Flags().BoolVar(&env, "env", false, "name environment variables")
	return cmd
}

// isWithheld reports whether the plans that need v wait for an approval.
func isWithheld(v v1.Variable) bool { return v.Sensitive && !v.ApplyOnly && !v.PullRequests }

// noteSharingRepositories names the repositories that get withheld variables anyway.
func (s *variableScope) noteSharingRepositories(ctx context.Context, r *connection, variables []v1.Variable) error {
	if !slices.ContainsFunc(variables, isWithheld) {
		return nil
	}
	var readers v1.SecretReaders
	if err := r.Ask(ctx, v1.ShowSecretReaders{Of: s.id}, &readers); err != nil {
		return err
	}
	if readers.Hidden > 0 {
		readers.Repositories = append(readers.Repositories, problem.Count(readers.Hidden, "repository", "repositories")+" that you cannot see")
	}
	if len(readers.Repositories) > 0 {
		report.Problem(r.g.Err, "note", "because of --secrets always, unapproved pull requests get every secret in "+strings.Join(readers.Repositories, ", "))
	}
	return nil
}
