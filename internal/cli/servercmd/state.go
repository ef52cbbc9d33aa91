package servercmd

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newStatePullCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var to, version string
	cmd := &cobra.Command{
		Use:   "pull STACK",
		Short: "Download a stack's state",
		Long: `Download a stack's state file, including its secrets, to standard output or to a
file that only you can read.`,
		Example: `  assize state pull network-prod -o network.tfstate
  assize state pull network-prod --version sv_4rB1...`,
		Args: command.RequireOneArg("stack", "assize state pull network-prod"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return g.statePull(cmd.Context(), r, args[0], version, to)
		},
	}
	r.AddFlags(cmd)
	cmd.Flags().StringVar(&version, "version", "", "download an earlier `VERSION`, by number or ID")
	cmd.Flags().StringVarP(&to, "output", "o", "", "`FILE` to write, instead of standard output")
	return cmd
}

func (g *globals) statePull(ctx context.Context, r *connection, called, version, path string) error {
	s, err := r.findStack(ctx, called)
	if err != nil {
		return err
	}
	v, err := r.findStateVersion(ctx, s, version)
	if err != nil {
		return err
	}
	return g.downloadVersion(ctx, r, v, path)
}

// downloadVersion writes a state version to a private file, or to standard output if path is empty. It fails if the download
// does not match the version's MD5.
func (g *globals) downloadVersion(ctx context.Context, r *connection, v v1.StateVersion, path string) error {
	body, err := r.Open(ctx, v1.DownloadState{Version: v.ID})
	if err != nil {
		return err
	}
	defer body.Close()
	write := func(out io.Writer) error {
		sum := md5.New() //nolint:gosec // the API uses MD5 only to detect a damaged transfer
		if _, err := io.Copy(io.MultiWriter(out, sum), body); err != nil {
			return problem.New(api.Unavailable, "the state download was interrupted: %w", err).WithHint("pull it again")
		}
		if hex.EncodeToString(sum.Sum(nil)) != v.MD5 {
			return problem.New(api.Internal, "the downloaded state does not match its md5").WithHint("pull it again; if the error persists, contact the server operator")
		}
		return nil
	}
	if path == "" {
		return write(g.Out)
	}
	return writePrivateFile(path, write)
}

// findStateVersion returns the stack's state version with this ID or number, or the current version if called is "".
func (r *connection) findStateVersion(ctx context.Context, s v1.Stack, called string) (v1.StateVersion, error) {
	var v v1.StateVersion
	if called == "" {
		return v, r.Ask(ctx, v1.CurrentState{Stack: s.ID}, &v)
	}
	id, err := r.versionID(ctx, s, called)
	if err == nil {
		err = r.Ask(ctx, v1.ShowStateVersion{Version: id}, &v)
	}
	if err == nil && v.Stack != s.ID {
		err = problem.New(api.NotFound, "this version does not belong to %s", s.Name)
	}
	if err != nil && problem.Code(err) == api.NotFound {
		return v, problem.New(api.NotFound, "%s has no version %s", s.Name, called).WithHint("use a NUMBER or ID from: assize state versions %s", s.Name)
	}
	return v, err
}

// versionID returns the ID of the version with this number. A non-numeric argument is taken as an ID.
func (r *connection) versionID(ctx context.Context, s v1.Stack, called string) (string, error) {
	number, err := strconv.ParseInt(called, 10, 64)
	if err != nil {
		return called, nil
	}
	for v, err := range client.All[v1.StateVersion](ctx, r.Client, func(p v1.Paging) httpbind.Request {
		return v1.ListStateVersions{Stack: s.ID, Paging: p}
	}) {
		if err != nil {
			return "", err
		}
		if v.Sequence == number && number > 0 {
			return v.ID, nil
		}
	}
	return "", problem.New(api.NotFound, "state version not found")
}

func newStatePushCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var force bool
	cmd := &cobra.Command{
		Use:   "push STACK FILE",
		Short: "Upload a new state version",
		Long: `Lock a stack, upload FILE (- for standard input) and unlock it. The state must
have the current lineage and a higher serial. Pushing the same file again
changes nothing. Rejected uploads are stored in quarantine.`,
		Example: `  assize state push network-prod network.tfstate
  assize state push network-prod network.tfstate --force`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return problem.New(api.Invalid, "expected two arguments: a stack and a file").WithHint("assize state push network-prod network.tfstate")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, _, stop := command.WatchInterrupts(cmd.Context())
			defer stop()
			return g.statePush(ctx, r, args[0], args[1], force)
		},
	}
	r.AddFlags(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "write even if the serial or lineage conflicts with the current state")
	return cmd
}

