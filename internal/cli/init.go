package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/setup"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

const initHelp = `Inspect the repository and write a commented assize.yaml at its root, and an
.assize.yaml for each stack that has instances, backend files or var files.

The settings of Atlantis, Digger, Terrateam, StackOrder and conftest are
converted, and those that cannot be are listed. A table compares each project's
state and approval rule before and after.

No file is overwritten, and neither tofu nor terraform is run. If assize.yaml
exists, init shows the difference and exits 1; --diff prints it as a patch.`

const initExample = `  assize init --dry-run         # print the files without writing them
  assize init                   # write them
  assize init --diff            # print a patch that adds to existing settings
  assize init --ci github       # write a CI pipeline
  assize init --starter-pack    # also write editable rules for your providers`

type initFlags struct {
	setup.Options
	dir      string
	dryRun   bool
	pipeline pipelineFlags
}

func newInitCmd(g *globals) *cobra.Command {
	var f initFlags
	cmd := &cobra.Command{
		Use:     "init",
		Short:   "Write assize.yaml from the repository's layout and other tools' settings",
		Long:    initHelp,
		Example: initExample,
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return runInit(cmd.Context(), g, f) },
	}
	cmd.Flags().StringVarP(&f.dir, "chdir", "C", ".", "configure the repository that contains `DIR`")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "print the files instead of writing them")
	cmd.Flags().BoolVar(&f.AsPatch, "diff", false, "print a patch that adds the missing settings, and write nothing")
	cmd.MarkFlagsMutuallyExclusive("dry-run", "diff")
	cmd.Flags().BoolVar(&f.StarterPack, "starter-pack", false, "write rules for the providers in use to "+setup.StarterDir+"/")
	cmd.Flags().StringVar(&f.AtlantisRepos, "atlantis-repos", "", "also convert the Atlantis server's repos.yaml at `FILE`")
	cmd.Flags().StringVar(&f.AtlantisRepoID, "atlantis-repo-id", "", "select the entries of repos.yaml for `HOST/OWNER/NAME` instead of the remote origin")
	f.pipeline.register(cmd)
	for _, other := range []string{"diff", "starter-pack", "atlantis-repos", "atlantis-repo-id"} {
		cmd.MarkFlagsMutuallyExclusive("ci", other)
	}
	return cmd
}

func runInit(ctx context.Context, g *globals, f initFlags) error {
	cfg, err := repo.Settings(f.dir)
	if err != nil {
		return err
	}
	if f.pipeline.areGiven() {
		return writePipeline(ctx, g, cfg, f)
	}
	if f.AtlantisRepoID == "" {
		f.AtlantisRepoID = cfg.Origin(ctx)
	}
	p, err := setup.Propose(cfg.Root, f.Options)
	if err != nil {
		return err
	}
	p.UnusedPolicies = slices.DeleteFunc(p.UnusedPolicies, func(folder string) bool {
		return slices.ContainsFunc(cfg.Settings.Policies, func(used settings.Policy) bool { return strings.HasPrefix(path.Clean(used.Path)+"/", folder+"/") })
	})
	// An existing assize.yaml decides which directories are stacks, and assize stacks reports on them.
	if p.Files[0].Exists {
		p.NoStacks, p.Stateless = false, nil
	}
	if f.dryRun {
		for _, file := range p.Files {
			fmt.Fprintf(g.Out, "--- # %s\n%s", page.Visible(file.Path), page.Disarm(file.Data))
		}
		return printInitReport(g.Err, p, nil)
	}
	if f.AsPatch {
		printPatches(g.Out, p.Files)
		return printInitReport(g.Err, p, nil)
	}
	if p.Files[0].Exists {
		if !f.StarterPack {
			return reportExistingSettings(g, p)
		}
		// Write only the starter policies, because inferred stack settings could contradict the existing assize.yaml.
		p = setup.Proposal{Uncovered: p.Uncovered, Files: slices.DeleteFunc(p.Files, func(f setup.File) bool { return path.Dir(f.Path) != setup.StarterDir })}
		if !slices.ContainsFunc(cfg.Settings.Policies, func(p settings.Policy) bool { return p.Path == setup.StarterDir }) {
			p.Review = []string{fmt.Sprintf("%s is unchanged; to enforce the rules, add `- path: %s` under policies", repo.ConfigName, setup.StarterDir)}
		}
	}
	if err := setup.Write(cfg.Root, p.Files); err != nil {
		return err
	}
	return printProposal(g, p, f.Options)
}

