package servercmd

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

const stateImportHelp = `Copy state to the server, preserving serial and lineage and creating missing
stacks. SOURCE is a file, an S3 object, or a workspace or whole organisation on
a Terraform Cloud compatible server. To copy settings and variables too, use
assize migrate.

State that is already imported is skipped, so you can rerun after an
interruption. A conflicting serial or lineage requires --force. The source is
not changed or locked: stop writing to it first.

tfe:// sources use ASSIZE_IMPORT_TOKEN or TF_TOKEN_<host>. S3 sources use the
standard AWS credentials.`

// A stateImport holds the options of an import.
type stateImport struct {
	connection
	list     string
	dryRun   bool
	force    bool
	parallel int

	standalone []string // the target names that are new, or that hide the key of a repository's stack
}

func newStateImportCmd(g *globals) *cobra.Command {
	im := &stateImport{connection: *newConnection(g)}
	cmd := &cobra.Command{
		Use:   "import [STACK] SOURCE",
		Short: "Import state from files, S3 or Terraform Cloud",
		Long:  stateImportHelp,
		Example: `  assize state import network-prod terraform.tfstate
  assize state import network-prod "s3://states/prod/network.tfstate?region=eu-central-1"
  assize state import network-prod tfe://app.terraform.io/acme/network-prod
  assize state import tfe://app.terraform.io/acme --dry-run
  assize state import --list states.txt`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, _, stop := command.WatchInterrupts(cmd.Context())
			defer stop()
			return g.stateImport(ctx, im, args)
		},
	}
	im.AddFlags(cmd)
	im.AddJSONFlag(cmd)
	cmd.Flags().StringVar(&im.list, "list", "", "`FILE` with a line for each state: STACK SOURCE")
	cmd.Flags().BoolVar(&im.dryRun, "dry-run", false, "report the outcome for each state without importing it")
	cmd.Flags().BoolVar(&im.force, "force", false, "import even if the serial or lineage conflicts with the current state")
	cmd.Flags().IntVar(&im.parallel, "parallel", 4, "number of concurrent imports")
	return cmd
}

// An importItem pairs a source state with its target stack.
type importItem struct {
	stack string
	origin.State
}

func checkParallel(n int) error {
	if n < 1 || n > 64 {
		return problem.New(api.Invalid, "invalid --parallel %d: must be from 1 to 64", n).WithHint("--parallel 4")
	}
	return nil
}

func (g *globals) stateImport(ctx context.Context, im *stateImport, args []string) error {
	if err := checkParallel(im.parallel); err != nil {
		return err
	}
	if _, err := im.ResolveOrganisation(ctx); err != nil {
		return err
	}
	all, err := im.wantedStates(ctx, args)
	if err != nil {
		return err
	}
	if len(all) == 0 {
		return problem.New(api.NotFound, "there is no state to import").WithHint("check the source, and that the token can read it")
	}
	results := g.importAll(ctx, im, all)
	if im.JSON {
		if err := page.JSON(g.Out, results); err != nil {
			return err
		}
	}
	if slices.ContainsFunc(all, func(w importItem) bool { return strings.HasPrefix(w.Source, "tfe://") }) {
		fmt.Fprintln(g.Err, stateOnlyNote)
	}
	if len(im.standalone) > 0 {
		fmt.Fprintf(g.Err, standaloneNote, page.Clip(strings.Join(im.standalone, ", "), 200))
	}
	return importError(results)
}

const standaloneNote = `Note: not a stack of a connected repository: %s. That suits a cloud or http backend.
For pull requests with the local backend, connect the repository and import into OWNER/NAME//KEY.
`

const stateOnlyNote = `Note: this command copies only state. It leaves behind variables, tags, access, policies and
workspace settings such as the execution mode, working directory and tool version.
To copy those too: assize migrate tfe://HOST/ORGANISATION --overwrite`

