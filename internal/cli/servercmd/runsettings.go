package servercmd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/run"
)

// ifChanged returns a pointer to a flag's value, or nil if the flag was not given.
func ifChanged[T any](cmd *cobra.Command, flag string, value *T) *T {
	if cmd.Flags().Changed(flag) {
		return value
	}
	return nil
}

func newStackSetCmd(g *globals) *cobra.Command {
	var mode, pool, tool, version, directory, sshKey string
	var auto, triggered, destroy, drift, speculative, queue, yes bool
	var rule v1.ApprovalRule
	var details detailFlags
	var cmd *cobra.Command
	cmd = g.newCommand(commandSpec{use: "set STACK", short: "Change a stack's name, project, tags or run settings", long: "Without flags, print the run settings. They are also the output of --json.",
		args:    command.RequireOneArg("stack", "assize stack set network-prod --execution-mode remote"),
		example: "  assize stack set network-prod --execution-mode remote\n  assize stack set network-prod --approvals 2 --approver-teams platform\n  assize stack set network --name network-prod --project production --tag env=prod",
		do: func(ctx context.Context, r *connection, args []string) error {
			s, err := r.enterStack(ctx, args[0])
			if err != nil {
				return err
			}
			var now v1.RunSettings
			if err := r.Ask(ctx, v1.ShowRunSettings{Stack: s.ID}, &now); err != nil {
				return err
			}
			change := v1.RunSettings{ExecutionMode: ifChanged(cmd, "execution-mode", &mode), Tool: ifChanged(cmd, "tool", &tool),
				ToolVersion: ifChanged(cmd, "tool-version", &version), WorkingDirectory: ifChanged(cmd, "working-directory", &directory),
				AutoApply: ifChanged(cmd, "auto-apply", &auto), AllowDestroy: ifChanged(cmd, "allow-destroy", &destroy), DriftChecks: ifChanged(cmd, "drift-checks", &drift),
				AutoApplyTriggered: ifChanged(cmd, "auto-apply-triggered", &triggered), SpeculativePlans: ifChanged(cmd, "speculative-plans", &speculative),
				QueueAllRuns: ifChanged(cmd, "queue-all-runs", &queue)}
			if cmd.Flags().Changed("agent-pool") {
				found, err := r.agentPools(ctx, pool)
				if err != nil {
					return err
				}
				change.AgentPool, change.ExecutionMode = &found[0].ID, cmp.Or(change.ExecutionMode, new(run.ModeAgent))
			}
			if change.SSHKey, err = r.chosenSSHKey(ctx, ifChanged(cmd, "ssh-key", &sshKey)); err != nil {
				return err
			}
			if change.Approvals, err = r.mergeApprovalRule(cmd, *now.Approvals, rule); err != nil {
				return err
			}
			if change.Approvals != nil && relaxesApprovals(*now.Approvals, *change.Approvals) {
				if err := g.confirmRelaxedApprovals(ctx, r, s, yes); err != nil {
					return err
				}
			}
			if slices.ContainsFunc(detailFlagNames, cmd.Flags().Changed) {
				changed, err := details.changeStack(cmd, r, s)
				if err == nil && !r.JSON {
					err = g.showStackDetails(ctx, r, changed)
				}
				if err != nil || !r.JSON && change == (v1.RunSettings{}) {
					return err
				}
				s.Name = changed.Name
			}
			if change != (v1.RunSettings{}) {
				now = v1.RunSettings{}
				if err := r.Ask(ctx, v1.ChangeRunSettings{Stack: s.ID, RunSettings: change}, &now); err != nil {
					return err
				}
			}
			return g.showRunSettings(ctx, r, s, now)
		}})
	details.addFlags(cmd)
	f := cmd.Flags()
	f.StringVar(&mode, "execution-mode", "", "`MODE`: remote runs on the server, agent in an agent pool, local on the client")
	f.StringVar(&pool, "agent-pool", "", "execute runs on the agents of `POOL`")
	f.StringVar(&tool, "tool", "", "`NAME` of the tool: tofu or terraform")
	f.StringVar(&version, "tool-version", "", "`VERSION`, constraint or latest")
	f.StringVar(&directory, "working-directory", "", "`DIR` of the root module in the uploaded configuration")
	f.BoolVar(&auto, "auto-apply", false, "confirm runs automatically")
	f.BoolVar(&triggered, "auto-apply-triggered", false, "confirm the runs that run triggers start")
	f.StringVar(&sshKey, "ssh-key", "", "fetch Git modules with the SSH `KEY`; an empty value removes it")
	f.BoolVar(&destroy, "allow-destroy", false, "allow destroy runs; turn off with --allow-destroy=false")
	f.BoolVar(&drift, "drift-checks", false, "check for drift on the server's schedule")
	f.BoolVar(&speculative, "speculative-plans", false, "plan the pull requests of a linked stack")
	f.BoolVar(&queue, "queue-all-runs", false, "let a push start the first run of a linked stack")
	f.IntVar(&rule.Required, "approvals", 0, "require `N` approvals; 0 removes the rule")
	f.StringSliceVar(&rule.Teams, "approver-teams", nil, "count only approvals from these `TEAMS`")
	f.BoolVar(&rule.NoSelfApproval, "no-self-approval", true, "do not count a run's author among its required approvers")
	f.BoolVar(&yes, "yes", false, "do not ask before weaker approvals release waiting runs")
	return cmd
}

func (g *globals) showRunSettings(ctx context.Context, r *connection, s v1.Stack, x v1.RunSettings) error {
	if x.Warning != "" {
		fmt.Fprintln(g.Err, "warning:", page.Visible(x.Warning))
	}
	mode, approvals := *x.ExecutionMode, strconv.Itoa(x.Approvals.Required)
	if mode == run.ModeLocal {
		mode += " (the server enforces neither policies nor the settings below)"
	} else if mode == run.ModeAgent && x.AgentPool != nil {
		mode += ", " + *x.AgentPool
	}
	if len(x.Approvals.Teams) > 0 && !r.JSON {
		approvals += " from " + strings.Join(r.nameTeams(ctx, x.Approvals.Teams), ", ")
	}
	if x.Approvals.NoSelfApproval {
		approvals += ", not the author's"
	}
	autoApply, sshKey := strconv.FormatBool(*x.AutoApply), "none"
	if *x.AutoApplyTriggered {
		autoApply += ", and true for triggered runs"
	}
	if *x.SSHKey != "" && !r.JSON {
		key, _ := r.sshKey(ctx, *x.SSHKey) // the ID stands in if the user cannot list keys
		sshKey = cmp.Or(key.Name, *x.SSHKey)
	}
	return printResult(g, r, x, `%s
  execution mode     %s
  tool               %s, %s
  working directory  %s
  auto-apply         %s
  allow destroy      %t
  drift checks       %t
  speculative plans  %t
  queue all runs     %t
  SSH key            %s
  approvals          %s`, s.Name, mode, cmp.Or(*x.Tool, "tofu or terraform"), *x.ToolVersion, cmp.Or(*x.WorkingDirectory, "."), autoApply, *x.AllowDestroy, *x.DriftChecks,
		*cmp.Or(x.SpeculativePlans, new(true)), *cmp.Or(x.QueueAllRuns, new(false)), sshKey, approvals)
}