func printProposal(g *globals, p setup.Proposal, o setup.Options) error {
	var created, kept []string
	for _, file := range p.Files {
		if file.Exists {
			kept = append(kept, file.Path)
		} else {
			created = append(created, file.Path)
		}
	}
	const shown = 20
	if len(created) > shown {
		created = append(created[:shown], fmt.Sprintf("and %d more; `git status` lists them", len(created)-shown))
	}
	next := []string{"`assize stacks` and `assize graph` show the stacks and their dependencies"}
	if !o.StarterPack {
		next = append(next, "`assize init --starter-pack` adds editable rules for your providers")
	}

	out := page.New(page.Options{})
	addInitSection(out, "Created:", created)
	addInitSection(out, "Kept unchanged:", kept)
	if _, err := out.WriteTo(g.Out); err != nil {
		return err
	}
	return printInitReport(g.Out, p, next)
}

// reportExistingSettings prints how the settings that assize init proposes differ from the existing assize.yaml, and
// returns the error that refuses to overwrite the file.
func reportExistingSettings(g *globals, p setup.Proposal) error {
	printPatches(g.Out, p.Files)
	if err := printInitReport(g.Out, p, nil); err != nil {
		return err
	}

	hint := "no difference is shown; `assize init --dry-run` prints all proposed settings"
	if slices.ContainsFunc(p.Files, func(f setup.File) bool { return f.Patch != "" }) {
		hint = "to add the settings above, repeat the command beside assize.yaml with `--diff | git apply`"
	}
	return problem.New(api.Invalid, "%s already exists; nothing was written", repo.ConfigName).
		WithHint("%s. A stack needs no init of its own, because `assize plan` runs it", hint)
}

func printPatches(w io.Writer, files []setup.File) {
	for _, file := range files {
		fmt.Fprintf(w, "%s", page.Disarm([]byte(file.Patch)))
	}
}

func addInitSection(out *page.Page, title string, lines []string) {
	if len(lines) == 0 {
		return
	}

	out.Line(0, title)
	for _, line := range lines {
		out.Prose(2, 4, page.Plain, page.Visible(line))
	}
}

// printInitReport prints the notes, the table of projects and the next steps.
func printInitReport(w io.Writer, p setup.Proposal, next []string) error {
	out := page.New(page.Options{})
	if p.NoStacks {
		addInitSection(out, "No stacks found:", []string{"A stack is a directory with a backend block, a cloud block or a lock file, or one that stacks.include of " + repo.ConfigName + " names."})
	}
	addInitSection(out, "Root modules without a backend:", describeStateless(p.Stateless))
	addInitSection(out, "Policies that are not enforced:", describeUnusedPolicies(p.UnusedPolicies))
	addInitSection(out, "Not converted:", p.Unconverted)
	addInitSection(out, "Left out:", p.LeftOut)
	addInitSection(out, "To review:", p.Review)
	addInitSection(out, "The starter pack has no rules for these providers, except its limit on deletes:", p.Uncovered)
	addInitSection(out, "Projects:", formatAccounts(p.Accounts))
	addInitSection(out, "Next:", next)
	_, err := out.WriteTo(w)
	return err
}

// describeStateless names root modules that are not stacks, and the setting that includes them.
func describeStateless(dirs []string) []string {
	if len(dirs) == 0 {
		return nil
	}
	return []string{stack.Abbreviate(dirs, 10),
		fmt.Sprintf("To make such a directory a stack with a local state, list it or a glob in %s: `stacks: {include: [%q]}`", repo.ConfigName, dirs[0])}
}

func describeUnusedPolicies(folders []string) (lines []string) {
	for _, folder := range folders {
		lines = append(lines, fmt.Sprintf("%s/: to check every plan against it, add `- path: %[1]s` under `policies:` in %s", folder, repo.ConfigName))
	}
	return lines
}

// formatAccounts returns a table with two lines for each project.
func formatAccounts(accounts []setup.Account) []string {
	if len(accounts) == 0 {
		return nil
	}

	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "\tNAME\tSTATE\tAPPROVAL RULE")
	addRow := func(kind, name string, t setup.Terms) {
		fmt.Fprintf(table, "\n%s\t%s\t%s\t%s", kind, page.Visible(cmp.Or(name, "-")), page.Visible(cmp.Or(t.State, "-")), page.Visible(cmp.Or(t.Rule, "-")))
	}
	for _, a := range accounts {
		addRow("project", a.Project, a.Before)
		addRow("→ stack", a.Stack, a.After)
		if len(a.Concerns) > 0 {
			fmt.Fprint(table, "  ! ", page.Visible(strings.Join(a.Concerns, "; ")))
		}
	}
	_ = table.Flush() // writing to a strings.Builder cannot fail
	return strings.Split(b.String(), "\n")
}
