package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/settings"
)

// maxEntries limits the exceptions that are proposed for one plan.
const maxEntries = 5

// An ExceptionScope limits the exceptions that are proposed.
type ExceptionScope struct {
	Stack, Environment string // each is "" if it is not known
	Caveat             string // says what else the entries cover, if they are not limited to one stack
}

// ExceptionEntries proposes exceptions in one stack for the denials of Rego rules without a name of their own.
func ExceptionEntries(w io.Writer, verdicts []api.Verdict, stackKey string) error {
	p := newWriter(Options{})
	p.writeExceptionEntries(verdicts, ExceptionScope{Stack: stackKey})
	return p.flushTo(w)
}

func (p writer) writeExceptionEntries(verdicts []api.Verdict, scope ExceptionScope) {
	var entries []string
	for _, v := range verdicts {
		if policy.Stand(v) == api.StandsPassed {
			continue
		}
		for _, f := range v.Findings {
			if policy.Rank(f) != 0 || f.RuleName() == f.Rule || len(entries) == maxEntries {
				continue
			}
			if entry := formatEntry(f, scope); !slices.Contains(entries, entry) {
				entries = append(entries, entry)
			}
		}
	}
	if len(entries) == 0 {
		return
	}
	p.Line(2, "To accept a finding, complete its entry and add it to the exceptions file:")
	for _, entry := range entries {
		p.Line(4, page.Visible(entry))
	}
	if scope.Caveat != "" {
		p.Line(2, scope.Caveat)
	}
}

// formatEntry returns the narrowest entry that covers a finding.
func formatEntry(f api.Finding, scope ExceptionScope) string {
	// An exception's address is a glob that cannot escape *, and a literal * would cover other instances too.
	address := strings.ReplaceAll(f.Address, "*", "?")
	limits := ""
	if scope.Stack != "" {
		limits = fmt.Sprintf(" stacks: [%q],", settings.QuoteGlob(scope.Stack))
	}
	if scope.Environment != "" {
		limits += fmt.Sprintf(" environments: [%q],", strings.ReplaceAll(scope.Environment, "*", "?"))
	}
	return fmt.Sprintf(`- {rule: %q, address: %q,%s reason: "", owner: "", expires: YYYY-MM-DD}`, f.RuleID, address, limits)
}
