package servercmd

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newStateQuarantineCmd(g *globals) *cobra.Command {
	return command.NewGroup("quarantine", "Inspect and recover rejected state uploads",
		newQuarantineListCmd(g), newQuarantinePullCmd(g), newQuarantineImportCmd(g))
}

func newQuarantineListCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	cmd := &cobra.Command{
		Use:   "list STACK",
		Short: "List a stack's rejected state uploads",
		Long: `List a stack's rejected state uploads, newest first, with the sender and the
reason.`,
		Example: `  assize state quarantine list network-prod`,
		Args:    command.RequireOneArg("stack", "assize state quarantine list network-prod"),
		RunE:    func(cmd *cobra.Command, args []string) error { return g.quarantineList(cmd.Context(), r, args[0]) },
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	return cmd
}

func (g *globals) quarantineList(ctx context.Context, r *connection, called string) error {
	s, err := r.findStack(ctx, called)
	if err != nil {
		return err
	}
	refused, err := listItems[v1.Quarantined](ctx, r, 0, func(p v1.Paging) httpbind.Request {
		return v1.ListQuarantine{Stack: s.ID, Paging: p}
	})
	if err != nil {
		return err
	}
	return printTable(g, r, refused, "ID,AT,BY,REASON,SERIAL,SIZE", func(q v1.Quarantined) []string {
		return []string{q.ID, command.FormatTime(q.At), q.Writer.Name, q.Reason, fmt.Sprint(q.Serial), fmt.Sprint(q.Size)}
	})
}

func newQuarantinePullCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var to string
	cmd := &cobra.Command{
		Use:     "pull ID",
		Short:   "Download a rejected state upload",
		Long:    `Download a rejected state upload to compare it with the current state.`,
		Example: `  assize state quarantine pull qua_3fS0... -o refused.tfstate`,
		Args:    command.RequireOneArg("quarantine ID", "assize state quarantine pull qua_3fS0..."),
		RunE: func(cmd *cobra.Command, args []string) error {
			return g.downloadTo(cmd.Context(), r, v1.DownloadQuarantined{Quarantined: args[0]}, to)
		},
	}
	r.AddFlags(cmd)
	cmd.Flags().StringVarP(&to, "output", "o", "", "`FILE` to write, instead of standard output")
	return cmd
}

// downloadTo downloads content to a private file or to standard output.
func (g *globals) downloadTo(ctx context.Context, r *connection, in httpbind.Request, path string) error {
	if err := r.Connect(); err != nil {
		return err
	}
	body, err := r.Open(ctx, in)
	if err != nil {
		return err
	}
	defer body.Close()
	write := func(out io.Writer) error {
		if _, err := io.Copy(out, body); err != nil {
			return problem.New(api.Unavailable, "the download was interrupted: %w", err).WithHint("run the command again")
		}
		return nil
	}
	if path == "" {
		return write(g.Out)
	}
	return writePrivateFile(path, write)
}

func newQuarantineImportCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	cmd := &cobra.Command{
		Use:   "import ID",
		Short: "Import a rejected upload as the current state",
		Long: `Import a rejected upload as a new state version. The current version stays in
the history.`,
		Example: `  assize state quarantine import qua_3fS0...`,
		Args:    command.RequireOneArg("quarantine ID", "assize state quarantine import qua_3fS0..."),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, _, stop := command.WatchInterrupts(cmd.Context())
			defer stop()
			return g.quarantineImport(ctx, r, args[0])
		},
	}
	r.AddFlags(cmd)
	return cmd
}

func (g *globals) quarantineImport(ctx context.Context, r *connection, id string) error {
	if err := r.Connect(); err != nil {
		return err
	}
	var q v1.Quarantined
	if err := r.Ask(ctx, v1.ShowQuarantined{Quarantined: id}, &q); err != nil {
		return err
	}
	s, err := r.findStack(ctx, q.Stack)
	if err != nil {
		return err
	}
	var v v1.StateVersion
	err = r.withLock(ctx, s, "state quarantine import", func(key string) error {
		return r.Ask(ctx, v1.ImportQuarantined{Quarantined: id, Key: key}, &v)
	})
	if err != nil {
		return addLockHint(err, s)
	}
	_, err = fmt.Fprintf(g.Out, "%s is at serial %d: %s\n", s.Name, v.Serial, v.ID)
	return err
}
