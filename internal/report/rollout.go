package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/support/problem"
)

// StickyMarker is the first line of the comment that Assize keeps up to date.
const StickyMarker = "<!-- assize:sticky -->"

// stickyMax limits the content of a pull request comment, in bytes. It leaves room below 65,000 bytes for headings and
// notes about omissions.
const stickyMax = 63_000

// spanMax is the number of characters from which a finding or a code span is shortened.
const spanMax = 1500

// Code returns a user's text as a Markdown code span, in which mentions and links are inert.
func Code(text string) string {
	return codeSpan(shortenText(page.Visible(text), spanMax+100), 2*spanMax)
}

// shortenText cuts text after limit characters and counts the rest.
func shortenText(text string, limit int) string {
	rest := utf8.RuneCountInString(text) - limit
	if rest <= 0 {
		return text
	}
	return string([]rune(text)[:limit]) + "… (" + page.Plural(rest, "more character") + " on the server)"
}

// StackList returns the first ten keys in Markdown.
func StackList(keys []string) string {
	var shown []string
	for _, key := range keys[:min(len(keys), 10)] {
		shown = append(shown, Code(key))
	}
	if len(keys) > len(shown) {
		shown = append(shown, fmt.Sprintf("and %d more (see `assize rollout show`)", len(keys)-len(shown)))
	}
	return cmp.Or(strings.Join(shown, ", "), "no stacks")
}

// JoinOutput puts the lines that a check printed on one line, where breaks would be shown as escapes.
func JoinOutput(engine api.Language, text string) string {
	if engine != api.Checks {
		return text
	}
	var lines []string
	for line := range strings.Lines(strings.Replace(text, ":\n", ": ", 1)) {
		if words := strings.Fields(line); len(words) > 0 {
			lines = append(lines, strings.Join(words, " "))
		}
	}
	return strings.Join(lines, " | ")
}

type comment struct{ strings.Builder }

// writeSection writes the items that fit into room bytes and into the comment.
func (c *comment) writeSection(heading string, room int, items []string) {
	if len(items) == 0 {
		return
	}
	c.WriteString("\n" + heading + "\n")
	end := min(c.Len()+room, stickyMax)
	for i, item := range items {
		if c.Len()+len(item) > end {
			fmt.Fprintf(c, "\n%d more on the rollout's page (`assize rollout show`).\n", len(items)-i)
			return
		}
		c.WriteString(item + "\n")
	}
}

// refusalItems returns a Markdown list item for each refusal. It does not escape the hints, because the pull request
// gate puts no user text in them.
func refusalItems(refusals []api.Refusal) (items []string) {
	for _, r := range refusals {
		item := "- **" + r.What + ":** " + Prose(r.Message)
		if r.Hint != "" {
			item += " → " + r.Hint
		}
		items = append(items, item)
	}
	return items
}

// writeRefusalLinks lists the sections of Assize's manual that explain why an apply was refused, if the comment has
// room.
func (c *comment) writeRefusalLinks(refusals []api.Refusal) {
	var links []string
	for _, link := range problem.RefusalLinks(refusals) {
		links = append(links, Code(link))
	}
	line := "\nIn Assize's manual: " + strings.Join(links, ", ") + "\n"
	if len(links) > 0 && c.Len()+len(line) <= stickyMax {
		c.WriteString(line)
	}
}

// GateRefusals lists the failures of the pull request gate in Markdown.
func GateRefusals(refusals []api.Refusal) string {
	var c comment
	c.writeSection("", stickyMax, refusalItems(refusals))
	c.writeRefusalLinks(refusals)
	return strings.TrimSpace(c.String())
}

// ReviewNeeds lists in Markdown what clean plans still need before their apply. These needs are not errors, so the list
// does not refer to the manual as [GateRefusals] does.
func ReviewNeeds(needs []api.Refusal) string {
	var c comment
	c.writeSection("", 5000, refusalItems(needs))
	return strings.TrimSpace(c.String())
}

// Headline returns a rollout's verdict with the counts of its changes, as plain text.
func Headline(r v1.Rollout) string {
	if counts := HeadlineCounts(r); counts != "" {
		return r.Verdict + " · " + counts
	}
	return r.Verdict
}

