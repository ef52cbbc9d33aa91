package page

import (
	"fmt"
	"strings"

	"github.com/assize-iac/assize/api"
)

// Totals adds up the changes of several stacks.
type Totals struct {
	sum     api.Summary
	outputs int
	causes  api.CauseCounts
	Stacks  int // the number of stacks that have changes
}

// Add counts one stack. s is nil if it has no plan.
func (t *Totals) Add(s *api.Summary, outputs int) {
	if s == nil || s.BlastRadius+s.Create+s.Update+s.Destroy+s.Import+s.Move+s.Invoke+outputs == 0 {
		return
	}
	t.Stacks++
	t.outputs += outputs
	t.sum.Destroy += s.Destroy
	t.sum.Replace += s.Replace
	t.sum.Forget += s.Forget
	t.sum.Update += s.Update
	t.sum.Create += s.Create
	t.sum.Import += s.Import
	t.sum.Move += s.Move
	t.sum.Invoke += s.Invoke
}

// Describe lists the counts, the most harmful first. With done, they are in the past tense.
func (t Totals) Describe(done bool) string {
	var parts []string
	for _, p := range []struct {
		n          int
		verb, past string
	}{
		{t.sum.Destroy - t.sum.Replace, "destroy", "destroyed"}, {t.sum.Replace, "replace", "replaced"}, {t.sum.Forget, "forget", "forgotten"},
		{t.sum.Update, "update", "updated"}, {t.sum.Create, "create", "created"}, {t.sum.Import, "import", "imported"},
		{t.sum.Move, "move", "moved"}, {t.sum.Invoke, "invoke", "invoked"},
	} {
		if p.n > 0 && done {
			parts = append(parts, fmt.Sprintf("%d %s", p.n, p.past))
		} else if p.n > 0 {
			parts = append(parts, fmt.Sprintf("%d to %s", p.n, p.verb))
		}
	}

	if t.outputs > 0 {
		parts = append(parts, Plural(t.outputs, "output change"))
	}
	return strings.Join(parts, ", ") + DescribeCauseCounts(&t.causes)
}
