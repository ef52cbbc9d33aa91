package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/convert/setup"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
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
	flags.StringArrayVar(&f.environments, "environment", nil, "with --ci: an environment as `NAME=PATTERNS`, in order (repeatable); the first is unattended, and the last takes the remaining stacks")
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
	printPipelineSteps(g.Out, path, p, checkout.Repo(ctx))
	return nil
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
	if p.Environments, err = workflow.ParseEnvironments(r, f.environments); err != nil {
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
	for _, e := range p.Environments[1:] {
		if len(r.Graph.Ordered().Dependencies(e.Stacks...)) == 0 {
			warnings = append(warnings, fmt.Sprintf("a failure in %s will hold no stack of %s; for that, give them an after setting (docs/guides/environments.md)", e.Previous, e.Name))
		}
	}
	return warnings
}
