package control

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/redact"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// lateSecrets returns the variables that a run got in clear and that are sensitive now. The run
// stored its results unmasked, so they are masked on each read.
func (c *Control) lateSecrets(ctx context.Context, r *postgres.Run) (late attempt.Inputs, err error) {
	now, err := c.store.LateSecrets(ctx, r.Stack.ID, r.Time("created"))
	if err != nil || len(now) == 0 {
		return late, err
	}
	if r.Expired { // The run's stored variables have expired, so their current values are masked instead.
		return c.openSecrets(ctx, now)
	}
	inputs, err := c.runInputs(ctx, r)
	for _, v := range slices.Concat(inputs.Variables, inputs.ApplyVariables) {
		isSame := func(x postgres.Variable) bool { return x.Key == v.Key && (x.Category == "env") == v.Env }
		if !v.Sensitive && slices.ContainsFunc(now, isSame) {
			v.Sensitive = true
			late.Variables = append(late.Variables, v)
		}
	}
	return late, err
}

// MaskVersion returns a text that changes whenever one of the stack's variables becomes sensitive after the run r. It
// belongs in the key of anything cached from that run's plan. The caller must already have been allowed to read r.
func (c *Control) MaskVersion(ctx context.Context, r *postgres.Run) (string, error) {
	late, err := c.store.LateSecrets(ctx, r.Stack.ID, r.Time("created"))
	var version strings.Builder
	for _, v := range late {
		fmt.Fprintf(&version, "%s@%d ", v.ID, v.Version)
	}
	return version.String(), err
}

// openSecrets decrypts sensitive variables.
func (c *Control) openSecrets(ctx context.Context, variables []postgres.Variable) (inputs attempt.Inputs, _ error) {
	for _, x := range variables {
		value, err := sealed.Open(ctx, c.keys, valueOf(x.ID), x.Value)
		if err != nil {
			return inputs, err
		}
		inputs.Variables = append(inputs.Variables, attempt.Variable{Key: x.Key, Value: string(value), Env: x.Category == "env", HCL: x.HCL, Sensitive: true})
	}
	return inputs, nil
}

// MaskReports removes variables that have become sensitive from the outputs and errors of runs
// that the caller has read for display.
func (c *Control) MaskReports(ctx context.Context, runs ...*postgres.Run) error {
	for _, r := range runs {
		hasOutputs := r.Report.Apply != nil && len(r.Report.Apply.Outputs) > 0
		if !hasOutputs && len(r.Report.Diagnostics) == 0 && len(r.Report.Sections) == 0 {
			continue
		}
		late, err := c.lateSecrets(ctx, r)
		if err != nil {
			return err
		}
		if len(late.Variables) > 0 {
			secrets := credentialsOf(late.Secrets()).ForLog()
			r.RedactOutput(secrets.Text)
		}
	}
	return nil
}

// lateSecretMargin is the number of extra bytes that are read on both sides of a requested log range, to find a secret
// that crosses the range's edge.
const lateSecretMargin = 64 << 10

// readMaskedChunks returns the text of found, which is the log range that q selected. If the run has late or inherited
// secrets, it reads a wider range in order to mask them, and returns that range with its masked text.
func (c *Control) readMaskedChunks(ctx context.Context, id string, q LogQuery, found postgres.LogRange) (postgres.LogRange, []byte, error) {
	if len(found.Chunks) == 0 {
		return found, nil, nil
	}
	secrets, err := c.inheritedCredentials(ctx, id)
	if err != nil {
		return found, nil, err
	}
	if found.End != nil {
		r, err := c.Run(ctx, postgres.Server(), id)
		if err != nil {
			return found, nil, err
		}
		late, err := c.lateSecrets(ctx, r)
		if err != nil {
			return found, nil, err
		}
		secrets = secrets.With(credentialsOf(late.Secrets()))
	}
	if len(secrets.Texts()) == 0 {
		text, err := c.joinChunks(ctx, found)
		return found, text, err
	}
	q.Offset, q.Limit = max(0, q.Offset-lateSecretMargin), q.Limit+2*lateSecretMargin
	found, err = c.logRange(ctx, postgres.Server(), id, q)
	if err != nil {
		return found, nil, err
	}
	text, err := c.joinChunks(ctx, found)
	if err != nil {
		return found, nil, err
	}
	maskLines(text, secrets.ForLog())
	if n := len(found.Chunks); found.End == nil && n > 0 && found.Chunks[n-1].Finish == found.Size {
		// The log's unfinished last line is held back, because it may end with the start of a secret that cannot be
		// masked yet.
		held := min(len(text)-bytes.LastIndexByte(text, '\n')-1, lateSecretMargin)
		text, found.Size = text[:len(text)-held], found.Size-int64(held)
	}
	return found, text, nil
}

// maskLines masks the secrets in a log's text in place. Each line keeps its length, because clients read a log by
// offset.
func maskLines(text []byte, secrets *redact.Set) {
	for line := range bytes.Lines(text) {
		line = bytes.TrimRight(line, "\r\n")
		masked := secrets.Text(string(line))
		if len(masked) > len(line) {
			masked = strings.ReplaceAll(masked, "(sensitive)", "***")
		}
		for i := copy(line, masked); i < len(line); i++ {
			line[i] = ' '
		}
	}
}
