package simtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
)

type event struct{ kind, name string }

// An observer counts events and narrates a history. Either field may be nil.
type observer struct {
	counts map[event]int
	log    *strings.Builder
}

// refusals are phrases of the replies that a long simulation must have seen.
var refusals = []string{
	"has no write access", "apply.allowed_teams", "applying your own pull request", "that you have pushed to", "applying your own operation",
	"these plans need", "have changed since the approval", "a code owner must approve", "withholds secrets",
	"required checks failed", "required checks have not finished", "Apply waiting", "Apply cancelled",
	"does not target", "has conflicts", "behind its base", "applies on merge", "pull request is closed",
	"has no plan yet", "before the plans were ready", "the last run failed", "dependencies must be applied first", "no planned stack matches",
	"policy denies", "needs an override", "locked by #", "locked by the", "in progress",
	"exceeds its preview", "the deferred stack", "differ from those before the merge", "would lose a dependency", "changes its outputs",
	"this pull request skips", "rules out skipping", "after settings must be applied first",
	"the other side of that move", "restored from a backup", "linked stacks run after the merge", "cannot approve your own", "the gate was not evaluated",
	"the last run was cancelled", "no approval was given after", "may start the apply can cancel it",
}

var outcomes = []string{
	"applied before the merge", "applied after the merge", "applied from a branch", "linked stack applied", "destroyed", "deleted stack destroyed",
	"applied with an override", "apply succeeded", "apply failed", "apply uncertain", "plan failed", "preview", "secrets withheld",
	"merged automatically", "merged without an apply", "closing comment", "notified", "drift issue", "unmerged change undone", "pass", "promoted", "passed with a skip", "plan kept", "object copied", "object released",
	"permitted and applied", "unrelated change", "overridden by a policy owner", "applied beside a failure",
	"apply canceled", "plans cancelled", "apply cancelled in time",
	"inherited from outside", "inherited from base", "inherited from pull_request", "inherited from an unknown source",
	"approved by a rule", "applied by a rule", "reviewed by a rule", "merged by a rule",
	"applied from an issue", "apply before its comment", "apply held by a pause", "reader broken by name", "deleted stack skipped", "release passed", "release promoted",
}

// onlyReason is the kind of event in which one condition refuses an apply.
const onlyReason = "only reason"

func listEvents() (all []event) {
	for _, c := range conditions {
		if c.refusal != "" {
			all = append(all, event{onlyReason, c.name})
		}
	}
	for kind, names := range map[string][]string{"action": actionNames, "fault": append([]string{"reordered-webhook"}, faults...), "refusal": refusals, "outcome": outcomes, "exemption": exemptions} {
		for _, name := range names {
			all = append(all, event{kind, name})
		}
	}
	slices.SortStableFunc(all, func(a, b event) int { return cmp.Compare(a.kind, b.kind) })
	return all
}

func (o *observer) count(kind, name string) {
	if o.counts != nil {
		o.counts[event{kind, name}]++
	}
}

func (o *observer) countReply(body string) {
	if strings.Contains(body, "###") { // a report of plans
		return
	}
	body = strings.ReplaceAll(body, "`", "")
	for _, phrase := range refusals {
		if strings.Contains(body, phrase) {
			o.count("refusal", phrase)
		}
	}
}

func (o *observer) countApply(a apply) {
	switch {
	case a.destroys && !a.pull.state().head.has(a.slot):
		o.count("outcome", "deleted stack destroyed")
	case a.destroys:
		o.count("outcome", "destroyed")
	case a.violatesPolicy() && len(a.verdicts) > 0:
		o.count("outcome", "applied with an override")
	case a.pull == nil:
		o.count("outcome", "applied from a branch")
	case a.pull.merge != nil:
		o.count("outcome", "applied after the merge")
	default:
		o.count("outcome", "applied before the merge")
	}
}

func (o *observer) logf(format string, args ...any) {
	if o.log != nil {
		fmt.Fprintf(o.log, format+"\n", args...)
	}
}

func (o *observer) logPass(subject string) {
	if *showPasses {
		o.logf("  pass over %q", subject)
	}
}

func (o *observer) logComment(p *pull, c forge.Comment) {
	if o.log == nil {
		return
	}
	if !c.Own {
		o.logf("%s on #%d: %s", c.Author, p.number, c.Body)
	} else if flow.IsNotification(c.Body) {
		o.logf("    notification on #%d: %s", p.number, strings.Split(c.Body, "\n")[1])
	} else if _, rest, found := strings.Cut(c.Body, "### "); found {
		heading, _, _ := strings.Cut(rest, "\n")
		o.logf("    #%d shows: %s", p.number, heading)
	} else {
		o.logf("    reply on #%d: %.200s", p.number, flatten(c.Body))
	}
}

// flatten returns a text on one line, without the incidental parts, whose length would move the point where it is cut.
func flatten(text string) string {
	return incidental.ReplaceAllString(strings.Join(strings.Fields(text), " "), "")
}