// wantedStates returns the states to import, from the arguments or the --list file. A target stack may appear only once,
// because its final state would otherwise be arbitrary.
func (im *stateImport) wantedStates(ctx context.Context, args []string) ([]importItem, error) {
	var all []importItem
	var err error
	switch {
	case im.list != "" && len(args) == 0:
		all, err = im.listedStates(ctx)
	case im.list == "" && len(args) == 2:
		all, err = im.findStates(ctx, args[0], args[1])
	case im.list == "" && len(args) == 1:
		all, err = im.findStates(ctx, "", args[0])
	default:
		err = problem.New(api.Invalid, "expected a stack and a source, an organisation source, or --list").
			WithHint("assize state import network-prod terraform.tfstate; more in assize state import --help")
	}
	seen := map[string]string{}
	for _, w := range all {
		key := strings.ToLower(w.stack)
		if seen[key] != "" {
			return nil, problem.New(api.Invalid, "duplicate sources for stack %s: %s and %s", w.stack, seen[key], w.Source).WithHint("choose one of them")
		}
		seen[key] = w.Source
		if err := identity.StackName().Check(w.stack); err != nil {
			return nil, problem.New(api.Invalid, "cannot import %s as stack %s: %w", w.Source, page.Visible(w.stack), err).
				WithHint("choose another stack name: assize state import STACK SOURCE")
		}
	}
	return all, err
}

// findStates returns the states at a source, each paired with its target stack. If stack is "", each state goes to the stack
// with the same name as its workspace.
func (im *stateImport) findStates(ctx context.Context, stack, source string) ([]importItem, error) {
	states, err := origin.Find(ctx, source, os.Getenv)
	if err != nil {
		return nil, err
	}
	if stack != "" && len(states) != 1 {
		return nil, problem.New(api.Invalid, "cannot import all workspaces of %s into the single stack %s", source, stack).
			WithHint("omit the stack, or specify a workspace: %s/WORKSPACE", source)
	}
	if stack != "" {
		if stack, err = im.resolveTarget(ctx, stack); err != nil {
			return nil, err
		}
	}
	var all []importItem
	for _, s := range states {
		w := importItem{stack: stack, State: s}
		if stack == "" {
			w.stack = s.Name
		}
		if w.stack == "" {
			return nil, problem.New(api.Invalid, "a stack name is required for %s", s.Source).WithHint("assize state import STACK %s", s.Source)
		}
		all = append(all, w)
	}
	return all, nil
}

// resolveTarget returns the name of the stack to import into, given a name or a key. If the target could be mistaken for a
// connected repository's stack, it records the target for a note to the user.
func (im *stateImport) resolveTarget(ctx context.Context, target string) (string, error) {
	known, err := im.stackIn(ctx, im.Organisation, target)
	switch {
	case err == nil:
		byKey, err := im.stackIn(ctx, im.Organisation, "./"+target)
		if err == nil && byKey.ID != known.ID || problem.Code(err) == api.Conflict {
			im.standalone = append(im.standalone, target)
		}
		return known.Name, nil
	case problem.Code(err) != api.NotFound:
		return "", err
	case strings.Contains(target, "//"):
		known, err = im.awaitDiscovery(ctx, target)
		return known.Name, err
	}
	im.standalone = append(im.standalone, target)
	return target, nil
}

// listedStates returns the states that the --list file names.
func (im *stateImport) listedStates(ctx context.Context) ([]importItem, error) {
	f, err := os.Open(im.list)
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read the --list file: %w", err).WithHint("--list takes a file with one line per state: STACK SOURCE")
	}
	defer f.Close()
	var all []importItem
	lines := bufio.NewScanner(f)
	for n := 1; lines.Scan(); n++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		stack, source, ok := strings.Cut(line, " ")
		if !ok {
			return nil, problem.New(api.Invalid, "%s, line %d: missing source", im.list, n).WithHint("each line must be: STACK SOURCE")
		}
		found, err := im.findStates(ctx, stack, strings.TrimSpace(source))
		if err != nil {
			return nil, problem.New(problem.Code(err), "%s, line %d: %w", im.list, n, err).WithHint("%s", problem.Hint(err))
		}
		all = append(all, found...)
	}
	return all, lines.Err()
}

// importError returns an error that counts the states not imported, or nil if there are none.
func importError(results []importResult) error {
	var first error
	n := 0
	for _, r := range results {
		if r.err != nil {
			n++
			first = cmp.Or(first, r.err)
		}
	}
	if n == 0 {
		return nil
	}
	if len(results) == 1 {
		return first
	}
	return problem.New(problem.Code(first), "%d of %s were not imported", n, page.Plural(len(results), "state")).
		WithHint("fix the errors above and run the command again; imported states are skipped")
}

// resultLine formats a result as one line.
func (i importResult) resultLine() string {
	line := i.Stack + ": " + i.Outcome
	if i.Lineage != "" || i.Serial > 0 {
		line += fmt.Sprintf(", serial %d", i.Serial)
	}
	line += " (" + i.Source + ")"
	if i.Error != "" {
		line += ": " + i.Error
	}
	return page.Visible(line)
}
