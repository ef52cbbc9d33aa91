package policy

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/assize-iac/assize/api"
)

// maxShown is the number of violations shown for one CUE file, which can be violated
// in every attribute of every change. It applies after exceptions.
const maxShown = 100

// Overflow packs violations that are too many to describe into one finding, given
// their number by address. [Evaluate] unpacks it, so that exceptions still apply.
func Overflow(rule string, counts map[string]int) api.Finding {
	f := api.Finding{Rule: rule, Level: api.Deny, Message: "violates the policy; details are omitted because there are so many violations", Details: map[string]any{}}
	for address, n := range counts {
		f.Details[address] = strconv.Itoa(n) // a string keeps its type between processes
	}
	return f
}

// expandOverflow replaces each [Overflow] finding, which counts violations by address in its Details, with one finding
// per violation. No other CUE finding has Details.
func expandOverflow(findings []api.Finding) (out []api.Finding) {
	for _, f := range findings {
		counts := f.Details
		f.Details = nil
		if len(counts) == 0 {
			out = append(out, f)
		}
		for _, f.Address = range slices.Sorted(maps.Keys(counts)) {
			n, _ := strconv.Atoi(fmt.Sprint(counts[f.Address]))
			out = append(out, slices.Repeat([]api.Finding{f}, max(n, 1))...)
		}
	}
	return out
}

// capFindings replaces each rule's denials beyond maxShown by their number. The
// findings of a rule are adjacent.
func capFindings(findings []api.Finding) (out []api.Finding) {
	denied := 0
	for i, f := range findings {
		if !f.Excepted {
			denied++
		}
		if f.Excepted || denied <= maxShown {
			out = append(out, f)
		}
		if i+1 < len(findings) && findings[i+1].Rule == f.Rule {
			continue
		}
		if denied > maxShown {
			message := fmt.Sprintf("and %d more violations of %s", denied-maxShown, f.Policy)
			out = append(out, api.Finding{Policy: f.Policy, Engine: f.Engine, Rule: f.Rule, Level: api.Deny, Message: message})
		}
		denied = 0
	}
	return out
}
