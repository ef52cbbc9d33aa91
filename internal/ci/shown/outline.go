package shown

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report/review"
)

// Outline returns a plan's changes as a review with the options o publishes them. summaryOnly says that the review
// omits the diff lines. lineage is the lineage of the plan's state; only readers of the state know it, so it salts the
// digests of masked addresses.
func Outline(p *plan.Plan, lineage string, o review.Options, summaryOnly bool) (changes []Change) {
	p = p.WithoutGuesses()
	// Keep only the settable attributes of destroyed objects. A read-only attribute, even deep inside a block, can
	// change by itself between two plans.
	settable := *p
	settable.Changes = slices.Clone(p.Changes)
	for i := range p.Changes {
		if p.Changes[i].Action == plan.Delete {
			settable.Changes[i] = *p.Settable(&p.Changes[i])
		}
	}

	for _, item := range review.Items(&settable, nil, o) {
		if slices.Contains([]string{"read", "unchanged", "drift", "ignored", "check", "output"}, item.Kind()) {
			continue
		}
		c := Change{Address: item.Address, Kind: item.Kind(), planned: &facts{}}
		if !summaryOnly {
			c.addValues(item.Lines)
		}
		if planned := item.FindChange(p); planned != nil {
			if item.MasksAddress {
				before, _ := planned.Before.(map[string]any)
				c.planned.maskedObject = digest(lineage, planned.Address, plan.Quote(before["id"]))
			}
			isPublic := func(variable string) bool { return !summaryOnly && isPublicVariable(p, variable, o) }
			c.addResource(p, planned, isPublic)
		}
		changes = append(changes, c)
	}
	return changes
}

func (c *Change) addValues(lines []review.Line) {
	if c.IsLoss() {
		c.Object = digestID(lines)
	}
	if c.Kind != "destroy" {
		c.Values = digestValues(lines)
	}
	if c.Kind != "create" {
		c.Old = digestOldValues(lines)
	}
}

func (c *Change) addResource(p *plan.Plan, planned *plan.Change, isPublic func(variable string) bool) {
	block, isTraced := p.Supplement.Blocks[planned.BlockAddress()]
	c.planned.resourceType = planned.Type
	c.planned.readOnly = p.Supplement.ReadOnly[planned.Type]
	c.planned.ignored = block.Ignored
	if planned.Deposed != "" {
		c.Retries = &Change{Address: p.ReviewAddress(planned.Address), Kind: "replace"}
	} else if planned.Reason == "replace_because_tainted" {
		c.Retries = &Change{Address: p.ReviewAddress(planned.Address), Kind: "create"}
	}
	if !isTraced {
		return
	}

	c.planned.arguments = map[string]plan.Trace{}
	for name, trace := range block.Arguments {
		texts := []string{trace.Digest}
		for _, variable := range trace.Variables {
			if isPublic(variable) {
				texts = append(texts, variable, plan.Quote(p.Variables[variable]))
			}
		}
		c.planned.arguments[name] = plan.Trace{Digest: digest(texts...), ReadsFiles: trace.ReadsFiles}
	}
	c.Code = c.planned.digestCode()
	// A pull request comment has little room, so keep code digests only for arguments whose new value is unknown.
	if planned.HelperTriggers() == nil {
		maps.DeleteFunc(c.Code, func(name, _ string) bool {
			sum, isEdited := c.Values[name]
			return !isEdited || sum != ""
		})
	}
}

// isPublicVariable reports whether the review would show the value of a variable.
func isPublicVariable(p *plan.Plan, name string, o review.Options) bool {
	value, isKnown := p.Variables[name]
	if !isKnown || p.IsSecretVariable(name) || p.HasSecret(value) {
		return false
	}
	text := plan.Quote(value)
	return o.Scrub == nil || o.Scrub(text) == text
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

// digestValues returns a digest of the changed lines of each attribute, or "" if part of it is unknown.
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

// digestOldValues returns a digest of the values that each attribute loses, or "" if part of them is masked.
func digestOldValues(lines []review.Line) map[string]string {
	values := map[string]string{}
	var attribute string
	for _, line := range lines {
		if line.Indent == "" && line.Key != "" {
			attribute = line.Key
		}
		old := line.Old
		if line.Op == review.OpRemove {
			old = line.New
		}
		switch sum, started := values[attribute]; {
		case line.Op != review.OpChange && line.Op != review.OpRemove, attribute == "id", started && sum == "":
		case old.Mark == "sensitive":
			values[attribute] = ""
		default:
			values[attribute] = digest(sum, line.Key, old.Text)
		}
	}
	return values
}
