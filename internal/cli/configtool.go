package cli

import (
	"cmp"
	"os"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu/toolchain/selection"
)

// addSelectedTool fills the tool settings that a stack leaves to its files, with their
// sources. It returns a warning if a plan would be refused.
func addSelectedTool(root string, e *settings.Effective) (warnings []string) {
	choice, err := selectTool(root, *e)
	if err != nil {
		return []string{problem.Line(err)}
	}
	if e.Tool == "" && choice.Reason != "" {
		e.Tool, e.Origins["tool"] = choice.Tool(), []string{choice.Reason}
	}
	if required := choice.Candidates[0].Requirements; e.ToolVersion == "" && len(required) > 0 {
		e.ToolVersion, e.Origins["tool_version"] = required[0].Text, []string{required[0].Source}
	}
	return nil
}

// withSelectedTools completes the tool and exact version of the affected stacks, so that
// a matrix job can install them. A stack whose selection fails is left to its plan.
func withSelectedTools(e *repo.Repository, a api.Affected) []api.Stack {
	stacks, affected := e.Stacks(), slices.Sorted(slices.Values(slices.Concat(a.Waves...)))
	for i, s := range stacks {
		if _, found := slices.BinarySearch(affected, s.Key); !found {
			continue
		}
		declared, err := e.Config.Declared(stack.Key{Path: s.Path, Instance: s.Instance})
		if err != nil {
			continue
		}
		choice, err := selectTool(e.Config.Root, declared)
		if err == nil && choice.Reason != "" {
			stacks[i].Tool, stacks[i].ToolVersion = choice.Tool(), cmp.Or(s.ToolVersion, choice.Candidates[0].Exact())
		}
	}
	return stacks
}

func selectTool(root string, e settings.Effective) (selection.Choice, error) {
	s, err := runner.Open(runner.Setup{Root: root, Settings: e, Mode: settings.Plan, Environ: os.Environ()})
	if err != nil {
		return selection.Choice{}, err
	}
	return s.Tool.Select()
}
