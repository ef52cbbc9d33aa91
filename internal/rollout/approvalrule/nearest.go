package approvalrule

import (
	"slices"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/stack"
)

// This file finds the rule whose refusal is worth showing.

// How well a rule fits one part of a change.
const (
	fitsByGlob = 1 // a glob of the rule matches the resource's type, and that is all
	fitsPartly = 2 // it names the type, or allows some of the edits
	fitsWholly = 4
)

// measureFit returns how much of a change a rule allows. isRelated is false if the rule is about something else.
func measureFit(rule settings.ApprovalRule, c Change) (sum int, isRelated bool) {
	add := func(fits bool, fit int) {
		if fits {
			sum += fit
			isRelated = isRelated || fit >= fitsPartly
		}
	}
	for _, s := range c.Stacks {
		for _, change := range s.listChanges() {
			add(true, fitChange(rule, change))
		}
		for _, o := range s.listEditedOutputs(c.AppliedBefore) {
			add(matchesAny(rule.Outputs, o.Name), fitsWholly)
		}
	}
	for _, u := range c.Code.Providers {
		add(matchesAny(rule.Providers, u.Source), fitsWholly)
	}
	for _, e := range c.Code.Edits {
		add(e.Update != nil && namesModule(rule, e.Update.Source), fitsWholly)
		add(e.Type != "" && e.Argument != "" && allowsCode(rule, e), fitsPartly)
	}
	return sum, isRelated || namesAuthor(rule, c.Author)
}

func fitChange(rule settings.ApprovalRule, c ResourceChange) (fit int) {
	// Many rules allow the helpers that change in every plan, so these tell nothing.
	if c.Type == "null_resource" || c.Type == "local_file" {
		return 0
	}
	if findExcess(rule, c, false) == "" {
		return fitsWholly
	}
	for _, a := range rule.Allow {
		hasAddress := len(a.Addresses) == 0 || matchesAny(a.Addresses, c.Address)
		coversValue := slices.ContainsFunc(c.Values, func(v Value) bool {
			path, _ := plan.ParsePath(v.Path)
			return coversPath(a, path)
		})
		switch {
		case !selectsType(a, c.Type) || !hasAddress:
		case slices.Contains(a.Types, c.Type), coversValue && slices.Contains(a.Actions, c.Action):
			return fitsPartly
		default:
			fit = fitsByGlob
		}
	}
	return fit
}

// rankDecision orders the decisions of several rules. Of two refusals, the one whose rule fits better ranks higher.
func rankDecision(d Decision, c Change) int {
	const aboveRefusals = 1 << 30
	switch {
	case d.Approves() && d.Rule.AutoApply:
		return aboveRefusals + 2
	case d.Approves():
		return aboveRefusals + 1
	case d.Outcome == v1.RuleUndecided:
		return aboveRefusals
	}
	switch fit, isRelated := measureFit(d.Rule, c); {
	case !isRelated:
		return 0
	case namesAuthor(d.Rule, c.Author):
		return 2*fit + 1
	default:
		return 2 * fit
	}
}

// explainUncovered returns the decision about a change that no rule concerns.
func explainUncovered(rules []settings.ApprovalRule, c Change) Decision {
	d := Decision{Outcome: v1.RuleNotCovered}
	var keys []string
	for _, s := range c.Stacks {
		keys = append(keys, s.Key)
	}
	named := slices.IndexFunc(rules, func(rule settings.ApprovalRule) bool { return namesAuthor(rule, c.Author) })
	switch hasAnyAuthor := slices.ContainsFunc(rules, AllowsAnyAuthor); {
	case len(keys) == 0:
		d.Reason = "the pull request affects no stack"
	case named >= 0:
		d.Rule = rules[named]
		d.Reason = "the rule's stacks do not include " + stack.Abbreviate(keys, 3)
	case hasAnyAuthor && c.AuthorIsWriter:
		d.Reason = "no rule for " + c.Author + " includes " + stack.Abbreviate(keys, 3)
	case hasAnyAuthor:
		d.Reason = "no rule names " + c.Author + ", who has no write access"
	default:
		d.Reason = "no rule names the author " + c.Author
	}
	return d
}
