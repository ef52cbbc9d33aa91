package servercmd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/convert/migrate"
	"github.com/assize-iac/assize/internal/report/page"
)

const migrationNamesMax = 20 // the number of names shown in each list; --json has all names

func addMigrationTable(p *page.Page, r *migrate.Report, server string) {
	title, columns := "Copied", []any{"OBJECT", "CREATED", "UPDATED", "UNCHANGED"}
	if r.DryRun {
		title, columns = "Plan to copy", []any{"OBJECT", "CREATE", "UPDATE", "UNCHANGED"}
	}
	p.Line(0, page.Visible(fmt.Sprintf("%s %s to %s on %s:", title, r.Source, r.Organisation, server)))
	p.Line(0, "")
	const row = "%-16s %8v %8v %10v"
	p.Line(2, fmt.Sprintf(row, columns...))
	for _, o := range r.Objects {
		p.Line(2, fmt.Sprintf(row, o.Kind, len(o.Created), len(o.Updated), o.Unchanged))
	}
	for _, o := range r.Objects {
		if r.DryRun && len(o.Created) > 0 && o.NeedsNames() {
			p.Line(0, "")
			p.Line(0, "To create, "+o.Kind+":")
			for _, name := range o.Created {
				p.Line(2, page.Visible(name))
			}
		}
		if r.DryRun && len(o.Updated) > 0 {
			p.Line(0, "")
			p.Line(0, "To update, "+o.Kind+":")
			addMigrationNames(p, 2, o.Updated)
		}
		if len(o.Removed) > 0 {
			heading := "Removed, "
			if r.DryRun {
				heading = "To remove, "
			}
			p.Line(0, "")
			p.Line(0, heading+o.Kind+":")
			for _, name := range o.Removed { // list every name, because the user must confirm the removals
				p.Line(2, page.Visible(name))
			}
		}
	}
}

// addMigrationOmissions adds the objects that a migration did not copy to the page, grouped by reason. It also adds the
// missing secrets, the stacks on hold and the warnings.
func addMigrationOmissions(p *page.Page, r *migrate.Report) {
	for _, section := range []struct {
		title           string
		failed, surplus bool
	}{{"Not copied:", false, false}, {"Only at the destination:", false, true}, {"Failed:", true, false}} {
		var groups [][]migrate.Omission
		for _, o := range r.NotCopied {
			last := len(groups) - 1
			switch {
			case o.Failed != section.failed || o.Surplus != section.surplus:
			case last >= 0 && groups[last][0].Kind == o.Kind && groups[last][0].Reason == o.Reason:
				groups[last] = append(groups[last], o)
			default:
				groups = append(groups, []migrate.Omission{o})
			}
		}
		if len(groups) > 0 {
			p.Line(0, "")
			p.Line(0, section.title)
		}
		for _, group := range groups {
			p.Line(2, page.Visible(group[0].Kind+": "+group[0].Reason))
			var names []string
			for _, o := range group {
				names = append(names, o.Name)
			}
			addMigrationNames(p, 4, names)
		}
	}
	if len(r.Secrets) > 0 {
		var names []string
		for _, s := range r.Secrets {
			names = append(names, s.String())
		}
		heading := "The source does not return " + page.Plural(len(names), "sensitive value") + "."
		if slices.ContainsFunc(r.Secrets, func(s migrate.Secret) bool { return s.Variable != "" || s.Env != "" }) {
			heading += " A stack that lacks a variable's value refuses to run."
		}
		p.Line(0, "")
		p.Line(0, heading)
		addMigrationNames(p, 2, names)
	}
	if len(r.Held) > 0 {
		p.Line(0, "")
		p.Line(0, "Because of what was not copied, these stacks refuse to run until the migration is complete, or assize migrate release accepts them:")
		addMigrationNames(p, 2, r.Held)
	}
	for _, warning := range r.Warnings {
		p.Line(0, "")
		p.Line(0, "Warning: "+page.Visible(warning))
	}
}

func addMigrationNames(p *page.Page, indent int, names []string) {
	for _, name := range names[:min(len(names), migrationNamesMax)] {
		p.Line(indent, page.Visible(name))
	}
	if more := len(names) - migrationNamesMax; more > 0 {
		p.Line(indent, fmt.Sprintf("and %d more; --json lists all", more))
	}
}

func addMigrationSteps(p *page.Page, r *migrate.Report, template string) {
	p.Line(0, "")
	if r.DryRun {
		p.Line(0, "Nothing was copied. Run the command without --dry-run to copy.")
		return
	}
	var steps []string
	if template != "" {
		steps = append(steps, "Fill in "+template+", then run: assize migrate secrets "+template)
	}
	if slices.ContainsFunc(r.NotCopied, func(o migrate.Omission) bool { return o.Kind == migrate.KindUnconnected }) {
		steps = append(steps, "Connect the repositories listed above: assize forge add, then assize repo connect OWNER/NAME")
	}
	steps = append(steps, "Plan every moved stack: assize migrate verify --organisation "+r.Organisation,
		"Replace "+strings.Split(r.Source, "/")[2]+" in cloud blocks, remote state readers and module sources.",
		"If the tfe provider manages the organisation, give its state the new IDs: assize migrate provider-state --help")
	p.Line(0, "Next:")
	for i, step := range steps {
		p.Line(2, page.Visible(fmt.Sprintf("%d. %s", i+1, step)))
	}
}
