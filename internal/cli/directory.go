package cli

import (
	"context"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A directory that is not a stack selects the stacks below it (docs/reference/rollouts.md#selecting-stacks).
// This file replaces such an argument by a pattern before the command starts, so every rule for patterns holds for it.

// selectsDirectories reports whether a command's directory argument selects all stacks below that directory. It is
// false for assize ci, whose arguments are stored in pipelines, and for an AI assistant, whose arguments were checked
// as stack keys. Neither must come to select more stacks than before.
func (g *globals) selectsDirectories(cmd *cobra.Command) bool {
	return strings.Contains(cmd.Use, "STACK...") && cmd.Parent() == cmd.Root() && g.exchange == nil
}

// expandDirectories replaces the directories among a command's arguments and among the values of --skip.
func (g *globals) expandDirectories(cmd *cobra.Command, args, skip []string) error {
	e := directoryExpander{dir: workingDir(cmd)}
	for i, arg := range args {
		if !isStackArgument(cmd, args, i) {
			continue
		}
		pattern, err := e.findPattern(cmd.Context(), arg)
		if err != nil {
			return err
		}
		if pattern == "" {
			continue
		}
		// Do not expand a directory for an unconfirmed destroy. In a script, an empty variable turns envs/$NAME into
		// envs/, which would select every environment.
		if g.isDestroy(cmd, e.repository.Config) && !g.canConfirm(cmd) {
			return problem.New(api.Invalid, "%s is not a stack, and a destroy without confirmation does not select by directory", arg).
				WithHint("for every stack below the directory, use%s", quoteAll(pattern))
		}
		report.Problem(g.Err, "note", fmt.Sprintf("%s is not a stack, so it stands for%s", arg, quoteAll(pattern)))
		args[i] = pattern
	}

	for i, arg := range skip {
		pattern, err := e.findPattern(cmd.Context(), arg)
		if err != nil {
			return err
		}
		if pattern != "" {
			skip[i] = pattern
		}
	}
	return nil
}

// isDestroy reports whether a command plans or applies a destroy in the repository of cfg.
func (g *globals) isDestroy(cmd *cobra.Command, cfg repo.Config) bool {
	cfg.PlanOwner = g.owner
	return cmd.Name() == "destroy" || isEnabled(cmd, "destroy") || cmd.Name() == "apply" && lastRolloutDestroys(cfg)
}

// canConfirm reports whether a person would be asked before a destroy.
func (g *globals) canConfirm(cmd *cobra.Command) bool {
	return g.canAsk(isEnabled(cmd, "yes") || g.tool.Enabled("-auto-approve", false))
}

func isEnabled(cmd *cobra.Command, name string) bool {
	flag := cmd.Flag(name)
	return flag != nil && flag.Value.String() == "true"
}

// isStackArgument reports whether args[i] must be a stack, because it cannot be the name of a plan file or of an
// output.
func isStackArgument(cmd *cobra.Command, args []string, i int) bool {
	dir := workingDir(cmd)
	switch cmd.Name() {
	case "apply", "override":
		mayBeFile := len(args) == 1 && holdsConfiguration(dir) && !strings.Contains(args[0], "/")
		return !mayBeFile && !fileOf(dir, args)
	case "output":
		selectsStacks := len(args) > 1 || holdsConfiguration(dir) || slices.ContainsFunc([]string{"all", "affected", "base", "environment"}, cmd.Flags().Changed)
		name, _ := takeOutputName(dir, args)
		return cmd.Flags().Changed("name") || !selectsStacks || i != slices.Index(args, name)
	}
	return true
}

// A directoryExpander turns a directory argument into a pattern for the stacks below it. It scans the repository at
// most once, and only if an argument may be such a directory.
type directoryExpander struct {
	dir        string // the value of the -C flag
	repository *repo.Repository
}

// findPattern returns the pattern for the stacks below the directory that arg names. It returns "" for any other
// argument, and after an error that the command itself will report.
func (e *directoryExpander) findPattern(ctx context.Context, arg string) (string, error) {
	if arg == "" || stack.IsPattern(arg) {
		return "", nil
	}
	cfg, err := repo.Settings(e.dir)
	if err != nil {
		return "", nil
	}
	key, err := stackKey(cfg, e.dir, []string{arg})
	if err != nil || holdsConfiguration(filepath.Join(cfg.Root, filepath.FromSlash(key.Path))) {
		return "", nil
	}
	if e.repository == nil {
		if e.repository, err = repo.Load(ctx, cfg); err != nil {
			return "", nil
		}
	}

	pattern := patternBelow(key)
	if _, err := e.repository.Select([]string{pattern}); err != nil || mayBeStack(e.repository, key.Path) {
		return "", nil
	}
	here, err := cfg.RelativeDir(e.dir)
	if err != nil || here == "." {
		return pattern, err
	}

	info, err := os.Stat(filepath.Join(e.dir, filepath.FromSlash(key.Path)))
	switch {
	case err != nil:
		return pattern, nil
	case !info.IsDir(): // the argument is a file, such as a saved plan
		return "", nil
	}
	key.Path = path.Join(here, key.Path)
	return "", problem.New(api.Invalid, "%q starts at the repository's root, not at the working directory", arg).
		WithHint("for the directory here, use%s; for every stack below the other, run the command at the root", quoteAll(key.String()))
}

// patternBelow returns the pattern for the stacks below a key's directory, or only for their instances of that name.
func patternBelow(k stack.Key) string {
	pattern := path.Join(settings.QuoteGlob(k.Path), "**")
	if k.Instance != "" {
		pattern += ":" + k.Instance
	}
	return pattern
}

// mayBeStack reports whether a directory is a stack, or a Terragrunt unit that is unreadable or left out.
func mayBeStack(r *repo.Repository, dir string) bool {
	return len(r.Graph.In(dir)) > 0 || len(r.Scan.Faults[dir]) > 0 || r.ExplainLeftOut(dir) != nil
}
