package servercmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

const stateExportHelp = `Writes ORGANISATION/STACK.tfstate, with its secrets, below a new or empty DIR.
Covers the stacks that you can see in all of your organisations, or in that of
--organisation. Fails if one of their states is left out or is being applied.
See docs/operations/leave.md.`

func newStateExportCmd(g *globals) *cobra.Command {
	return g.newCommand(commandSpec{
		use: "export DIR", short: "Download the current state of every stack", long: stateExportHelp,
		args:    command.RequireOneArg("directory", "assize state export states"),
		example: "  assize state export states",
		do:      func(ctx context.Context, r *connection, args []string) error { return g.exportStates(ctx, r, args[0]) },
	})
}

// An exportedState describes one state file that "assize state export" has written.
type exportedState struct {
	File string `json:"file"` // the path within the export's directory
	v1.StateVersion
}

func (g *globals) exportStates(ctx context.Context, r *connection, dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return command.WrapWriteError(dir, err)
	}
	if entries, err := os.ReadDir(dir); err != nil || len(entries) > 0 {
		return problem.New(api.Invalid, "%s is not an empty directory", dir).WithHint("use a new one, so that no older state passes for current")
	}
	stacks, err := r.listStacksByPath(ctx)
	if err != nil {
		return err
	}
	surviving, err := r.listSurviving(ctx, false)
	if err != nil {
		return err
	}

	exported, missing := []exportedState{}, 0
	for _, x := range surviving {
		isWanted := r.Organisation == "" || strings.HasPrefix(x.Name, r.Organisation+"/")
		if x.Stack == "" && isWanted {
			fmt.Fprintf(g.Err, "%s: the stack was lost in a restore; see assize state surviving list\n", page.Visible(x.Name))
			missing++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(stacks)) {
		x := exportedState{File: name + ".tfstate"}
		unsettled := r.checkSettled(ctx, stacks[name])
		x.StateVersion, err = r.findStateVersion(ctx, stacks[name], "")
		switch {
		case slices.ContainsFunc(surviving, func(s v1.SurvivingState) bool { return s.Stack == stacks[name].ID }):
			err = errors.New("a newer state has survived a restore; see assize state surviving list")
		case err == nil:
			err = cmp.Or(g.writeExported(ctx, r, dir, x), unsettled)
		case unsettled != nil:
			err = unsettled
		case problem.Code(err) == api.NotFound:
			continue // the stack has no state on this server
		}
		if err != nil {
			fmt.Fprintf(g.Err, "%s: %s\n", page.Visible(name), page.Visible(err.Error()))
			missing++
			continue
		}
		exported = append(exported, x)
	}

	err = printTable(g, r, exported, "FILE,SERIAL,RESOURCES", func(x exportedState) []string {
		return []string{x.File, fmt.Sprint(x.Serial), fmt.Sprint(x.Resources)}
	})
	if missing > 0 {
		return problem.New(api.Refused, "the export is incomplete or outdated for %s", page.Plural(missing, "stack")).WithHint("fix the errors above, then export to a new directory")
	}
	return err
}

// listStacksByPath returns the stacks that the user can see, by ORGANISATION/NAME. It covers the organisation of
// --organisation, or else all of the user's organisations.
func (r *connection) listStacksByPath(ctx context.Context) (_ map[string]v1.Stack, err error) {
	organisations := []v1.Organisation{{Name: r.Organisation}}
	if r.Organisation == "" {
		organisations, err = listItems[v1.Organisation](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListOrganisations{Paging: p} })
	}
	byPath := map[string]v1.Stack{}
	for _, o := range organisations {
		stacks, err := listItems[v1.Stack](ctx, r, 0, func(p v1.Paging) httpbind.Request { return v1.ListStacks{Organisation: o.Name, Paging: p} })
		if err != nil {
			return nil, err
		}
		for _, s := range stacks {
			byPath[o.Name+"/"+s.Name] = s
		}
	}
	return byPath, err
}

func (g *globals) writeExported(ctx context.Context, r *connection, dir string, x exportedState) error {
	if !filepath.IsLocal(x.File) {
		return errors.New("its name is not a valid file name; use assize state pull")
	}
	path := filepath.Join(dir, x.File)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return g.downloadVersion(ctx, r, x.StateVersion, path)
}

// checkSettled returns an error if a stack's stored state may be incomplete, because an apply is queued, running or uncertain,
// or a command holds the lock.
func (r *connection) checkSettled(ctx context.Context, s v1.Stack) error {
	var held v1.Locking
	if err := r.Ask(ctx, v1.ShowLock{Stack: s.ID}, &held); err != nil {
		return err
	}
	if held.Lock != nil && held.Lock.Command {
		return fmt.Errorf("its state may be incomplete, because a command of %s holds the lock", held.Lock.Holder.Name)
	}

	var runs v1.Page[v1.Run]
	if err := r.Ask(ctx, v1.ListRuns{Stack: s.ID, Status: "apply_queued,applying,uncertain"}, &runs); err != nil || len(runs.Items) == 0 {
		return err
	}
	return fmt.Errorf("its state may be incomplete, because run %s is %s", runs.Items[0].ID, runs.Items[0].Status)
}
