package unitrun

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo/terragrunt"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ErrExcluded is the cause of the error for a unit that a rollout can skip, as terragrunt run --all does.
var ErrExcluded = errors.New("this block excludes the unit in the current environment")

// checkExclusion refuses to plan a unit that terragrunt run --all would skip. Terragrunt itself
// runs a single unit in spite of its exclude block.
func (r *Run) checkExclusion(ctx context.Context) error {
	if r.Command[0] != "plan" {
		return nil
	}
	r.unit.standIn = ""
	u, err := r.unit.reload()
	if err != nil {
		return err
	}
	destroy, exclusion := slices.Contains(r.Command, "-destroy"), u.Exclusion
	mayStopPlan := destroy && exclusion.NoRun != terragrunt.No
	if exclusion.Covers(destroy) == terragrunt.Maybe || exclusion.If == terragrunt.Maybe && (len(exclusion.Actions) == 0 || mayStopPlan) {
		// An exclude block that uses a dependency output is refused, because terragrunt find would ignore it without an
		// error.
		if len(u.Blocks["exclude"]) > 0 {
			return problem.New(api.Invalid, "%s: this block uses a dependency output, which Terragrunt does not read when it excludes units", exclusion.Position).
				WithHint("let a local, a feature flag or get_env decide the condition")
		}
		if exclusion, err = r.findExclusion(ctx); err != nil {
			return err
		}
	}
	if exclusion.Covers(destroy) == terragrunt.No {
		if mayStopPlan && exclusion.If != terragrunt.No && exclusion.Names("plan") {
			r.unit.standIn, err = u.chooseStandIn(exclusion)
		}
		return err
	}
	if u.Exclusion.Dependencies != terragrunt.No && len(u.DirectUpstreams()) > 0 {
		// A block that also excludes the unit's dependencies is an error, because they have already been planned and
		// cannot be skipped.
		return problem.New(api.Conflict, "%s: this block excludes the unit and its dependencies in the current environment", u.Exclusion.Position).
			WithHint("add them to stacks.exclude, or let a variable under env decide the condition")
	}
	return problem.New(api.Conflict, "%s: %w", u.Exclusion.Position, ErrExcluded).
		WithHint("to run %s, change the block's condition or actions", u.Dir)
}

// chooseStandIn returns a command to give Terragrunt in place of plan, for a destroy plan
// whose exclude block makes Terragrunt refuse to run plan. The tool still only plans. The
// command must have no hooks, because they would run before the approval.
func (u *Unit) chooseStandIn(exclusion terragrunt.Exclusion) (string, error) {
	for _, command := range []string{"destroy", "refresh", "console"} { // Terragrunt passes the unit's variables to these commands
		lacks := func(argument string) bool { return !slices.Contains(u.Evaluated.Arguments[command], argument) }
		if slices.ContainsFunc(u.Evaluated.Arguments["destroy"], lacks) {
			// Skip a substitute command whose extra_arguments lack an argument that destroy gets, such as -target.
			continue
		}
		if !exclusion.Names(command) && !u.MayHaveHookFor(command) && (command != "destroy" || !u.HasErrorHooks()) {
			return command, nil
		}
	}
	return "", problem.New(api.Conflict, "%s: this block stops the plan that a destroy needs", u.Exclusion.Position).
		WithHint("set no_run to false while you destroy %s", u.Dir)
}

func (r *Run) hasStandIn() bool {
	return r.unit.standIn != "" && slices.Contains(r.Command, "-destroy")
}

// planArguments converts the arguments of the command from [Unit.chooseStandIn] to the arguments of a destroy plan.
func planArguments(args []string) []string {
	return append([]string{"plan", "-destroy"}, slices.DeleteFunc(slices.Clone(args[1:]), func(arg string) bool {
		name, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "=")
		return strings.HasPrefix(arg, "-") && (name == "auto-approve" || name == "destroy")
	})...)
}

// findExclusion has Terragrunt evaluate an exclude block that Assize cannot evaluate,
// because it depends on run_cmd or a secret.
func (r *Run) findExclusion(ctx context.Context) (exclusion terragrunt.Exclusion, err error) {
	var out bytes.Buffer
	session := r.session.WithOut(&out)
	if err := session.RunProgram(ctx, "terragrunt find", r.Program, []string{"find", "--json", "--exclude"}, r.env); err != nil {
		return exclusion, r.explainFailure(err)
	}
	var units []struct {
		Path    string
		Exclude *struct {
			If      bool
			Actions []string
		}
	}
	// The JSON list is searched for at the start of a line, because run_cmd may print other text before it.
	text := append([]byte("\n"), out.Bytes()...)
	if decodeJSON(text[max(0, bytes.LastIndex(text, []byte("\n["))):], &units) == nil {
		for _, found := range units {
			if found.Path != "." {
				continue
			}
			if found.Exclude != nil && found.Exclude.If {
				exclusion = terragrunt.Exclusion{If: terragrunt.Yes, Actions: found.Exclude.Actions}
			}
			return exclusion, nil
		}
	}
	return exclusion, problem.New(api.Conflict, "%s: cannot tell whether this block excludes the unit", r.unit.Exclusion.Position).
		WithHint("run terragrunt find --json --exclude in %s to see why", r.unit.Dir)
}
