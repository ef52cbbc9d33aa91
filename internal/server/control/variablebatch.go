package control

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

const variableChangesMax = 200 // per request

// OwnedVariables returns the variables that are set on a stack, project or repository itself.
func (c *Control) OwnedVariables(ctx context.Context, who identity.Principal, owner postgres.VariableOwner) ([]Variable, error) {
	all, err := Read(ctx, c, who, (*postgres.View).OwnedVariables, owner)
	if err != nil {
		return nil, err
	}
	return c.decryptVariables(ctx, all...)
}

// ChangeVariables makes all of the changes or none, and returns the variables that it set, allowed or disallowed.
// pattern limits a repository's variables to some of its stacks.
func (c *Control) ChangeVariables(ctx context.Context, who identity.Principal, owner postgres.VariableOwner, pattern string, in v1.VariableChanges) ([]Variable, error) {
	existing, err := Read(ctx, c, who, (*postgres.View).OwnedVariables, owner)
	if err != nil {
		return nil, err
	}
	if err := checkVariableChanges(in); err != nil {
		return nil, err
	}
	var batch postgres.VariableBatch
	for _, name := range slices.Concat(in.Allow, in.Disallow) {
		x := findVariable(existing, pattern, name)
		allowed := slices.Contains(in.Allow, name)
		// An earlier value may have been worth more than the current one, so it takes a command of its own.
		if allowed && owner.Stack != "" && !name.Env && (!x.Sensitive || x.PullRequests) {
			batch.AllowFormer = append(batch.AllowFormer, x)
			continue
		}
		if x.ID == "" {
			return nil, postgres.MissingVariable(x)
		}
		if !x.Sensitive && !allowed {
			return nil, problem.New(api.Invalid, "variable %.100q is not sensitive, so every plan gets it", x.Key).WithHint("set it again with --sensitive")
		}
		x.PullRequests = allowed && x.Sensitive
		batch.Choose = append(batch.Choose, x)
	}
	for _, name := range in.Delete {
		x := findVariable(existing, pattern, name)
		if x.ID == "" {
			return nil, postgres.MissingVariable(x)
		}
		batch.Remove = append(batch.Remove, x)
	}
	for _, wanted := range in.Set {
		if wanted.ApplyOnly && owner.Set != "" {
			return nil, problem.New(api.Invalid, "a variable set cannot limit variable %.100q to applies", wanted.Key).WithHint("set it on a stack, repository or project")
		}
		x := findVariable(existing, pattern, wanted.VariableName)
		ofApplies := findVariable(existing, pattern, v1.VariableName{Key: wanted.Key, Env: wanted.Env, ApplyOnly: true})
		if err := c.checkPhaseIsClear(ctx, who, wanted, x, ofApplies); err != nil {
			return nil, err
		}
		if x.ID == "" {
			x.ID = postgres.NewVariableID()
			x.Stack, x.Project, x.Repository, x.Set = owner.Stack, owner.Project, owner.Repository, owner.Set
		}
		x.HCL, x.Missing = wanted.HCL, false
		x.Sensitive = x.Sensitive || wanted.Sensitive || !wanted.Readable && IsLikelySecret(x.Key, wanted.Value)
		if wanted.PullRequests != nil {
			x.PullRequests = *wanted.PullRequests && x.Sensitive
		}
		if err := CheckVariableValue(x, wanted.Value); err != nil {
			return nil, err
		}
		if x.Value, err = c.encryptValue(ctx, x.ID, wanted.Value); err != nil {
			return nil, problem.New(problem.Code(err), "variable %.100q: %w", x.Key, err).WithHintOf(err)
		}
		batch.Set = append(batch.Set, x)
	}
	if err := c.Update(ctx, func(u *postgres.Update) error { return u.SaveVariables(ctx, who, owner, batch) }); err != nil {
		return nil, err
	}
	named := slices.Concat(batch.Set, batch.Choose, batch.AllowFormer)
	return c.decryptVariables(ctx, slices.DeleteFunc(named, func(x postgres.Variable) bool { return x.ID == "" })...)
}

// checkPhaseIsClear refuses a value that may be meant to replace the secret for applies, but would go to more runs than that.
// ofApplies is the secret of the same owner and pattern. If unapproved plans would get the value, the secrets of other owners count too.
func (c *Control) checkPhaseIsClear(ctx context.Context, who identity.Principal, wanted v1.VariableValue, stored, ofApplies postgres.Variable) (err error) {
	if wanted.ApplyOnly || wanted.PullRequests != nil {
		return nil
	}
	isUnclear := stored.ID == "" && ofApplies.Sensitive
	if stored.PullRequests {
		isUnclear, err = Read(ctx, c, who, (*postgres.View).HasApplyOnlySecret, stored)
	}
	if err != nil || !isUnclear {
		return err
	}
	return problem.New(api.Invalid, "variable %.100q has a secret value for applies only, and this value would go to plans", wanted.Key).
		WithHint("to replace that secret, add --apply-only, and name its owner as assize variable list shows it; for the plans' value, add --pull-requests or --pull-requests=false")
}

func checkVariableChanges(in v1.VariableChanges) error {
	names := slices.Concat(in.Delete, in.Allow, in.Disallow)
	allowed := slices.Clone(in.Allow)
	for _, v := range in.Set {
		if v.PullRequests != nil && *v.PullRequests {
			allowed = append(allowed, v.VariableName)
		}
		if v.ApplyOnly && v.Env && (workload.IsVariable(v.Key) || v.Key == attempt.GitCredentialsVariable) {
			return problem.New(api.Invalid, "variable %.100q cannot be limited to applies: the plan needs it", v.Key).
				WithHint("set it for all phases; a credential profile can give applies another cloud identity")
		}
		names = append(names, v.VariableName)
	}
	for _, name := range allowed {
		if name.ApplyOnly {
			return problem.New(api.Invalid, "variable %.100q is for applies only, so no pull request's plan can get it", name.Key).
				WithHint("give plans their own value: set it with --pull-requests, and without --apply-only")
		}
	}
	if len(names) == 0 || len(names) > variableChangesMax {
		return problem.New(api.Invalid, "invalid number of variables %d: must be from 1 to %d", len(names), variableChangesMax)
	}
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return problem.New(api.Invalid, "variable %.100q is named twice", name.Key).WithHint("remove one of them")
		}
	}
	return nil
}

// findVariable returns the variable with a name. It has no ID if it does not exist.
func findVariable(all []postgres.Variable, pattern string, name v1.VariableName) postgres.Variable {
	wanted := postgres.Variable{Key: name.Key, Category: "terraform", Pattern: pattern, ApplyOnly: name.ApplyOnly}
	if name.Env {
		wanted.Category = "env"
	}
	for _, x := range all {
		if x.Key == wanted.Key && x.Category == wanted.Category && x.Pattern == pattern && x.ApplyOnly == wanted.ApplyOnly {
			return x
		}
	}
	return wanted
}
