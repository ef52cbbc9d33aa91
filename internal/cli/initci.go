package cli

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/convert/setup"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// pipelineFlags are the flags of assize init --ci.
type pipelineFlags struct {
	service      string
	drift        bool
	source       workflow.Source
	environments []string
}

func (f *pipelineFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.service, "ci", "", "write only the pipeline for `SERVICE`: github, ghes (GitHub Enterprise Server) or gitlab")
	flags.BoolVar(&f.drift, "drift", false, "with --ci: add a scheduled drift check")
	flags.StringArrayVar(&f.environments, "environment", nil, "with --ci, if assize.yaml lists no environments: add one as `NAME=PATTERNS`, in order (repeatable); the first is applied unattended, and the last may omit PATTERNS")
	flags.StringVar(&f.source.URL, "install-from", "", "with --ci: install Assize from the release or the Git repository at `URL`")
	flags.StringVar(&f.source.Commit, "install-commit", "", "with --install-from: build this `COMMIT` of the Git repository")
}

func (f pipelineFlags) areGiven() bool {
	return f.service != "" || f.drift || len(f.environments) > 0 || f.source != workflow.Source{}
}

// writePipeline is assize init --ci.
func writePipeline(ctx context.Context, g *globals, cfg repo.Config, f initFlags) error {
	checkout, err := git.Open(ctx, cfg.Root)
	if err != nil {
		return err
	}
	top, err := checkout.Root(ctx)
	if err != nil {
		return err
	}
	r, err := repo.Load(ctx, cfg)
	if err != nil {
		return err
	}
	if len(r.Scan.Terragrunt) > 0 { // warn first, because a stack pattern that names these units would fail below
		g.printWarnings("the pipeline will not plan the Terragrunt units; " + stack.EnableUnits)
	}
	added, err := f.pipeline.declareEnvironments(r)
	if err != nil {
		return err
	}
	if added.list != "" {
		cfg.Settings = added.root
		if r, err = repo.Load(ctx, cfg); err != nil {
			return err
		}
	}
	p, err := f.pipeline.describePipeline(r, g.Version, checkout.DefaultBranch(ctx))
	if err != nil {
		return err
	}
	if _, err := os.Stat(filepath.Join(top, ".gitmodules")); err == nil {
		p.Submodules = true
	}
	path, content, err := p.Render()
	if err != nil {
		return err
	}

	g.printWarnings(listPipelineWarnings(r, p, top)...)
	g.printWarnings(p.DescribeWrongHost(checkout.Origin(ctx)))
	if f.dryRun {
		if added.list != "" {
			fmt.Fprintf(g.Err, "This pipeline needs the following in %s:\n%s", repo.ConfigName, page.Disarm([]byte(added.list)))
		}
		_, err := g.Out.Write(content)
		return err
	}
	if _, err := os.Lstat(filepath.Join(top, path)); err == nil {
		hint := "print the pipeline with --dry-run, and merge it by hand"
		if p.IsGitLab() {
			hint += "; put its spec: header first, and include its workflow: rules, or your own jobs will stop blocking merges"
		}
		return problem.New(api.Invalid, "%s already exists", path).WithHint("%s", hint)
	}
	if err := setup.Write(top, []setup.File{{Path: path, Data: content}}); err != nil {
		return err
	}
	if added.list != "" {
		if err := os.WriteFile(filepath.Join(cfg.Root, repo.ConfigName), added.text, 0o644); err != nil {
			return err
		}
		fmt.Fprintf(g.Out, "Listed the environments in %s.\n", repo.ConfigName)
	}
	printPipelineSteps(g.Out, path, p, checkout.Repo(ctx))
	return nil
}

// addedEnvironments are the environments of --environment as an addition to assize.yaml. It is zero if there is none.
type addedEnvironments struct {
	list string // the setting, as YAML
	text []byte // assize.yaml with it
	root *settings.Root
}

// declareEnvironments turns several values of --environment into a setting. If that would change the environment names
// that the stacks already have, there is no addition, and the jobs select their stacks by the patterns.
func (f pipelineFlags) declareEnvironments(r *repo.Repository) (added addedEnvironments, _ error) {
	root := r.Config.Settings
	if len(root.Stages) > 0 && len(f.environments) > 0 {
		return added, problem.New(api.Invalid, "--environment cannot be used, because %s lists the environments", repo.ConfigName).WithHint("leave it out")
	}
	if len(f.environments) < 2 || len(root.Environments) > 0 {
		return added, nil
	}
	given, err := workflow.ParseEnvironments(r, f.environments)
	if err != nil {
		return added, err
	}
	var proposed []setup.Environment
	for _, e := range given {
		proposed = append(proposed, setup.Environment{Name: e.Name, Patterns: e.Patterns(), Stacks: e.Stacks})
	}
	list := setup.DeclareEnvironments(r.Config, r.Scan.Stacks, proposed)

	text, err := os.ReadFile(filepath.Join(r.Config.Root, repo.ConfigName))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return added, err
	}
	if len(text) > 0 {
		text = append(bytes.TrimRight(text, "\n"), "\n\n"...)
	}
	text = append(text, list...)
	// A file in YAML's flow style cannot be appended to.
	if extended, err := settings.ParseRoot(repo.ConfigName, text); err == nil && len(extended.Stages) > 0 {
		added = addedEnvironments{list: list, text: text, root: extended}
	}
	return added, nil
}

func (f pipelineFlags) describePipeline(r *repo.Repository, version, defaultBranch string) (p workflow.Pipeline, err error) {
	root := r.Config.Settings
	p = workflow.Pipeline{Service: f.service, Drift: f.drift, Dir: repo.PathInCheckout(r.Config.Root), Branches: []string{defaultBranch}}
	for _, b := range root.Branches {
		if b.Name != defaultBranch {
			p.Branches, p.OtherStacks = append(p.Branches, b.Name), append(p.OtherStacks, b.Stacks...)
		}
	}
	if root.Terragrunt.Enabled.Value || len(r.Scan.Terragrunt) > 0 {
		p.Terragrunt = cmp.Or(root.Terragrunt.Version.Value, workflow.DefaultTerragrunt)
	}
	if p.Source, err = f.source.Resolve(version); err != nil {
		return p, err
	}
	if len(root.Stages) > 0 {
		p.Environments, err = workflow.ListEnvironments(r)
	} else {
		p.Environments, err = workflow.ParseEnvironments(r, f.environments)
	}
	if err != nil {
		return p, err
	}
	p.Clouds, err = workflow.FindClouds(os.DirFS(r.Config.Root))
	return p, err
}

func listPipelineWarnings(r *repo.Repository, p workflow.Pipeline, top string) []string {
	warnings := []string{ci.DescribeUnenforced(r.Config, r.Keys())}
	if p.Source.URL == "" {
		warnings = append(warnings, "this build is not a release, so the jobs need assize on their runners; to install it there, write the pipeline with --install-from")
	}

	job := ci.Job{Top: top, Dir: p.Dir}
	for _, k := range r.Keys() {
		warnings = append(warnings, job.DescribeLocalState(r.Graph, k))
	}
	stages := r.Config.Settings.Stages
	for i, e := range p.Environments[1:] {
		besideShared := len(stages) > 0 && (stages[i].Shared || stages[i+1].Shared)
		if !besideShared && len(r.Graph.Ordered().Dependencies(e.Stacks...)) == 0 {
			warnings = append(warnings, fmt.Sprintf("a failure in %s will hold no stack of %s, because assize.yaml does not order them; list them under environments (docs/guides/environments.md)", e.Previous, e.Name))
		}
	}
	return warnings
}
