package attempt

import (
	"slices"

	"github.com/assize-iac/assize/internal/check"
)

// GitCredentialsVariable holds URLs with a user and password, for Git modules
// (docs/concepts/execution.md#private-git-modules). It is not passed on to the tool.
const GitCredentialsVariable = "ASSIZE_GIT_CREDENTIALS"

// ForManifest returns the inputs that a plan gets, and an apply before its grant.
func (i Inputs) ForManifest() Inputs {
	i.ApplyVariables = nil
	i.ForPullRequests = nil
	i.Ignores = check.Ignores{}
	return i
}

// WithGranted adds the apply-only variables of a [Grant]. A variable that they override stays in the list, so that its
// value is still redacted; of two variables with one name, the later wins.
func (i Inputs) WithGranted(variables []Variable) Inputs {
	i.Variables = slices.Concat(i.Variables, variables)
	return i
}

// WithoutPublished drops each variable whose value is no longer secret: a later run of the stack has the same value in
// a stored variable that is not sensitive. Otherwise a value that was marked sensitive by mistake could never be
// unmasked.
func (i Inputs) WithoutPublished(later Inputs) Inputs {
	i.Variables = slices.DeleteFunc(slices.Clone(i.Variables), func(v Variable) bool {
		return slices.ContainsFunc(later.Variables, func(now Variable) bool {
			return !now.Sensitive && !now.OfRun && now.Key == v.Key && now.Env == v.Env && now.Value == v.Value
		})
	})
	return i
}

func (i Inputs) allVariables() []Variable { return slices.Concat(i.Variables, i.ApplyVariables) }

// PlanHasSecrets reports whether the plan phase gets a sensitive variable or an SSH key.
func (i Inputs) PlanHasSecrets() bool {
	return i.SSHKey != "" || slices.ContainsFunc(i.Variables, func(v Variable) bool { return v.Sensitive })
}
