package control

import (
	"bytes"
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// HasSameInputs reports whether a rollout's new run would get the variables, credentials, settings, policies and states
// that r got. For a state in another backend, it notices only the changes that this server has applied.
func (c *Control) HasSameInputs(ctx context.Context, r *postgres.Run, n NewRun) (bool, error) {
	now, err := c.snapshotInputs(ctx, postgres.Server(), r.Stack.ID, n)
	if err != nil || slices.ContainsFunc(now.Variables, namesFile) {
		return false, err
	}
	was, err := c.runInputs(ctx, r)
	if err != nil {
		return false, err
	}
	if !slices.Equal(was.Variables, now.Variables) || !slices.Equal(was.ApplyVariables, now.ApplyVariables) ||
		was.SSHKey != now.SSHKey || was.Credentials != now.Credentials || !bytes.Equal(was.Upstream, now.Upstream) {
		return false, nil
	}
	return c.store.IsRunCurrent(ctx, r, n.Rollout.Policies)
}

// namesFile reports whether a variable can give the tool a file of the repository, which no scan would know of.
func namesFile(v attempt.Variable) bool {
	return v.Env && strings.HasPrefix(v.Key, "TF_CLI_ARGS") && (strings.Contains(v.Value, "-var-file") || strings.Contains(v.Value, "-backend-config"))
}
