// Package comment renders a grouped rollout within a size limit: as a pull request comment,
// as a job summary and for a terminal (docs/reference/pull-request-comments.md).
package comment

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/budget"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/page"
	"github.com/assize-iac/assize/internal/report/review"
)

// Size limits in bytes. GitHub accepts 65,536 characters in a comment and 1 MiB in a step's summary.
const (
	LinkedMax      = 64_900            // a comment as it is posted, with its links
	PullRequestMax = LinkedMax - 1_500 // a comment before its links are added
	JobSummaryMax  = 1_000_000
)

// PullRequest returns the sticky comment of a pull request.
func PullRequest(r v1.Rollout) string { return PullRequestWithin(r, PullRequestMax) }

// PullRequestWithin is [PullRequest] with a lower limit.
func PullRequestWithin(r v1.Rollout, limit int) string {
	return renderPullRequest(r, linkRollout(r), limit)
}

// InCheckout is where the full plan is if a CI job's log lacks it.
const InCheckout = "the output of `assize plan` in a checkout of this commit"

// PullRequestWithoutLog is [PullRequestWithin] for a CI job whose log lacks the plans.
func PullRequestWithoutLog(r v1.Rollout, limit int) string {
	return renderPullRequest(r, InCheckout, limit)
}

func renderPullRequest(r v1.Rollout, elsewhere string, limit int) string {
	withText := r.Stacks
	if len(r.Stacks) == 1 && r.Stacks[0].Review != nil { // without a Review, the stack is from an earlier release that stored only the plan's text
		withText = nil
	}

	l := newBlockLayout(r)
	l.risks.Lines = rolloutRisks(r)
	l.notes.Lines = rolloutNotes(r)
	l.addPlans(withText)
	opening := report.StickyMarker + "\n" + report.Opening(r) + report.PolicyChange(r.PolicyChange)
	return l.fitWithin(limit, func() string {
		m := &markdown{layout: l, elsewhere: elsewhere}
		m.WriteString(opening)
		if l.isCut() {
			m.WriteString(cutMarker)
		}
		m.writeRisks()
		l.chooseForms()
		m.writeStacks()
		m.writeNotes()
		for _, p := range l.Parts() {
			if l.IsAppendix(p) && len(p.Sections) > 0 {
				m.writeFold(p.Title, func() { m.writeSections(p) })
			}
		}
		m.toolPlans(withText)
		if hidesValues(r) {
			m.writeParagraph("Values are hidden by `plan_output: summary`, the default if the repository may be public. Members find the full plan %s.", locatePlan(r, elsewhere))
		}
		m.writeParagraph("%s", report.CommitLine(r))
		return m.String()
	})
}

func hidesValues(r v1.Rollout) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(r.Diffs)), review.HidesValues)
}

// locatePlan says where a plan's values are. On a server, the rollout's page hides them too.
func locatePlan(r v1.Rollout, elsewhere string) string {
	switch {
	case slices.ContainsFunc(r.Stacks, func(s v1.RolloutStack) bool { return s.RunURL != "" }):
		return "on each stack's run, which its status links to"
	case elsewhere == InCheckout:
		return "in " + InCheckout
	}
	return "in the job's log"
}

func linkRollout(r v1.Rollout) string {
	if r.URL == "" {
		return "the job's log"
	}
	return "[the rollout's page](" + r.URL + ")"
}

func (m *markdown) writeRisks() {
	if len(m.risks.Lines) > 0 {
		m.writeParagraph("> [!CAUTION]\n> %s", strings.Join(m.risks.Visible(), "\n> "))
		m.writeRemainder(m.risks, "warning")
	}
}

func (m *markdown) writeNotes() {
	if len(m.notes.Lines) > 0 {
		m.writeParagraph("#### Notes\n\n%s", strings.Join(m.notes.Visible(), "\n"))
		m.writeRemainder(m.notes, "note")
	}
}

// JobSummary returns the changes and messages of r's stacks in at most limit bytes of
// Markdown, provided that limit is at least 4,000. elsewhere names the place that has the rest.
func JobSummary(r v1.Rollout, elsewhere string, limit int) string {
	l := newLayout(group.Rollout(r))
	l.addPlans(r.Stacks)
	return l.fitWithin(limit, func() string {
		m := &markdown{layout: l, elsewhere: elsewhere}
		for _, p := range l.Parts() {
			m.writePart(p)
		}
		m.toolPlans(r.Stacks)
		return m.String()
	})
}

// addPlans adds one list for each stack, which is empty if it has no plan text.
func (l *layout) addPlans(stacks []v1.RolloutStack) {
	for _, s := range stacks {
		var lines []string
		switch {
		case s.Review != nil && s.Review.ToolText != "":
			lines = markersFirst(page.Paragraphs(s.Review.ToolText))
		case s.Review == nil && s.Plan != "": // earlier releases stored only the plan's text
			lines = markersFirst(page.Paragraphs(s.Plan))
		}
		l.plans = append(l.plans, &budget.List{Lines: lines, Whole: true, Overhead: 30 + len(s.Key)})
	}
}

