package rules

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/state/statemove"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/strict"
)

// checkLifecycle checks the action on one object (docs/reference/rules.md#checks). It reads the tool's
// action list, never action_reason, which is only for display: a forgotten resource gives
// "delete_because_no_resource_config" as its reason. The list is more exact than the action, too:
// create,forget deletes nothing, a replacement does.
func (r *Rule) checkLifecycle(c *plan.Change) []violation {
	what := ""
	switch {
	case r.Check == NoDelete && c.Has("delete"):
		what = fmt.Sprintf("the plan would %s %s", c.Label(), protectedLabel(c))
	case r.Check == NoReplace && c.Has("delete") && c.Has("create"):
		what = "the plan would destroy and recreate it"
	case r.Check == NoForget && c.Has("forget"):
		what = "the plan would forget " + protectedLabel(c) + "; the object stays, and nothing manages it any more"
	case r.Check == NoImport && c.Importing != nil:
		what = "the plan would import it"
	default:
		return nil
	}
	if c.Reason != "" {
		what += "; reason " + c.Reason
	}
	if c.PreviousAddress != "" && !matchesAny(r.Addresses, c.Address) {
		what += "; it was moved from " + c.PreviousAddress
	}
	return []violation{{problem: what}}
}

// checkMoves reports each object that a move between stacks gives a new address which a no_delete, no_replace or
// no_forget rule no longer selects.
func (j *evaluation) checkMoves(r *Rule) {
	if r.Check != NoDelete && r.Check != NoReplace && r.Check != NoForget {
		return
	}
	for _, m := range j.plan.Flags.Moves {
		for _, from := range m.Addresses {
			a, _ := statemove.ParseAddress(from)
			if to := statemove.NewAddress(m, from); r.selectsType(a.Type) && matchesAny(r.Addresses, from) && !matchesAny(r.Addresses, to) {
				j.addFinding(r, api.Finding{Address: from, Action: "move"}, "the plan would move it to "+to+" in "+m.Destination+", which this rule does not protect")
			}
		}
	}
}

// protectedLabel distinguishes a deposed object from the current one, which has the same address and
// may be kept.
func protectedLabel(c *plan.Change) string {
	if c.Deposed != "" {
		return fmt.Sprintf("a deposed object (%s) of a protected address", c.Deposed)
	}
	return "a protected address"
}

// maxDeletes counts the selected objects that the plan destroys, including replacements and deposed
// objects, and reports at most one finding.
func (j *evaluation) maxDeletes(r *Rule) int {
	deletes := 0
	selected := j.eachChange(r, func(c *plan.Change) {
		if c.Has("delete") {
			deletes++
		}
	})
	if deletes > r.limit {
		j.addFinding(r, api.Finding{}, fmt.Sprintf("the plan destroys %s, want at most %d", problem.Count(deletes, "resource", "resources"), r.limit))
	}
	return selected
}

// moduleSource checks the source of every module call, including nested ones
// (docs/reference/rules.md#checks). An expression matches anywhere in it, as regex.match does in
// Rego; the author adds anchors, because implicit ones could not be turned off.
func (j *evaluation) moduleSource(r *Rule) int {
	looked := 0
	for _, m := range j.plan.Modules {
		if !matchesAny(r.Addresses, m.Address) {
			continue
		}
		looked++
		if !slices.ContainsFunc(r.patterns, func(re *regexp.Regexp) bool { return re.MatchString(m.Source) }) {
			j.addFinding(r, api.Finding{Address: m.Address, Action: "config"},
				fmt.Sprintf("source %s matches none of the allowed regular expressions", strict.Cut(plan.Quote(j.plan.Redact(m.Source)))))
		}
	}
	return looked
}

// noInvoke reports each selected Terraform action once, however often it runs.
func (j *evaluation) noInvoke(r *Rule) int {
	reported := map[string]bool{}
	for _, in := range j.plan.Invocations {
		if r.selectsType(in.Type) && matchesAny(r.Addresses, in.Address) && !reported[in.Address] {
			reported[in.Address] = true
			j.addFinding(r, api.Finding{Address: in.Address, Action: in.Label()}, "the plan would invoke it; "+in.Reason)
		}
	}
	return max(1, len(reported)) // a plan without Terraform actions still counts as one examined item
}

// checksPass evaluates the plan's own checks: check blocks, pre- and postconditions, variable
// validations (docs/reference/rules.md#checks). Any status but pass violates, including
// unrecognised ones.
func (j *evaluation) checksPass(r *Rule) int {
	looked := 0
	for _, c := range j.plan.Checks {
		if !matchesAny(r.Addresses, c.Address) {
			continue
		}
		looked++
		what, known := map[string]string{
			"fail":    "the check fails",
			"error":   "the check ended in an error",
			"unknown": "the check is known after apply, so it cannot be checked at plan time",
		}[c.Status]
		switch {
		case c.Status == "pass", c.Status == "unknown" && r.AllowUnknown:
			continue
		case !known:
			what = fmt.Sprintf("the check has the status %q", c.Status)
		}
		if len(c.Problems) > 0 {
			what += "; " + strict.Cut(j.plan.Redact(strings.Join(c.Problems, "; ")))
		}
		j.addFinding(r, api.Finding{Address: c.Address}, what)
	}
	return looked
}

// completePlan checks that the plan covers the whole change, as far as the tool or the caller
// reports it. OpenTofu's JSON does not show -target, so the flags of an external plan file are
// unknown.
func (j *evaluation) completePlan(r *Rule) int {
	var why []string
	if j.plan.Complete != nil && !*j.plan.Complete {
		why = append(why, "the tool says that it is not complete")
	}
	if n := len(j.plan.Deferred); n > 0 {
		why = append(why, problem.Count(n, "change", "changes")+" left for another plan")
	}
	if t := j.plan.Flags.Targets; len(t) > 0 {
		why = append(why, "it was made with -target="+strings.Join(t, " -target="))
	}
	if e := j.plan.Flags.Exclude; len(e) > 0 {
		why = append(why, "it was made with -exclude="+strings.Join(e, " -exclude="))
	}
	if len(why) > 0 {
		j.addFinding(r, api.Finding{}, "the plan is not the whole change: "+strings.Join(why, "; "))
	}
	return 1
}
