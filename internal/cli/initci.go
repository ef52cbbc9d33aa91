package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/ci/workflow"
	"github.com/assize-iac/assize/internal/convert/setup"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/repo/git"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// pipelineFlags are those of assize init --ci.
type pipelineFlags struct {
	service      string
	drift        bool
	source       workflow.Source
	environments []string
}

func (f *pipelineFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.service, "ci", "", "write only the pipeline for `SERVICE`: github or gitlab")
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
	if len(r.Scan.Terragrunt) > 0 { // before a pattern fails to match them
		g.printWarnings("the pipeline will not plan the Terragrunt units; " + stack.EnableUnits)
	}
	p, err := f.pipeline.describePipeline(r, g.Version, checkout.DefaultBranch(ctx))
	if err != nil {
		return err
	}
	path, content, err := p.Render()
	if err != nil {
		return err
	}

	g.printWarnings(listPipelineWarnings(r, p, top)...)
	if f.dryRun {
		_, err := g.Out.Write(content)
		return err
	}
	if _, err := os.Lstat(filepath.Join(top, path)); err == nil {
		hint := "print the pipeline with --dry-run, and merge it by hand"
		if p.Service == workflow.GitLab {
			hint += "; include its workflow: rules, or your own jobs will stop blocking merges"
		}
		return problem.New(api.Invalid, "%s already exists", path).WithHint("%s", hint)
	}
	if err := setup.Write(top, []setup.File{{Path: path, Data: content}}); err != nil {
		return err
	}
	printPipelineSteps(g, path, p)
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
		warnings = append(warnings, "this build is not a release, so the jobs need assize on their runners; to install it there, pass --install-from and --install-commit, or set INSTALL_FROM in the file")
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

func printPipelineSteps(g *globals, path string, p workflow.Pipeline) {
	fmt.Fprintf(g.Out, "Created %s.\n", path)
	var approved, checks, prefixes, plain []string
	for _, e := range p.Environments {
		mode := "unattended"
		if !e.Unattended {
			mode, approved = "after approval", append(approved, e.Name)
		}
		fmt.Fprintf(g.Out, "  %s, %s: %s\n", e.Name, mode, page.Visible(cmp.Or(stack.Abbreviate(keyNames(e.Stacks), 5), "no stacks yet")))
		checks = append(checks, "plan-"+e.Name)
		prefixes = append(prefixes, p.Login(e, "PLAN").Prefix, p.Login(e, "APPLY").Prefix)
		plain = append(plain, p.Login(e, "PLAN").Plain)
	}

	protect := "Add required reviewers to the environment " + strings.Join(approved, " and ") + ", or it is applied unattended."
	require := "Require " + strings.Join(checks, " and ") + " for merges"
	credentials := "the secret ENV with NAME=VALUE lines"
	if p.Service == workflow.GitLab {
		protect = "Store a Developer's token with the scope api as " + ci.TokenVariable + ". Mask both variables, and protect the key."
		require = `Turn on "Pipelines must succeed"`
		credentials = "any variable that the tool reads"
	}
	if names := p.Clouds.Variables(); len(names) > 0 {
		credentials = strings.Join(names, ", ") + " for OIDC, or " + credentials
	}
	fmt.Fprintf(g.Out, pipelineSteps, protect, strings.Join(prefixes, ", "), credentials, strings.Join(plain, ", "), require)
}

const pipelineSteps = `Next (docs/guides/ci.md):
  1. Store the output of "openssl rand -hex 32" as the secret ` + ci.KeyVariable + `.
  2. %s
  3. Add credentials under each of the prefixes %s:
     %s.
     Put values that are no secrets into the variables %s, as NAME=VALUE lines.
  4. Set tool and tool_version in assize.yaml, so that all jobs run the same version.
  5. %s, or a denied change can be merged.
  6. Open a pull request. The first one plans every stack.
`
