package ci

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/repo/rootmodule"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// checkVariables holds a stack if this job plans it with a different set of variables than its reviewed plans had.
// Masked values are not compared, so nothing else would notice that a default has replaced such a value. accepted is
// the accept code that has ended the hold, or "".
func (h *Holds) checkVariables(ctx context.Context, k stack.Key, declared []string) (accepted string, _ error) {
	if len(declared) == 0 {
		return "", nil
	}
	base := h.History.Base(k.String())
	// If the forge cannot be read, the check of the reviewed changes reports that.
	reviews, _ := h.Reviews.VariablesSince(ctx, base)
	difference := shown.CompareVariables(reviews, k.String(), declared, h.Variables.Names())
	text := describeDifference(difference)
	if text == "" {
		return "", nil
	}

	code := difference.AcceptCode(k.String(), base)
	if slices.Contains(h.Accepted, code) {
		h.Notes = append(h.Notes, k.String()+": accepted without a review: "+text)
		return code, nil
	}
	return "", problem.New(api.Refused, "%s", text).
		WithRefusal("unreviewed_variables").
		WithHint("give the jobs of pull requests and of merges the same variables, and run the pipeline again; "+
			"or, to accept exactly this, start a manual run with accept set to %s (%s=%[1]s)", code, AcceptVariable)
}

// describeDifference describes the missing and added variables, or returns "" if there are none.
func describeDifference(d shown.VariableDifference) string {
	list := func(names []string) string {
		var prefixed []string
		for _, name := range names {
			prefixed = append(prefixed, rootmodule.EnvPrefix+name)
		}
		return stack.Abbreviate(prefixed, 10)
	}
	var parts []string
	if len(d.Missing) > 0 {
		parts = append(parts, "it was reviewed with "+list(d.Missing)+", which this job lacks")
	}
	if len(d.Added) > 0 {
		parts = append(parts, "it was reviewed without "+list(d.Added)+", which this job sets")
	}
	return strings.Join(parts, ", and ")
}
