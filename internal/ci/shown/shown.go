// Package shown records the changes that a pull request's job has shown, and compares a later plan
// with them (docs/reference/ci.md#reviews). It reads only the published diff, never a plan's values,
// so that no secret can be guessed from a record.
package shown

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/report/review"
)

// A Change outlines one item of a diff.
type Change struct {
	Address string            `json:"address"`
	Kind    string            `json:"kind"`             // one of [review.Kinds]
	Object  string            `json:"object,omitempty"` // for a loss: a digest of the ID, if that was shown
	Values  map[string]string `json:"values,omitempty"` // a digest for each changed attribute; "" if it is unknown

	// Retries is set for the loss of a tainted or deposed object. It is the change whose failure leaves such an object.
	Retries *Change `json:"-"`

	trigger bool // see [isTrigger]
}

// IsLoss reports whether the change destroys an object.
func (c Change) IsLoss() bool { return c.Kind == "destroy" || c.Kind == "replace" }

func (c Change) String() string { return c.Kind + " " + c.Address }

// Outline returns the changes of a plan's published items. With summaryOnly, their lines are not published.
func Outline(p *plan.Plan, items []review.Item, summaryOnly bool) (changes []Change) {
	retries := map[string]*Change{}
	triggers := map[string]bool{}
	for _, c := range p.Changes {
		if isTrigger(c) {
			triggers[p.ReviewAddress(c.Address)] = true
		}
		if c.Deposed != "" {
			address := p.ReviewAddress(c.Address)
			retries[review.DeposedName(address, c.Deposed)] = &Change{Address: address, Kind: "replace"}
		} else if c.Reason == "replace_because_tainted" {
			address := p.ReviewAddress(c.Address)
			retries[address] = &Change{Address: address, Kind: "create"}
		}
	}

	for _, item := range items {
		if slices.Contains([]string{"read", "unchanged", "drift", "check", "output"}, item.Kind()) {
			continue
		}
		c := Change{Address: item.Address, Kind: item.Kind(), Retries: retries[item.Address], trigger: triggers[item.Address]}
		if !summaryOnly && c.IsLoss() {
			c.Object = digestID(item.Lines)
		}
		if !summaryOnly && c.Kind != "destroy" {
			c.Values = digestValues(item.Lines)
		}
		changes = append(changes, c)
	}
	return changes
}

// isTrigger reports whether a change replaces a resource that exists only in the state. Such a resource
// is often replaced in every apply, with no value that a plan could know.
func isTrigger(c plan.Change) bool {
	return c.Action == plan.Replace && (c.Type == "terraform_data" || c.Type == "null_resource")
}

func digestID(lines []review.Line) string {
	for _, line := range lines {
		if line.Indent != "" || line.Key != "id" {
			continue
		}
		if line.Op == review.OpChange {
			return digest(line.Old.Text)
		}
		return digest(line.New.Text)
	}
	return ""
}

func digestValues(lines []review.Line) map[string]string {
	values := map[string]string{}
	var attribute string
	for _, line := range lines {
		if line.Indent == "" && line.Key != "" {
			attribute = line.Key
		}
		switch sum, started := values[attribute]; {
		case line.Op == "", started && sum == "":
		case line.New.Mark == "unknown":
			values[attribute] = ""
		default:
			values[attribute] = digest(sum, line.Key, line.New.Text)
		}
	}
	return values
}

func digest(texts ...string) string {
	return fmt.Sprintf("%.6x", sha256.Sum256(fmt.Appendf(nil, "%q", texts)))
}

// Unreviewed returns the losses that no reviewed change showed, and the other changes that differ from theirs.
func Unreviewed(reviewed, current []Change) (losses, others []Change) {
	byAddress := map[string][]Change{}
	for _, c := range reviewed {
		byAddress[c.Address] = append(byAddress[c.Address], c)
	}

	for _, now := range current {
		shown := byAddress[now.Address]
		isRetry := now.Retries != nil && slices.ContainsFunc(byAddress[now.Retries.Address], func(c Change) bool {
			return c.Kind == "replace" || c.Kind == now.Retries.Kind
		})
		switch {
		case slices.ContainsFunc(shown, now.isCoveredBy), slices.ContainsFunc(shown, now.hasResultOf):
		case now.IsLoss() && !isRetry && !slices.ContainsFunc(shown, now.withoutValues().isCoveredBy):
			losses = append(losses, now)
		default:
			others = append(others, now)
		}
	}
	return losses, others
}

// hasResultOf reports whether a replacement sets the known values that a shown one did. Its object may
// be another, if an earlier merge has replaced it since the review.
func (c Change) hasResultOf(shown Change) bool {
	recognised := c.trigger
	for name, sum := range c.Values {
		if sum != "" && sum == shown.Values[name] {
			recognised = true
		}
	}
	c.Object = shown.Object
	return c.Kind == "replace" && recognised && c.isCoveredBy(shown)
}

func (c Change) withoutValues() Change {
	c.Values = nil
	return c
}

func (c Change) isCoveredBy(shown Change) bool {
	return shown.Kind == c.Kind && compare.Uncovered(shown.asPlan(), c.asPlan()).Equal
}

// asPlan returns a plan of the one change, with digests for values.
func (c Change) asPlan() *plan.Plan {
	after, unknown := map[string]any{}, map[string]any{}
	for name, sum := range c.Values {
		if sum == "" {
			unknown[name] = true
		} else {
			after[name] = sum
		}
	}
	change := plan.Change{
		Address:      c.Address,
		Action:       plan.Update,
		Before:       map[string]any{"id": c.Object, "values": map[string]any{}},
		After:        map[string]any{"id": c.Object, "values": after},
		AfterUnknown: map[string]any{"values": unknown},
	}
	if c.IsLoss() {
		change.Action, change.Actions = plan.Replace, []string{"delete", "create"}
	}
	return &plan.Plan{Changes: []plan.Change{change}}
}

// AcceptCode returns the code that accepts exactly these losses of a stack, until it is applied beyond base.
func AcceptCode(key, base string, losses []Change) string {
	var lines []string
	for _, c := range losses {
		lines = append(lines, c.String()+" "+c.Object)
	}
	slices.Sort(lines)
	return digest(key, base, strings.Join(lines, "\n"))
}
