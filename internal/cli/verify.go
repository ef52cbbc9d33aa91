package cli

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/evidence"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newVerifyCmd(g *globals) *cobra.Command {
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
		Args: command.RequireOneArg("evidence file", "assize verify evidence.json --key assize.pub"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if keyFile == "" {
				return problem.New(api.Invalid, "--key is required").WithHint("assize run public-key > assize.pub")
			}
			key, errKey := command.ReadEvidenceFile(keyFile)
			data, errData := command.ReadEvidenceFile(args[0])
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

func printEvidence(g *globals, e evidence.Predicate) error {
	p := page.New(g.PageOptions())
	line := func(label, format string, values ...any) {
		p.Line(2, fmt.Sprintf("%-10s%s", label, page.Visible(fmt.Sprintf(format, values...))))
	}
	p.Line(0, page.Visible(fmt.Sprintf("Verified the signature for %s of %s/%s", e.Run, e.Organisation, e.Stack)))
	line("status", "%s at %s, started by %s", e.Status, command.FormatTime(e.Ended), e.Creator.Name)
	line("source", "%s", e.Source.Configuration)
	if e.Source.Commit != "" {
		line("commit", "%s in %s", e.Source.Commit, e.Source.Repository)
	}
	if e.Source.MergedWith != "" {
		line("merged", "with base %s", e.Source.MergedWith)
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
		if e.Review.Rule.Required > 0 { // omit the count for a pull request's reviews, which are counted elsewhere
			line("approvals", "%d counted, %d required", e.Approvers, e.Review.Rule.Required)
		}
		for _, a := range e.Review.Approvals {
			by := a.By.Name
			if a.Automatic {
				by += " (auto-apply)"
			}
			line("confirmed", "by %s at %s", by, command.FormatTime(a.At))
		}
	}
	if rule := e.ApprovalRule; rule != nil {
		line("approved", "by the rule %s of commit %s", rule.ID, rule.Commit)
	}
	if e.StateAfter.ID != "" {
		line("state", "serial %d, %s", e.StateAfter.Serial, e.StateAfter.Digest)
	}
	_, err := p.WriteTo(g.Out)
	return err
}
