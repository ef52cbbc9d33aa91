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
	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/machine"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// A stackSelection is the stack selection given on the command line.
type stackSelection struct {
	dir          string   // the value of the -C flag
	args         []string // keys of stacks, and patterns of keys
	flagged      []string // the values of --stack, which the command adds to args
	skip         []string // the keys and patterns of --skip
	environments []string // the values of --environment
	all          bool
	base         string
	changed      bool // the value of --affected
	parallel     int
	deployed     bool                   // also consider a directory that only its local state makes a stack
	destroys     func(repo.Config) bool // reports whether the command destroys; may be nil
	quiet        bool                   // show tool and policy output only for failed or refused stacks

	ignoreDependents bool
	unnamed          bool // the arguments only locate stacks, and do not lift the refusals that naming a stack lifts
	literal          bool // the argument is a key, even if it has the characters of a pattern
}

func (c *stackSelection) addFlags(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVarP(&c.dir, "chdir", "C", ".", "run in `DIR`; relative paths start there")
	flags.IntVar(&c.parallel, "parallel", machine.Parallelism(), "run up to `N` stacks at a time")
	flags.BoolVar(&c.quiet, "quiet", false, "show tool and policy output only for failed or refused stacks")
	c.addFilterFlags(cmd)
}

// addFilterFlags adds the flags that narrow a selection of several stacks.
func (c *stackSelection) addFilterFlags(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&c.skip, "skip", nil, "leave out the stacks that match `PATTERN` (repeatable)")
	c.addEnvironmentFlag(cmd)
}

func (c *stackSelection) addEnvironmentFlag(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&c.environments, "environment", nil, "select only the stacks of the environment `NAME` (repeatable)")
}

func (c *stackSelection) addDependentsFlag(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&c.ignoreDependents, "ignore-dependents", false, "allow the destroy of a stack that other stacks still depend on")
}

// commandArgs returns the quoted arguments that repeat the selection.
func (c stackSelection) commandArgs() string {
	args := quoteAll(c.args...)
	if c.all {
		args += " --all"
	}
	for _, name := range c.environments {
		args += formatFlag("--environment", name)
	}
	for _, pattern := range c.skip {
		args += formatFlag("--skip", pattern)
	}
	return args
}

// namedKeys returns the command's arguments that are exact stack keys, not patterns.
func (c stackSelection) namedKeys() (keys []stack.Key) {
	for _, arg := range c.args {
		if k, err := stack.ParseKey(arg); err == nil && !stack.IsPattern(arg) && !c.unnamed {
			keys = append(keys, k)
		}
	}
	return keys
}

// affectedFlags adds the flags that select stacks without naming them.
func (c *stackSelection) affectedFlags(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&c.all, "all", false, "select every stack in the repository")
	cmd.Flags().BoolVar(&c.changed, "affected", false, "select the affected stacks, even from a stack's directory")
	cmd.Flags().StringVar(&c.base, "base", "", "select the stacks affected by changes since the merge base with `REF`")
}

// isSingleStack reports whether the command targets a single stack, either named or in the working directory.
// The rest of the repository is then not scanned.
func (c stackSelection) isSingleStack() bool {
	switch {
	case c.all || c.changed || c.base != "" || len(c.args) > 1 || c.narrows():
		return false
	case len(c.args) == 1:
		return c.args[0] != "" && (c.literal || !stack.IsPattern(c.args[0]))
	}
	return holdsConfiguration(c.dir)
}

// holdsConfiguration reports whether dir contains tool configuration, a unit or a specification. An
// unreadable directory is assumed to.
func holdsConfiguration(dir string) bool {
	entries, err := os.ReadDir(dir)
	return err != nil || spec.In(dir) || isInnermostUnit(dir) ||
		slices.ContainsFunc(entries, func(e os.DirEntry) bool { return !e.IsDir() && tfconfig.IsConfiguration(e.Name()) })
}

// includeDeployed treats the current or named directory as a stack if it has a local state. The commands plan and apply
// work in such a directory without a backend block, so drift and destroy must too.
func (c stackSelection) includeDeployed(cfg repo.Config) {
	stackDir, err := cfg.RelativeDir(c.dir)
	if len(c.args) == 1 {
		stackDir, _, _ = strings.Cut(path.Clean(c.args[0]), ":")
	}
	if err != nil || !filepath.IsLocal(stackDir) || !holdsConfiguration(filepath.Join(cfg.Root, stackDir)) {
		return
	}
	if hasLocalState(filepath.Join(cfg.Root, stackDir)) {
		cfg.Settings.Stacks.Include = append(cfg.Settings.Stacks.Include, stackDir)
	}
}