func (m *markdown) toolPlans(stacks []v1.RolloutStack) {
	var shown []int
	var missing []v1.RolloutStack
	for i, s := range stacks {
		if m.plans[i].Shown > 0 {
			shown = append(shown, i)
		} else if s.Summary != nil && s.Status != api.StackUnchanged {
			missing = append(missing, s)
		}
	}
	if len(shown) > 0 {
		m.writeFold("Plan text of "+page.Plural(len(shown), "stack"), func() {
			for _, i := range shown {
				m.writeParagraph("%s", report.Code(stacks[i].Key))
				m.writeDiff(m.plans[i].Lines)
			}
		})
	}
	switch {
	case len(missing) == 0:
	case missing[0].RunURL == "":
		m.writeParagraph("For the tool's own plan text of %s, see %s.", page.Plural(len(missing), "stack"), m.elsewhere)
	case len(missing) == 1:
		m.writeParagraph("For the tool's own plan text of 1 stack, see [its plan log](%s?tab=plan).", missing[0].RunURL)
	default:
		m.writeParagraph("For the tool's own plan text of %s, see the Plan log of each run on %s.", page.Plural(len(missing), "stack"), m.elsewhere)
	}
}

func destroyAdvice(r v1.Rollout, s api.RemovedStack) string {
	if s.StateUsedBy != "" {
		return " " + report.Code(s.StateUsedBy) + " uses its state."
	}
	if r.PullRequest == nil || r.PullRequest.Merged || s.RenamedTo != "" {
		return ""
	}
	return " To destroy them, comment " + report.Code("assize destroy "+s.Key) + "."
}

// waitingNotes has one item for each reason why runs wait for an agent.
func waitingNotes(stacks []v1.RolloutStack) (items []string) {
	keys := map[string][]string{}
	for _, s := range stacks {
		if s.Waiting != "" {
			keys[s.Waiting] = append(keys[s.Waiting], s.Key)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(keys)) {
		items = append(items, "- Waiting for an agent: "+report.StackList(keys[reason])+". "+report.Prose(reason))
	}
	return items
}

// keptNotes returns one list item for each earlier commit whose plans were kept after a push and are not applied yet.
func keptNotes(stacks []v1.RolloutStack) (items []string) {
	keys, oldest := map[string][]string{}, map[string]v1.KeptPlan{}
	for _, s := range stacks {
		if k := s.Kept; k != nil && s.Status != api.StackApplied {
			keys[k.Commit] = append(keys[k.Commit], s.Key)
			if k.AgeSeconds >= oldest[k.Commit].AgeSeconds {
				oldest[k.Commit] = *k
			}
		}
	}
	for _, commit := range slices.Sorted(maps.Keys(keys)) {
		k := oldest[commit]
		items = append(items, fmt.Sprintf("- Kept the plans of %.8s for %s, made %s before this push (%s). To plan again, comment `assize plan`.",
			commit, report.StackList(keys[commit]), time.Duration(k.AgeSeconds)*time.Second, k.Planned.Format("2006-01-02 15:04 MST")))
	}
	return items
}

// skipNotes has one item for each reason why stacks are skipped.
func skipNotes(stacks []v1.RolloutStack) (items []string) {
	keys := map[string][]string{}
	for _, s := range stacks {
		if s.Skip != nil {
			why := "skipped by " + report.Code(s.Skip.By) + ", and pending after the merge: "
			if s.Skip.Release != 0 {
				why = fmt.Sprintf("held for #%d by %s: ", s.Skip.Release, report.Code(s.Skip.By))
			}
			why += report.Prose(s.Skip.Reason)
			keys[why] = append(keys[why], s.Key)
		}
	}
	for _, why := range slices.Sorted(maps.Keys(keys)) {
		items = append(items, "- "+report.StackList(keys[why])+" "+why)
	}
	return items
}

// rolloutRisks lists the ways in which the change may lose resources, or lose track of them.
func rolloutRisks(r v1.Rollout) (items []string) {
	for _, s := range r.Removed {
		items = append(items, "- "+report.Code(s.Key)+" is removed from the repository. **Its resources are not destroyed.**"+destroyAdvice(r, s))
	}
	for _, risk := range r.Risks {
		items = append(items, "- "+report.Prose(risk))
	}
	return items
}

func rolloutNotes(r v1.Rollout) []string {
	items := slices.Concat(skipNotes(r.Stacks), keptNotes(r.Stacks), waitingNotes(r.Stacks))
	keys := map[int][]string{}
	for _, s := range r.Stacks {
		for _, n := range s.Overlaps {
			keys[n] = append(keys[n], s.Key)
		}
	}
	for _, n := range slices.Sorted(maps.Keys(keys)) {
		items = append(items, fmt.Sprintf("- #%d changes the same resources in %s.", n, report.StackList(keys[n])))
	}
	for _, w := range r.Warnings {
		if !slices.Contains(r.Risks, w) {
			items = append(items, "- "+report.Prose(w))
		}
	}
	for _, c := range r.Checks {
		item := "- Check " + report.Code(strings.TrimSpace(c.Name+": "+c.Status+" "+c.Summary)) + " for " + report.Code(c.Key)
		if c.URL != "" {
			item += " ([details](" + c.URL + "))"
		}
		items = append(items, item)
	}
	return items
}