func (g *globals) statePush(ctx context.Context, r *connection, called, path string, force bool) error {
	s, err := r.findStack(ctx, called)
	if err != nil {
		return err
	}
	in := v1.PushState{Stack: s.ID, Force: force, Body: g.In}
	if path != "-" {
		file, err := os.Open(path)
		if err == nil {
			defer file.Close()
			in.Body = file
			in.MD5, err = sumOf(file)
		}
		if err != nil {
			return problem.New(api.Invalid, "the state cannot be read: %w", err).WithHint("specify a state file, or - for standard input")
		}
	}
	var v v1.StateVersion
	err = r.withLock(ctx, s, "state push", func(key string) error {
		in.Key = key
		return r.Ask(ctx, in, &v)
	})
	if err != nil {
		return addLockHint(err, s)
	}
	_, err = fmt.Fprintf(g.Out, "%s is at serial %d: %s\n", s.Name, v.Serial, v.ID)
	return err
}

// sumOf returns the MD5 of a seekable file and rewinds it. It returns "" for other files.
func sumOf(f *os.File) (string, error) {
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return "", err
	}
	sum := md5.New() //nolint:gosec // the API uses MD5 only to detect a damaged transfer
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	_, err := f.Seek(0, io.SeekStart)
	return hex.EncodeToString(sum.Sum(nil)), err
}

func newStateVersionsCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var most int
	cmd := &cobra.Command{
		Use:   "versions STACK",
		Short: "List a stack's state versions",
		Long: `List a stack's state versions, newest first. A version without a number was
never finalized.`,
		Example: `  assize state versions network-prod`,
		Args:    command.RequireOneArg("stack", "assize state versions network-prod"),
		RunE: func(cmd *cobra.Command, args []string) error {
			return g.stateVersions(cmd.Context(), r, args[0], most)
		},
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	cmd.Flags().IntVar(&most, "limit", 50, "maximum number of versions; 0 for all")
	return cmd
}

func (g *globals) stateVersions(ctx context.Context, r *connection, called string, most int) error {
	s, err := r.findStack(ctx, called)
	if err != nil {
		return err
	}
	versions, err := listItems[v1.StateVersion](ctx, r, most, func(p v1.Paging) httpbind.Request {
		return v1.ListStateVersions{Stack: s.ID, Paging: p}
	})
	if err != nil {
		return err
	}
	return printTable(g, r, versions, "NUMBER,ID,SERIAL,SIZE,RESOURCES,CREATED,BY", func(v v1.StateVersion) []string {
		number := ""
		if v.Sequence > 0 {
			number = fmt.Sprint(v.Sequence)
		}
		return []string{number, v.ID, fmt.Sprint(v.Serial), fmt.Sprint(v.Size), fmt.Sprint(v.Resources), command.FormatTime(v.Created), v.Writer.Name}
	})
}

func newStateRollbackCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	cmd := &cobra.Command{
		Use:   "rollback STACK VERSION",
		Short: "Restore an earlier state version",
		Long: `Restore an earlier state version as a new version. VERSION is a number or ID
from "assize state versions". Infrastructure is not changed, so run a plan
afterwards.`,
		Example: `  assize state rollback network-prod 41
  assize state rollback network-prod sv_4rB1...`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 2 {
				return problem.New(api.Invalid, "expected two arguments: a stack and a version").WithHint("to list versions: assize state versions network-prod")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, _, stop := command.WatchInterrupts(cmd.Context())
			defer stop()
			return g.stateRollback(ctx, r, args[0], args[1])
		},
	}
	r.AddFlags(cmd)
	return cmd
}

func (g *globals) stateRollback(ctx context.Context, r *connection, called, id string) error {
	s, err := r.findStack(ctx, called)
	if err != nil {
		return err
	}
	old, err := r.findStateVersion(ctx, s, id)
	if err != nil {
		return err
	}
	var v v1.StateVersion
	err = r.withLock(ctx, s, "state rollback", func(key string) error {
		return r.Ask(ctx, v1.RollbackState{Version: old.ID, Key: key}, &v)
	})
	if err != nil {
		return addLockHint(err, s)
	}
	_, err = fmt.Fprintf(g.Out, "Rolled back %s to %s, serial %d: %s\n", s.Name, old.ID, v.Serial, v.ID)
	return err
}
