// Package show prints plans and their differences for a terminal, with sensitive values masked.
package show

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/state/statemove"
)

// A planSheet is the summary of one plan while it is laid out.
type planSheet struct {
	*sheet
	plan *plan.Plan
}

// sections lists the kinds of changes, the most dangerous first.
var sections = []struct {
	kind, title string
	color       page.Color
}{
	{"destroy", "Destroy", page.Red},
	{"replace", "Replace", page.Red},
	{"forget", "Forget: no longer managed, not destroyed", page.Yellow},
	{"update", "Update in place", page.Yellow},
	{"create", "Create", page.Green},
	{"import", "Import", page.Cyan},
	{"move", "Move", page.Cyan},
	{"action", "Invoke actions", page.Yellow},
	{"read", "Read during apply", page.Cyan},
	{"deferred", "Deferred to another plan", page.Yellow},
	{"drift", "Changed outside the configuration", page.Yellow},
	{"ignored", "Changed outside, and ignored", page.Plain},
	{"output", "Outputs", page.Plain},
}

// Plan writes the summary of a plan (docs/reference/report.md#show-a-plan).
func Plan(w io.Writer, p *plan.Plan, o Options) error {
	s := planSheet{&sheet{Page: page.New(o.Options), Options: o}, p}
	s.writeOrigin()
	s.writeCounts()
	s.writeChecks()
	items, inherited := splitInherited(review.Items(p, nil, o.reviewOptions()))
	for _, section := range sections {
		if section.kind == "drift" {
			for _, kind := range sections {
				s.writeSection("Inherited: "+strings.ToLower(kind.title), kind.color, inherited, kind.kind)
			}
		}
		s.writeSection(section.title, section.color, items, section.kind)
	}
	s.writeModules()
	s.writeFooter()
	_, err := s.WriteTo(w)
	return err
}

// safeText makes plan text safe to print. It redacts first, because a truncated or escaped secret would
// not be found.
func (s planSheet) safeText(text string) string { return page.Visible(s.plan.Redact(text)) }

// safeAddress escapes a plan address for display, and redacts it as findings do
// (docs/reference/plans.md#sensitive-values).
func (s planSheet) safeAddress(text string) string { return page.Visible(s.plan.RedactAddress(text)) }

// safeAddresses applies safeAddress to each address and joins the results.
func (s planSheet) safeAddresses(texts []string) string {
	var out []string
	for _, text := range texts {
		out = append(out, s.safeAddress(text))
	}
	return strings.Join(out, ", ")
}

// writeOrigin prints the tool that made the plan, the time, and flags such as -target. The flags precede the changes,
// so that a partial plan is not mistaken for the whole change. They come from the caller and not from the plan's JSON
// (see [plan.Flags]).
func (s planSheet) writeOrigin() {
	line := "Plan by " + s.toolName() + s.safeText(s.plan.ToolVersion)
	if s.plan.Created != "" {
		line += ", made " + s.safeText(s.plan.Created)
	}
	s.Line(0, s.Paint(page.Bold, line))
	f := s.plan.Flags
	for _, text := range statemove.Describe(f.Moves) {
		s.Line(0, page.Visible(text)+".")
	}
	if f.Destroy {
		s.Line(0, "Made with -destroy: it destroys every resource in the state.")
	}
	if f.RefreshOnly {
		s.Line(0, "Made with -refresh-only: it changes only the state.")
	}
	if len(f.Targets) > 0 {
		s.Line(0, "Made with -target: it is not the whole change. Targets: "+s.safeAddresses(f.Targets))
	}
	if len(f.Exclude) > 0 {
		s.Line(0, "Made with -exclude: it is not the whole change. Excluded: "+s.safeAddresses(f.Exclude))
	}
	if f.Invoke != "" {
		s.Line(0, "Made with -invoke: it changes no resource, and runs only "+s.safeAddresses([]string{f.Invoke}))
	}
	if f.SkipRefresh {
		s.Line(0, "Made with -refresh=false: changes made outside the configuration are not seen.")
	}
	if f.Unrefreshed > 0 {
		s.Line(0, "Made with -minimal-refresh: "+f.DescribeUnrefreshed()+".")
	}
	if len(f.Replace) > 0 {
		s.Line(0, "Made with -replace: "+s.safeAddresses(f.Replace))
	}
	if s.plan.Complete != nil && !*s.plan.Complete {
		s.Line(0, "Not complete: after it is applied, another plan is needed.")
	}
}

// toolName infers the tool's name from the plan, if possible. Both write their version as
// terraform_version, but they have different registries, and only Terraform reports whether a plan
// is complete.
func (s planSheet) toolName() string {
	if s.plan.Complete != nil {
		return "Terraform "
	}
	for _, c := range s.plan.Changes {
		if strings.HasPrefix(c.Provider, "registry.opentofu.org/") {
			return "OpenTofu "
		}
	}
	return "OpenTofu or Terraform "
}

// writeCounts prints the plan's counts, which help a reader weigh an unexpected change.
func (s planSheet) writeCounts() {
	sum := s.plan.Summary()
	line := page.Tally(sum) + page.DescribeCauseCounts(s.plan.CountCauses())
	if !page.HasTally(sum) && slices.ContainsFunc(s.plan.Outputs, func(o plan.Output) bool { return o.Action != plan.NoOp }) {
		line = "no resource changes, but outputs change"
	}
	if n := len(s.plan.RecordedChanges()); n > 0 {
		line += "; an apply records " + page.Plural(n, "outside change") + " in the state"
	}
	line = strings.ToUpper(line[:1]) + line[1:]
	if sum.Read > 0 {
		line += fmt.Sprintf(", %d to read", sum.Read)
	}
	if sum.BlastRadius > 0 {
		line += "; it touches " + page.Plural(sum.BlastRadius, "object")
	}
	s.Line(0, line+".")
}

// writeModules lists module sources, one line per call.
func (s planSheet) writeModules() {
	if len(s.plan.Modules) == 0 {
		return
	}
	s.writeTitle("Modules")
	for _, m := range s.plan.Modules {
		line := s.safeAddress(m.Address) + " from " + s.safeText(m.Source)
		if m.Version != "" {
			line += ", version " + s.safeText(m.Version)
		}
		s.Line(2, line)
	}
}

// writeChecks lists the checks that did not pass.
func (s planSheet) writeChecks() {
	passed, titled := 0, false
	for _, c := range s.plan.Checks {
		if c.Status == "pass" {
			passed++
			continue
		}
		if !titled {
			s.writeTitle("Checks")
			titled = true
		}
		s.Line(2, s.safeAddress(c.Address)+": "+describeStatus(s.safeText(c.Status)))
		for _, problem := range c.Problems {
			s.Prose(8, 8, page.Plain, s.plan.Redact(problem))
		}
	}
	if passed > 0 && titled {
		s.Line(2, page.Plural(passed, "other check")+" passed")
	}
}

// describeStatus describes a check's status. An unknown status is shown verbatim.
func describeStatus(word string) string {
	switch word {
	case "fail":
		return "failed"
	case "error":
		return "could not be evaluated"
	case "unknown":
		return "known after apply"
	}
	return word
}
