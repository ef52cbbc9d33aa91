package cli

import (
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/configreport"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const configHelp = `Show each setting of a stack and its source: a file and line, an environment
variable or the default. Values with secret-like names, such as DB_PASSWORD, are masked.

STACK is PATH or PATH:INSTANCE, relative to the root. It defaults to the current directory.`

func newConfigCmd(g *globals) *cobra.Command {
	var dir, format string
	cmd := &cobra.Command{
		Use:   "config [STACK]",
		Short: "Show a stack's effective settings and their sources",
		Long:  configHelp,
		Example: `  assize config
  assize config infra/network:production --format json`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runConfig(g, dir, format, args)
		},
	}
	cmd.Flags().StringVarP(&dir, "chdir", "C", ".", "run in `DIR`, which determines the assize.yaml to use")
	cmd.Flags().StringVar(&format, "format", "text", "output format: text or json")
	cmd.AddCommand(newConfigSchemaCmd(g))
	return cmd
}

func runConfig(g *globals, dir, format string, args []string) error {
	write := configreport.Text
	switch format {
	case "text":
	case "json":
		write = func(w io.Writer, c api.Config) error { return page.JSON(w, c) }
	default:
		return problem.New(api.Invalid, "invalid --format %s", format).WithHint("use text or json")
	}
	cfg, err := repo.Settings(dir)
	if err != nil {
		return err
	}
	key, err := stackKey(cfg, dir, args)
	if err != nil {
		return err
	}
	c, err := inForce(cfg, key)
	if err != nil {
		return err
	}
	for _, warning := range c.Warnings {
		report.Problem(g.Err, "warning", warning)
	}
	if at := (stackRef{dir: dir}).withArgs(args); format == "text" && at.requireStack() != nil {
		report.Problem(g.Err, "note", "the working directory is not a stack, so these are the defaults of all stacks; assize config STACK shows a stack's own settings")
	}
	if err := write(g.Out, c); err != nil {
		return problem.New(api.Internal, "cannot write the result: %w", err)
	}
	return nil
}

// stackKey returns the stack key given in args, or else the key of dir.
func stackKey(cfg repo.Config, dir string, args []string) (stack.Key, error) {
	if len(args) == 0 {
		stackDir, err := cfg.RelativeDir(dir)
		return stack.Key{Path: stackDir}, err
	}
	key, err := stack.ParseKey(filepath.ToSlash(args[0]))
	if err != nil {
		return key, err
	}
	if key.Repo != "" {
		return key, problem.New(api.Invalid, "stack %s belongs to another repository", args[0])
	}
	key.Path = path.Clean(key.Path)
	if !filepath.IsLocal(filepath.FromSlash(key.Path)) {
		return key, problem.New(api.Invalid, "%q is outside the repository", args[0]).WithHint("use a path relative to the directory of assize.yaml")
	}
	full := filepath.Join(cfg.Root, filepath.FromSlash(key.Path))
	if info, err := os.Stat(full); err != nil || !info.IsDir() {
		if cfg.IsUnit(key.Path) { // the directory is a unit that a Terragrunt stack file has yet to generate
			return key, nil
		}
		remark := suggestDirectory(cfg.Root, key.Path)
		if meant, err := cfg.RelativeDir(filepath.Join(dir, key.Path)); err == nil && isDirectory(filepath.Join(dir, key.Path)) {
			remark = fmt.Sprintf(" (did you mean %q?)", meant)
		}
		return key, problem.New(api.NotFound, "%s is not a directory%s", key.Path, remark).
			WithHint("use PATH or PATH:INSTANCE, relative to the directory of %s", repo.ConfigName)
	}
	key.Path = storedCase(cfg.Root, key.Path)
	// Refuse a stack that has a nearer assize.yaml, because the values of the loaded assize.yaml do not apply to it.
	nearer, found, err := repo.FindConfig(full)
	if err == nil && found && nearer.Root != cfg.Root {
		err = problem.New(api.Invalid, "the %s in %s does not apply to %s, which has a nearer one", repo.ConfigName, cfg.Root, key.Path).
			WithHint("use -C %s instead", key.Path)
	}
	return key, err
}

func inForce(cfg repo.Config, key stack.Key) (api.Config, error) {
	e, warnings, err := cfg.Effective(key)
	if err != nil {
		return api.Config{}, err
	}
	warnings = append(warnings, addSelectedTool(cfg.Root, &e)...)
	return configreport.List(cfg.Settings, cfg.StackPolicySets(key), e, warnings), nil
}
