package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report/page"
)

// maxEntries limits the exceptions that are proposed for one plan.
const maxEntries = 5

// ExceptionEntries proposes exceptions in one stack for the denials of Rego rules without a name of their own.
func ExceptionEntries(w io.Writer, verdicts []api.Verdict, stackKey string) error {
	p := newWriter(Options{})
	p.writeExceptionEntries(verdicts, stackKey)
	return p.flushTo(w)
}

func (p writer) writeExceptionEntries(verdicts []api.Verdict, stackKey string) {
	var entries []string
	for _, v := range verdicts {
		if policy.Stand(v) == api.StandsPassed {
			continue
		}
		for _, f := range v.Findings {
			if policy.Rank(f) != 0 || f.RuleName() == f.Rule || len(entries) == maxEntries {
				continue
			}
			if entry := formatEntry(f, stackKey); !slices.Contains(entries, entry) {
				entries = append(entries, entry)
			}
		}
	}
	if len(entries) > 0 {
		p.Line(2, "To accept a finding, complete its entry and add it to the exceptions file:")
	}
	for _, entry := range entries {
		p.Line(4, page.Visible(entry))
	}
}

var stackGlobEscaper = strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`, "{", `\{`)

// formatEntry returns the narrowest entry that covers a finding. stackKey is "" if the plan has no known stack.
func formatEntry(f api.Finding, stackKey string) string {
	// An exception's address is a glob that cannot escape *, and a literal * would cover other instances too.
	address := strings.ReplaceAll(f.Address, "*", "?")
	stacks := ""
	if stackKey != "" {
		stacks = fmt.Sprintf(" stacks: [%q],", stackGlobEscaper.Replace(stackKey))
	}
	return fmt.Sprintf(`- {rule: %q, address: %q,%s reason: "", owner: "", expires: YYYY-MM-DD}`, f.RuleID, address, stacks)
}
