package cli

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/evidence"
	"github.com/assize-iac/assize/internal/problem"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/textfile"
)

func newRunEvidenceCmd(g *Globals) *cobra.Command {
	return g.runCommand(asking{
		use: "evidence RUN", short: "Export signed evidence for a run that has ended",
		long:    `Prints an in-toto statement in a DSSE envelope. Check it with "assize verify".`,
		example: `  assize run evidence RUN > evidence.json`,
	}, func(ctx context.Context, r *remote, found v1.Run) error {
		var doc v1.Evidence
		if err := r.Ask(ctx, v1.ShowEvidence{Run: found.ID}, &doc); err != nil {
			return err
		}
		return page.JSON(g.Out, doc)
	})
}

func newRunPublicKeyCmd(g *Globals) *cobra.Command {
	return g.command(asking{
		use: "public-key", short: "Print the public key that verifies the server's evidence", site: true, args: cobra.NoArgs,
		example: `  assize run public-key > assize.pub`,
		do: func(ctx context.Context, r *remote, _ []string) error {
			var key v1.EvidenceKey
			if err := r.Ask(ctx, v1.ShowEvidenceKey{}, &key); err != nil {
				return err
			}
			if r.json {
				return page.JSON(g.Out, key)
			}
			_, err := io.WriteString(g.Out, key.PEM)
			return err
		},
	})
}

func newVerifyCmd(g *Globals) *cobra.Command {
	var keyFile string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "verify FILE",
		Short: "Verify a run's signed evidence offline",
		Long: `Check that the server with the given public key signed the evidence in FILE, and
show what it records. Failed runs have valid evidence too: use --status to
require an outcome. Exits with code 3 if verification fails.`,
		Example: `  assize verify evidence.json --key assize.pub
  assize verify evidence.json --key assize.pub --status applied --state net.tfstate`,
		Args: exactlyOne("evidence file", "assize verify evidence.json --key assize.pub"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if keyFile == "" {
				return problem.New(api.Invalid, "--key is required").WithHint("assize run public-key > assize.pub")
			}
			key, errKey := readEvidenceFile(keyFile)
			data, errData := readEvidenceFile(args[0])
			if err := cmp.Or(errData, errKey); err != nil {
				return err
			}
			s, err := evidence.Verify(cmd.Context(), data, key)
			if err != nil {
				return err
			}
			if err := checkEvidenceFlags(cmd, s.Predicate); err != nil {
				return err
			}
			if asJSON {
				return page.JSON(g.Out, s)
			}
			return printEvidence(g, s.Predicate)
		},
	}
	cmd.Flags().StringVar(&keyFile, "key", "", "`FILE` with the server's public key")
	cmd.Flags().String("status", "", "require this run `STATUS`, such as applied")
	cmd.Flags().String("commit", "", "require this full commit `SHA`")
	cmd.Flags().String("state", "", "require that this `FILE` from \"assize state pull\" is the run's resulting state")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the verified statement as JSON")
	return cmd
}

func readEvidenceFile(path string) ([]byte, error) {
	const limit = 16 << 20
	var data []byte
	f, err := os.Open(path)
	if err == nil {
		defer f.Close()
		data, err = io.ReadAll(io.LimitReader(f, limit+1))
	}
	if len(data) > limit {
		return nil, problem.New(api.TooLarge, "%s exceeds 16 MiB", path)
	}
	if err == nil {
		data, err = textfile.ToUTF8(data)
	}
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read %s: %w", path, err)
	}
	return data, nil
}

// checkEvidenceFlags compares the evidence with each flag that was given. An empty value,
// as from an unset shell variable, never matches.
func checkEvidenceFlags(cmd *cobra.Command, p evidence.Predicate) (err error) {
	for _, c := range []struct{ flag, recorded string }{{"status", string(p.Status)}, {"commit", p.Source.Commit}, {"state", p.StateAfter.Digest}} {
		if !cmd.Flags().Changed(c.flag) {
			continue
		}
		want := cmd.Flag(c.flag).Value.String()
		if c.flag == "state" {
			if want, err = hashStateFile(want); err != nil {
				return problem.New(api.Invalid, "cannot read --state: %w", err)
			}
		}
		if want == "" || want != c.recorded {
			return problem.New(api.Refused, "the evidence is authentic, but its %s is %q, not %q", c.flag, c.recorded, want)
		}
	}
	return nil
}

func hashStateFile(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	return fmt.Sprintf("sha256:%x", hash.Sum(nil)), err
}

func printEvidence(g *Globals, e evidence.Predicate) error {
	p := page.New(g.pageOptions())
	line := func(label, format string, values ...any) {
		p.Line(2, fmt.Sprintf("%-10s%s", label, page.Visible(fmt.Sprintf(format, values...))))
	}
	p.Line(0, page.Visible(fmt.Sprintf("Verified the signature for %s of %s/%s", e.Run, e.Organisation, e.Stack)))
	line("status", "%s at %s, started by %s", e.Status, moment(e.Ended), e.Creator.Name)
	line("source", "%s", e.Source.Configuration)
	if e.Source.Commit != "" {
		line("commit", "%s in %s", e.Source.Commit, e.Source.Repository)
	}
	if e.Plan != nil {
		line("tool", "%s %s", e.Tool.Name, e.Tool.Version)
		line("plan", "%s", e.Plan.Digest)
	}
	if e.PolicyResults == nil {
		line("policy", "none evaluated")
	} else {
		for _, r := range e.PolicyResults.Results {
			line("policy", "%s (%s): %s", r.Policy, r.Enforcement, r.Outcome)
		}
	}
	for _, o := range e.Overrides {
		line("override", "%s by %s: %s", o.Policy, o.Actor, o.Justification)
	}
	if e.Review != nil {
		line("approvals", "%d counted, %d required", e.Approvers, e.Review.Rule.Required)
		for _, a := range e.Review.Approvals {
			by := a.By.Name
			if a.Automatic {
				by += " (auto-apply)"
			}
			line("confirmed", "by %s at %s", by, moment(a.At))
		}
	}
	if e.StateAfter.ID != "" {
		line("state", "serial %d, %s", e.StateAfter.Serial, e.StateAfter.Digest)
	}
	_, err := p.WriteTo(g.Out)
	return err
}
