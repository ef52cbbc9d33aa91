package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/tofu"
)

const ciRecoverHelp = `If an apply job cannot write a state, it keeps it on origin and holds the stack. This
command pushes that state to the backend, unless the backend has a newer one, and ends
the hold. It needs $` + ci.KeyVariable + `, the apply's credentials and the right to push.

With --unlock, release the state lock that a lost runner has left instead.`

const manualRecoveryHint = "get the file with --export DIR, repair the state with `assize exec`, and end the hold with --discard"

type ciRecovery struct {
	ciCommand
	discard bool
	unlock  bool
	lockID  string
	export  string // the directory to export the unsaved state to
}

func newCIRecoverCmd(g *globals) *cobra.Command {
	const example = "assize ci recover app:prod --branch main"
	c := &ciRecovery{ciCommand: ciCommand{g: g}}
	cmd := &cobra.Command{
		Use:     "recover STACK",
		Short:   "Restore or discard a state that an apply job could not write, or unlock one",
		Long:    ciRecoverHelp,
		Example: "  " + example,
		Args:    command.RequireOneArg("stack", example),
		RunE: func(cmd *cobra.Command, args []string) error {
			// Trim spaces, because a manual pipeline run passes its input exactly as typed.
			key := strings.TrimSpace(args[0])
			if c.unlock {
				return c.releaseLock(cmd.Context(), key)
			}
			if c.lockID != "" {
				return problem.New(api.Invalid, "--lock-id needs --unlock")
			}
			return c.recoverStack(cmd.Context(), key)
		},
	}
	c.addJobFlags(cmd)
	cmd.Flags().BoolVar(&c.discard, "discard", false, "delete the unsaved state instead; resources that only it has are then unmanaged")
	cmd.Flags().StringVar(&c.export, "export", "", "only write the unsaved state to `DIR`, unencrypted")
	cmd.Flags().BoolVar(&c.unlock, "unlock", false, "release the stack's state lock instead")
	cmd.Flags().StringVar(&c.lockID, "lock-id", "", "with --unlock: the `ID` of the lock (default $"+ci.AcceptVariable+")")
	cmd.MarkFlagsMutuallyExclusive("discard", "export")
	g.addToolFlags(cmd, "var", "var-file", "backend-config")
	return cmd
}

func (c *ciRecovery) recoverStack(ctx context.Context, key string) error {
	if err := cmp.Or(c.prepare(ctx), c.requireBranch()); err != nil {
		return err
	}
	h, err := c.job.ReadHistory(ctx)
	if err != nil {
		return err
	}
	held := slices.DeleteFunc(h.Record.Keys(), func(key string) bool { return len(h.Record.Of(key).Unsaved) == 0 })
	if !slices.Contains(held, key) {
		return problem.New(api.NotFound, "%.200q has no unsaved state on %s", key, c.job.Branch).
			WithHint("stacks that have one: %s", cmp.Or(stack.Abbreviate(held, 20), "none"))
	}

	unsaved, restored, outcome := c.unsavedStates(&h), "", "Discarded"
	if !c.discard {
		if err := c.plans.CheckKey(); err != nil {
			return err
		}
		states, err := unsaved.Read(ctx, key)
		if err != nil {
			return err
		}
		if c.export != "" {
			return c.exportStates(states)
		}
		current, err := c.followRename(ctx, key, h)
		if err != nil {
			return replaceHint(err, manualRecoveryHint)
		}
		if restored, err = c.restoreState(ctx, current, unsaved, states); err != nil {
			return err
		}
		outcome = "Restored"
	}
	if err := unsaved.Release(ctx, key, restored); err != nil {
		return err
	}
	fmt.Fprintf(c.g.Out, "%s the unsaved state of %s.\nNext: run the pipeline again.\n", outcome, key)
	return nil
}

// followRename returns today's key of a stack whose directory may have been renamed since its apply.
func (c *ciRecovery) followRename(ctx context.Context, key string, h ci.History) (string, error) {
	r, err := repo.Open(ctx, c.choice.dir)
	if err != nil || slices.Contains(keyNames(r.Keys()), key) {
		return key, err
	}
	affected, err := r.AffectedKeys(ctx, h.Record.Of(key).Started)
	for _, k := range affected {
		if former := (stack.Key{Path: r.FormerDirs[k.Path], Instance: k.Instance}); former.String() == key {
			return k.String(), nil
		}
	}
	return key, err
}

func (c *ciRecovery) exportStates(states map[string][]byte) error {
	if err := os.MkdirAll(c.export, 0o700); err != nil {
		return err
	}
	for id, state := range states {
		file := filepath.Join(c.export, filepath.Base(id)+".tfstate")
		if err := os.WriteFile(file, state, 0o600); err != nil {
			return err
		}
		fmt.Fprintf(c.g.Out, "Wrote %s, which contains secrets.\n", file)
	}
	return nil
}

// restoreState pushes a stack's unsaved state to its backend, and returns that state's ID. The tool checks the state's
// lineage and serial.
func (c *ciRecovery) restoreState(ctx context.Context, key string, unsaved ci.UnsavedStates, states map[string][]byte) (string, error) {
	j, err := stackRef{dir: c.choice.dir, key: key}.openJob(c.g, settings.Apply)
	if err != nil {
		return "", replaceHint(err, manualRecoveryHint)
	}
	ctx, _, stop := c.g.attachJob(ctx, j, false)
	defer stop()
	j.Stack.Console.Terse = true
	if err := j.Stack.ResolveTool(ctx); err != nil {
		return "", err
	}
	current, err := j.Stack.PullState(ctx)
	if err != nil {
		return "", err
	}
	j.Stack.Wrapper.Leave()
	id := unsaved.Choose(states, current)
	if id == "" {
		return "", problem.New(api.Conflict, "the unsaved state may be that of another instance of %s", j.Key.Path).
			WithHint("recover the other instances first; or " + manualRecoveryHint)
	}

	push, err := tofu.ParseCommandLine([]string{"state", "push", "-"})
	if err != nil {
		return "", err
	}
	c.g.In = bytes.NewReader(states[id])
	if err := c.g.execIn(ctx, j, push, true); err != nil {
		c.g.printError(err)
		return "", problem.New(api.Unavailable, "the state of %s was not restored", key).
			WithHint("release a leftover lock with `assize exec%s -- force-unlock ID`; if the backend has a newer state, %s", quoteAll(key), manualRecoveryHint)
	}
	return id, nil
}
