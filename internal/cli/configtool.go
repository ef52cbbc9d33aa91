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

// addSelectedTool fills in the tool and its version, with their sources, if a stack's settings leave them to be
// detected from its files. If detection fails, as it would for a plan, it returns the error as a warning.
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

// withSelectedTools returns the repository's stacks, with the tool and its exact version filled in for each affected
// stack, so that a CI matrix job can install them. If a stack's tool cannot be selected, its plan reports the error.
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