func hasLocalState(dir string) bool {
	return slices.ContainsFunc([]string{"terraform.tfstate", "terraform.tfstate.d"}, func(name string) bool {
		_, err := os.Stat(filepath.Join(dir, name))
		return err == nil
	})
}

// singleStack returns the location of the single stack.
func (c stackSelection) singleStack() stackRef {
	if len(c.args) == 0 {
		return stackRef{dir: c.dir}
	}
	return stackRef{dir: c.dir, key: c.args[0]}
}

// validate rejects conflicting options.
func (c stackSelection) validate() error {
	// An empty argument is usually a script's unset variable, and must not select the stack in the working directory.
	if slices.Contains(c.args, "") || slices.Contains(c.skip, "") {
		return problem.New(api.Invalid, "a stack argument is empty").WithHint("leave the argument out, or name a stack: assize stacks lists them")
	}
	if c.all && (len(c.args) > 0 || c.changed || c.base != "") {
		return problem.New(api.Invalid, "--all cannot be combined with stack arguments, --affected or --base").WithHint("leave out --all, or narrow it with --skip")
	}
	if len(c.skip) > 0 {
		if c.skip = nil; c.isSingleStack() {
			return problem.New(api.Invalid, "--skip needs a selection of several stacks").WithHint("add a pattern, such as ':*' for this directory's instances, or --all")
		}
	}
	if c.parallel < 1 {
		return problem.New(api.Invalid, "invalid --parallel %d: must be 1 or greater", c.parallel)
	}
	return nil
}

// toPlan returns all stacks, the named ones, or the affected ones. The caller then filters them with [globals.narrow].
func (c stackSelection) toPlan(ctx context.Context, r *repo.Repository) ([]stack.Key, error) {
	switch {
	case len(c.environments) > 0 && !c.changed && c.base == "":
		return c.inEnvironments(r)
	case c.all:
		for _, root := range r.Scan.Foreign {
			r.Warnings = append(r.Warnings, "another "+repo.ConfigName+" governs "+root+": its stacks are not included")
		}
		return r.Keys(), nil
	case len(c.args) > 0 && !c.filtersAffected():
		return r.Select(c.args)
	}
	return r.AffectedKeys(ctx, c.base)
}

// scopeWarning returns a warning if --all has selected stacks outside the working directory, and otherwise "".
// terragrunt run --all would not select such stacks.
func (c stackSelection) scopeWarning(cfg repo.Config, keys []stack.Key) string {
	here, err := cfg.RelativeDir(c.dir)
	if err != nil || here == "." {
		return ""
	}
	outside := slices.DeleteFunc(slices.Clone(keys), func(k stack.Key) bool { return strings.HasPrefix(k.Path+"/", here+"/") })
	if len(outside) == 0 {
		return ""
	}
	warning := fmt.Sprintf("--all selects the whole repository, including %s outside %s", problem.Count(len(outside), "stack", "stacks"), here)
	if len(outside) == len(keys) {
		return warning
	}
	pattern := here + "/**"
	if slices.ContainsFunc(keys, func(k stack.Key) bool { return k.Path == here && k.Instance != "" }) {
		pattern = "{" + here + ":*," + pattern + "}"
	}
	return warning + "; for only this directory, replace --all with" + quoteAll(pattern)
}

// namedOrHere returns the named stacks, or those in the working directory.
func (c stackSelection) namedOrHere(r *repo.Repository) ([]stack.Key, error) {
	if len(c.environments) > 0 {
		return c.inEnvironments(r)
	}
	if len(c.args) > 0 {
		return r.Select(c.args)
	}
	stackDir, err := r.Config.RelativeDir(c.dir)
	if err != nil {
		return nil, err
	}
	if keys := r.Graph.In(stackDir); len(keys) > 0 || !r.Scan.Units.LeftOut[stackDir].Excluded {
		return keys, nil
	}
	return nil, r.ExplainLeftOut(stackDir)
}
