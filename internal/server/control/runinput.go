package control

import (
	"context"
	"crypto/rand"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// ErrSecretsWithheld refuses a whole run, because a plan that lacks a variable can be wrong without failing.
var ErrSecretsWithheld = problem.New(api.Refused, "its sensitive variables are withheld until the pull request is approved")

// A WithheldError is an [ErrSecretsWithheld] that names the secrets.
type WithheldError struct{ Secrets []run.WithheldSecret }

func (WithheldError) Error() string { return ErrSecretsWithheld.Error() }
func (WithheldError) Unwrap() error { return ErrSecretsWithheld }

// readInputs returns a stack's stored inputs, or a [WithheldError].
func (c *Control) readInputs(ctx context.Context, who identity.Principal, stack string, n NewRun) (stored postgres.RunInputs, err error) {
	code := postgres.RunCode{Unreviewed: n.Unreviewed, Reads: []string{n.FormerStack}}
	if n.Rollout != nil {
		code.Key = n.Rollout.Key
		for _, upstream := range n.Rollout.Upstream {
			code.Reads = append(code.Reads, upstream.ID)
		}
	}
	err = c.store.ViewByKey(ctx, func(v *postgres.View) (err error) {
		stored, err = v.RunInputs(ctx, who, stack, code)
		return err
	})
	if err == nil && len(stored.Withheld) > 0 {
		err = WithheldError{Secrets: stored.Withheld}
	}
	return stored, err
}

// CheckUnreviewedReader returns a [WithheldError] if unreviewed code must not read the plan of a rollout's run.
func (c *Control) CheckUnreviewedReader(ctx context.Context, r *postgres.Run) error {
	_, err := c.readInputs(ctx, postgres.Server(), r.Stack.ID, NewRun{Unreviewed: true, Rollout: &postgres.RolloutInputs{Membership: *r.Rollout}})
	return err
}

// collectInputs decrypts a stack's variables and merges the run's own variables into them. As in Terraform Cloud, a
// run's variable replaces a stored variable unless that belongs to a priority variable set.
func (c *Control) collectInputs(ctx context.Context, who identity.Principal, stack string, n NewRun) (attempt.Inputs, error) {
	inputs := attempt.Inputs{Salt: rand.Text()}
	stored, err := c.readInputs(ctx, who, stack, n)
	if err != nil {
		return inputs, err
	}
	if err := checkValuesPresent(stored.Variables); err != nil {
		return inputs, err
	}
	remaining := map[string]attempt.Variable{}
	for _, v := range n.Variables {
		if !variableName().MatchString(v.Key) {
			return inputs, problem.New(api.Invalid, "invalid run variable name %.100q", v.Key)
		}
		remaining[v.Key] = attempt.Variable{Key: v.Key, Value: v.Value, HCL: v.HCL, OfRun: true}
	}
	for _, x := range stored.Variables {
		value, err := sealed.Open(ctx, c.keys, valueOf(x.ID), x.Value)
		if err != nil {
			return inputs, err
		}
		v := attempt.Variable{Key: x.Key, Value: string(value), Env: x.Category == "env", HCL: x.HCL}
		if x.ApplyOnly {
			v.Sensitive, v.ApplyOnly = x.Sensitive, true
			inputs.ApplyVariables = append(inputs.ApplyVariables, v)
			continue
		}
		if replacement, ok := remaining[x.Key]; ok && !v.Env {
			delete(remaining, x.Key)
			if !slices.Contains(stored.PrioritySets, x.Set) {
				v = replacement
			}
		}
		if x.PullRequests && x.Input() != "" {
			inputs.ForPullRequests = append(inputs.ForPullRequests, x.Input())
		}
		v.Sensitive = x.Sensitive
		inputs.Variables = append(inputs.Variables, v)
	}
	for _, key := range slices.Sorted(maps.Keys(remaining)) {
		inputs.Variables = append(inputs.Variables, remaining[key])
	}
	if stored.SSHKey.ID == "" {
		return inputs, nil
	}
	sshKey, err := sealed.Open(ctx, c.keys, sealed.Location{ID: stored.SSHKey.ID, Field: postgres.SSHKeyValue}, stored.SSHKey.Value)
	inputs.SSHKey = string(sshKey)
	return inputs, err
}

var variableName = lazy.Regexp(`^[\pL_][\pL\pN_-]*$`)

func (c *Control) runInputs(ctx context.Context, r *postgres.Run) (inputs attempt.Inputs, err error) {
	err = c.decodeRunFile(ctx, r, run.FileInputs, &inputs)
	return inputs, err
}

// RunVariables returns the variables that were passed to a run, without sensitive values.
// Only its creator sees them, because -var often carries secrets that nothing marks.
func (c *Control) RunVariables(ctx context.Context, who identity.Principal, r *postgres.Run) ([]attempt.Variable, error) {
	if !r.Request.HasVariables || r.Expired || r.Creator.ID != who.ID {
		return nil, nil
	}
	late, err := c.lateSecrets(ctx, r)
	if err != nil {
		return nil, err
	}
	sensitive := late.SensitiveNames()
	inputs, err := c.runInputs(ctx, r)
	return slices.DeleteFunc(inputs.Variables, func(v attempt.Variable) bool { return !v.OfRun || v.Sensitive || slices.Contains(sensitive, v.Key) }), err
}