// HeadlineCounts counts the changes that are left, or those that were made once nothing is left. It
// returns "" while runs are in progress, because every new count would cost a write to the forge.
func HeadlineCounts(r v1.Rollout) string {
	switch done, left := sumChanges(r); {
	case r.Status == v1.RolloutPlanned || r.Status == v1.RolloutFailed:
		return left.Describe(false)
	case r.Status == v1.RolloutApplied && left.Stacks == 0:
		return done.Describe(true)
	}
	return ""
}

// sumChanges adds up the changes that were made, and those that are left.
func sumChanges(r v1.Rollout) (done, left page.Totals) {
	for _, s := range r.Stacks {
		switch {
		case s.Status == api.StackApplied:
			done.Add(s.Summary, s.OutputChanges)
			done.AddCauses(s.Causes)
		case s.Skip == nil && slices.Contains([]api.StackStatus{api.StackPlanned, api.StackConditional, api.StackRefused, api.StackApplying}, s.Status):
			left.Add(s.Summary, s.OutputChanges)
			left.AddCauses(s.Causes)
		}
	}
	return done, left
}

// RolloutTotals returns a line for the changes that were made, and one for those that are left.
func RolloutTotals(r v1.Rollout) (lines []string) {
	done, left := sumChanges(r)
	if done.Stacks > 0 {
		lines = append(lines, "Done in "+page.Plural(done.Stacks, "stack")+": "+done.Describe(true))
	}
	if left.Stacks > 0 {
		lines = append(lines, "Total in "+page.Plural(left.Stacks, "stack")+": "+left.Describe(false))
	}
	return lines
}

// addBlock adds an indented code block, which no content can close.
func addBlock(items []string, key, text string) []string {
	if text == "" {
		return items
	}
	return append(items, "\n"+key+"\n\n    "+strings.Join(page.Paragraphs(text), "\n    "))
}

// DriftCheckIssue returns the body of the issue about a drift check that could not start.
func DriftCheckIssue(r v1.Rollout) string {
	if r.Error == "" {
		return fmt.Sprintf("The [drift check](%s) of commit `%.8s` works again.\n", r.URL, r.Commit)
	}
	return fmt.Sprintf("The [drift check](%s) of commit `%.8s` planned no stack, so any drift is unknown:\n\n%s\n", r.URL, r.Commit, Prose(page.Clip(r.Error, 2000)))
}

// DriftIssue returns the text of the issue that reports a stack's drift. The diff goes after this text.
func DriftIssue(r v1.Rollout, s v1.RolloutStack, isHeld bool) string {
	if s.Status == api.StackFailed {
		return fmt.Sprintf("%s could not be checked at commit `%.8s`, so its drift is unknown. See [the error](%s), then run %s.\n",
			Code(s.Key), r.Commit, cmp.Or(s.RunURL, r.URL), Code("assize rollout drift "+r.RepositoryName))
	}
	if s.Status != api.StackDrifted {
		return fmt.Sprintf("%s [matches](%s) commit `%.8s` again.\n", Code(s.Key), s.RunURL, r.Commit)
	}
	var c comment
	fmt.Fprintf(&c, "%s [differs](%s) from commit `%.8s`. To keep the change, update the configuration in a pull request. ", Code(s.Key), s.RunURL, r.Commit)
	if isHeld {
		fmt.Fprintf(&c, "To undo it, open a pull request and comment %s. That leaves out the release which the stack is held for, although the diff below has it.\n", Code("assize plan "+s.Key))
	} else {
		c.WriteString("To undo it, comment `assize plan` here, review the plan, then comment `assize apply`.\n")
	}
	fmt.Fprintf(&c, "This issue closes once the stack is applied, or a check finds no drift; %s starts one.\n", Code("assize rollout drift "+r.RepositoryName))
	var items []string
	for _, change := range s.Changes {
		items = append(items, "- "+Code(change.Address)+": "+change.Action)
	}
	if s.ChangesOmitted > 0 {
		items = append(items, fmt.Sprintf("- %d more in [the run](%s)", s.ChangesOmitted, s.RunURL))
	}
	c.writeSection("#### Differences", stickyMax, items)
	return c.String()
}
