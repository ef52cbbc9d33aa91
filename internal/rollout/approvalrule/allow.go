package approvalrule

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/settings"
)

// This file matches the selectors of a rule.

// SelectsStack reports whether a rule covers the stack with a key and an environment.
func SelectsStack(rule settings.ApprovalRule, key, environment string) bool {
	_, instance, _ := strings.Cut(key, ":")
	values := map[string]string{"key": key, "instance": instance, "environment": environment}
	for name, globs := range rule.Stack {
		if values[name] == "" || !matchesAny(globs, values[name]) {
			return false
		}
	}
	return true
}

// AllowsAnyAuthor reports whether a rule is for every user with write access.
func AllowsAnyAuthor(rule settings.ApprovalRule) bool {
	return slices.Contains(rule.Authors, settings.AnyAuthor)
}

func namesAuthor(rule settings.ApprovalRule, login string) bool {
	return slices.ContainsFunc(rule.Authors, func(author string) bool { return strings.EqualFold(author, login) })
}

func matchesAny(globs []string, text string) bool {
	return slices.ContainsFunc(globs, func(glob string) bool { return plan.NewGlob(glob).Match(text) })
}

func selectsType(a settings.Allowance, name string) bool {
	return matchesAny(a.Types, name) && !matchesAny(a.ExceptTypes, name)
}

var pastTense = map[plan.Action]string{plan.Create: "created", plan.Update: "updated", plan.Replace: "replaced", plan.Delete: "destroyed"}

// findExcess says how a change exceeds a rule, or returns "". With hidesValues, the text names no key inside an attribute.
func findExcess(rule settings.ApprovalRule, c ResourceChange, hidesValues bool) string {
	entries := slices.DeleteFunc(slices.Clone(rule.Allow), func(a settings.Allowance) bool {
		hasAddress := len(a.Addresses) == 0 || matchesAny(a.Addresses, c.Address)
		return !selectsType(a, c.Type) || !hasAddress || !slices.Contains(a.Actions, c.Action)
	})
	if len(entries) == 0 {
		return c.Address + " is " + pastTense[c.Action]
	}
	allowsAll := slices.ContainsFunc(entries, func(a settings.Allowance) bool { return len(a.Paths) == 0 })
	// The resource changes although no attribute does, as when a tainted object is replaced. Only an entry without
	// paths allows that.
	if len(c.Values) == 0 && !allowsAll {
		return c.Address + " is " + pastTense[c.Action] + ", although no allowed attribute changes"
	}

	for _, v := range c.Values {
		// An empty path stands for the whole resource, which only a rule's entry without paths covers.
		path, _ := plan.ParsePath(v.Path)
		covering := slices.DeleteFunc(slices.Clone(entries), func(a settings.Allowance) bool { return !coversPath(a, path) })
		if hidesValues {
			path = path[:min(len(path), 1)]
		}
		name := cmp.Or(path.String(), "every attribute") + " of " + c.Address
		switch {
		case v.Sensitive:
			return name + " changes, and is sensitive"
		case len(covering) == 0:
			return name + " changes"
		case v.Unknown && !slices.ContainsFunc(covering, func(a settings.Allowance) bool { return a.AllowUnknown }):
			return name + " is known only after the apply"
		case findStepExcess(rule, v.Step) != "":
			return "the change of " + name + " " + findStepExcess(rule, v.Step)
		}
	}
	return ""
}

// findWorstExcess is [findExcess] for a stack's plan. It prefers a destroy, and says if the pull request does not cause the change.
func findWorstExcess(rule settings.ApprovalRule, s Stack) (worst string) {
	for _, c := range s.Outline.Changes {
		excess := findExcess(rule, c, s.HidesValues)
		if excess == "" {
			continue
		}
		inherited := s.Outline.Causes.Inherited[c.Address]
		isOwn := func(v Value) bool {
			return !slices.ContainsFunc(inherited, func(e api.InheritedEdit) bool { return e.Path == "" || e.Path == v.Path })
		}
		if len(inherited) > 0 && !slices.ContainsFunc(c.Values, isOwn) {
			excess += ", which is inherited: " + inherited[0].Origin.Describe()
		}
		if c.Action == plan.Delete {
			return excess
		}
		worst = cmp.Or(worst, excess)
	}
	return worst
}

// coversPath reports whether an entry allows the edit of a value: one of its paths leads to the value, or to a value around it.
func coversPath(a settings.Allowance, edited plan.Path) bool {
	return len(a.Paths) == 0 || slices.ContainsFunc(a.Paths, func(text string) bool {
		allowed, err := plan.ParsePath(text)
		return err == nil && len(allowed) <= len(edited) && slices.EqualFunc(allowed, edited[:len(allowed)], matchesStep)
	})
}

func matchesStep(allowed, edited plan.Step) bool {
	isBareIndex := edited.Kind == plan.Index && allowed == plan.Step{Key: strconv.Itoa(edited.Index)}
	return allowed.Kind == plan.Each || allowed == edited || isBareIndex
}

// allowsCode reports whether one of a rule's allow entries could permit the effect of an edit to a resource block. The
// plans alone cannot show that effect, because the block may have no instances yet, or may ignore changes to the edited
// argument.
func allowsCode(rule settings.ApprovalRule, e Edit) bool {
	startsAtArgument := func(text string) bool {
		allowed, err := plan.ParsePath(text)
		return err == nil && matchesStep(allowed[0], plan.Step{Key: e.Argument})
	}
	return e.Type == "" || slices.ContainsFunc(rule.Allow, func(a settings.Allowance) bool {
		return selectsType(a, e.Type) && (len(a.Paths) == 0 || e.Argument == "" || slices.ContainsFunc(a.Paths, startsAtArgument))
	})
}

// allowsUnseen reports whether a rule allows an edit although no plan has a change. Only the plans tell what a variable
// or a local value feeds, so the edit of one needs an entry for every attribute of every resource.
func allowsUnseen(rule settings.ApprovalRule, e Edit) bool {
	if e.Update != nil {
		return namesModule(rule, e.Update.Source)
	}
	return e.Type != "" || slices.ContainsFunc(rule.Allow, func(a settings.Allowance) bool {
		return slices.Contains(a.Types, "*") && len(a.ExceptTypes)+len(a.Addresses)+len(a.Paths) == 0
	})
}
