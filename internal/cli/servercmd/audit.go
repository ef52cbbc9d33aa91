package servercmd

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

const auditVerifyHelp = `Check offline that no entry in an audit log export was changed, removed,
inserted or reordered. FILE is JSON Lines, starting at the first entry; use -
for standard input.

To detect truncation, store the printed head digest separately and pass it to
--head next time. Exits with code 3 if verification fails.`

// auditLineMax limits the bytes in one line of an audit log export. A normal line has a few hundred bytes
// (docs/operations/audit.md#entry-format).
const auditLineMax = 1 << 20

func newAuditCmd(g *globals) *cobra.Command {
	return command.NewGroup("audit", "List, export and verify the audit log",
		newAuditListCmd(g), newAuditExportCmd(g), newAuditVerifyCmd(g))
}

func newAuditVerifyCmd(g *globals) *cobra.Command {
	var head string
	cmd := &cobra.Command{
		Use:   "verify FILE",
		Short: "Verify an export of the audit log",
		Long:  auditVerifyHelp,
		Example: `  assize audit verify audit.jsonl
  assize audit verify audit.jsonl --head sha256:9f2c...`,
		Args: command.RequireOneArg("export", "assize audit verify audit.jsonl"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("head") && !identity.IsDigest(head) {
				return problem.New(api.Invalid, "invalid --head %q: must be sha256: followed by 64 hex digits", head).WithHint("use the head digest printed by an earlier export or verification")
			}
			return runAuditVerify(g, args[0], head)
		},
	}
	cmd.Flags().StringVar(&head, "head", "", "earlier head `DIGEST` that the export must contain")
	return cmd
}

// runAuditVerify verifies the audit log export at path. head is the digest of an earlier last entry, which the export must
// contain, or "" (docs/operations/audit.md#verification).
func runAuditVerify(g *globals, path, head string) error {
	in, shown, err := g.openExport(path)
	if err != nil {
		return err
	}
	defer in.Close()
	log, found, err := readExport(in, shown, head)
	if err != nil {
		return err
	}
	if log.Head.Sequence == 0 {
		return problem.New(api.Refused, "%s contains no audit entries", shown).
			WithHint("export the audit log again")
	}
	if head != "" && !found {
		return problem.New(api.Refused, "%s does not contain the --head entry: the log was truncated or rewritten", shown).
			WithHint("compare it with the export that had this head, and keep both")
	}
	_, err = fmt.Fprintf(g.Out, "The audit log is intact.\n  entries  %d\n  first    %s\n  last     %s\n  head     %s\n",
		log.Head.Sequence, log.First.At.Format(time.RFC3339Nano), log.Head.At.Format(time.RFC3339Nano), log.Head.Digest)
	return err
}

// openExport opens a file, or standard input for -, and returns its display name.
func (g *globals) openExport(path string) (in io.ReadCloser, shown string, err error) {
	if path == "-" {
		return io.NopCloser(g.In), "standard input", nil
	}
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, "", problem.New(api.NotFound, "%s does not exist", path).WithHint("specify an audit log export")
	}
	if err != nil {
		return nil, "", unreadExport(path, err)
	}
	return file, path, nil
}

// readExport reads an audit log export, and fails at the first entry that breaks the hash chain. It reads line by line,
// because an export may exceed memory. found reports whether head is the digest of an entry.
func readExport(in io.Reader, shown, head string) (log identity.Log, found bool, err error) {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, auditLineMax)
	n := 0
	for lines.Scan() {
		n++
		e, err := identity.DecodeEntry(lines.Bytes())
		if err == nil {
			err = log.Read(e)
		}
		if err != nil {
			return log, false, problem.New(problem.Code(err), "%s, line %d: %w", shown, n, err).WithHint("%s", problem.Hint(err))
		}
		found = found || e.Digest == head
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return log, false, problem.New(api.Refused, "%s, line %d: invalid audit entry: longer than 1 MiB", shown, n+1).
			WithHint("the preceding entries are intact")
	case err != nil:
		return log, false, unreadExport(shown, err)
	}
	return log, found, nil
}

// unreadExport returns the error for an audit log export that cannot be read. It strips the os package's prefix from the
// cause, because that prefix repeats the path.
func unreadExport(shown string, err error) error {
	var at *fs.PathError
	if errors.As(err, &at) {
		err = at.Err
	}
	return problem.New(api.Invalid, "%s cannot be read: %w", shown, err).
		WithHint("specify an audit log export file, or - for standard input")
}
