package servercmd

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/httpbind"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newAuditListCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var most int
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List recent audit entries",
		Long:    `List an organisation's audit entries, newest first.`,
		Example: `  assize audit list --limit 200`,
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return g.auditList(cmd.Context(), r, most) },
	}
	r.AddFlags(cmd)
	r.AddJSONFlag(cmd)
	cmd.Flags().IntVar(&most, "limit", 50, "maximum number of entries; 0 for all")
	return cmd
}

func (g *globals) auditList(ctx context.Context, r *connection, most int) error {
	if most < 0 {
		return problem.New(api.Invalid, "invalid --limit %d: must be 0 or greater", most).WithHint("--limit 200, or 0 for all")
	}
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return err
	}
	entries, err := listItems[v1.AuditEntry](ctx, r, most, func(p v1.Paging) httpbind.Request {
		return v1.ListAudit{Organisation: in, Paging: p}
	})
	if err != nil {
		return err
	}
	return printTable(g, r, entries, "ENTRY,AT,WHO,ACTION,OUTCOME,OBJECT,DETAIL", func(e v1.AuditEntry) []string {
		return []string{fmt.Sprint(e.Sequence), command.FormatTime(e.At), e.Principal.Name, e.Action, e.Outcome, e.Object, auditDetail(e.Detail)}
	})
}

// auditDetail formats an entry's details: the object's name, then everything else except digests.
func auditDetail(detail map[string]string) string {
	var words []string
	if name := detail["name"]; name != "" {
		words = append(words, name)
	}
	for _, name := range slices.Sorted(maps.Keys(detail)) {
		switch value := detail[name]; {
		case name == "name" || name == "artifact" || name == "digest" || name == "md5" || value == "":
		case strings.ContainsAny(value, " \"="):
			words = append(words, name+"="+strconv.Quote(value))
		default:
			words = append(words, name+"="+value)
		}
	}
	return strings.Join(words, " ")
}

func newAuditExportCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var to string
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Export and verify an organisation's audit log",
		Long: `Export an organisation's audit log as JSON Lines. The export fails if the hash
chain is broken. Store the printed head digest separately, so that "assize audit
verify --head" can detect truncation later.`,
		Example: `  assize audit export -o audit.jsonl
  assize audit export | gzip > audit.jsonl.gz`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return g.auditExport(cmd.Context(), r, to) },
	}
	r.AddFlags(cmd)
	cmd.Flags().StringVarP(&to, "output", "o", "", "`FILE` to write, instead of standard output")
	return cmd
}

func (g *globals) auditExport(ctx context.Context, r *connection, path string) error {
	in, err := r.ResolveOrganisation(ctx)
	if err != nil {
		return err
	}
	body, err := r.Open(ctx, v1.ExportAudit{Organisation: in})
	if err != nil {
		return err
	}
	defer body.Close()
	var head identity.Entry
	write := func(out io.Writer) (err error) {
		head, err = copyEntries(out, body)
		return err
	}
	if path == "" {
		err = write(g.Out)
	} else {
		err = writePrivateFile(path, write)
	}
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(g.Err, "%d entries. Store the head digest separately: %s\n", head.Sequence, head.Digest)
	return err
}

// copyEntries copies audit entries while their hash chain is valid, and returns the last entry.
func copyEntries(out io.Writer, in io.Reader) (identity.Entry, error) {
	var log identity.Log
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, auditLineMax)
	for lines.Scan() {
		e, err := identity.DecodeEntry(lines.Bytes())
		if err == nil {
			err = log.Read(e)
		}
		if err == nil {
			_, err = fmt.Fprintf(out, "%s\n", lines.Bytes())
		}
		if err != nil {
			return identity.Entry{}, err
		}
	}
	if err := lines.Err(); err != nil {
		return identity.Entry{}, problem.New(api.Unavailable, "the export was interrupted: %w", err).WithHint("export it again")
	}
	return log.Head, nil
}

// writePrivateFile replaces the file at path with the output of write, and leaves it unchanged if
// write fails.
func writePrivateFile(path string, write func(io.Writer) error) error {
	var failure error
	err := atomicfile.WriteFunc(path, 0o600, func(w io.Writer) error {
		failure = write(w)
		return failure
	})
	if err != nil && failure == nil {
		return command.WrapWriteError(path, err)
	}
	return err
}
