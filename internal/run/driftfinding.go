package run

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

const driftFindingsMax = 500 // the most findings that one drift check lists

// A DriftKind groups the same drift across resources and stacks. If Type is empty, it stands for the drift that the
// check does not list.
type DriftKind struct {
	Cause     api.DriftCause `json:"cause"`
	Type      string         `json:"type"`      // the type of the drifted resource, or "output"
	Attribute string         `json:"attribute"` // the attribute that has drifted; "" for the whole resource
	Action    string         `json:"action"`    // the action that was taken outside the configuration, or that is planned
}

// A DriftFinding is one attribute or resource that differs. It holds no value.
type DriftFinding struct {
	DriftKind
	Address string `json:"address"`
}

// ListDriftFindings returns the drift in a check's plan. scrub removes secrets that the plan does not know of.
func ListDriftFindings(p *plan.Plan, scrub func(string) string) (findings []DriftFinding) {
	types := map[string]string{}
	for _, c := range slices.Concat(p.Changes, p.Drifted) {
		types[p.RedactAddress(c.Address)] = c.Type
	}
	all := p.Drift()
	if p.Flags.RefreshOnly { // a refresh-only plan does not compare the state with the configuration
		all = p.OutsideChanges()
	}
	for _, d := range all {
		kind := DriftKind{Cause: d.Cause, Type: findingText(scrub(types[d.Address])), Action: d.Action}
		if kind.Type == "" && strings.HasPrefix(d.Address, "output.") {
			kind.Type = "output"
		}
		attributes := withoutRepeatedTags(d.Attributes)
		if len(attributes) == 0 {
			attributes = []string{""}
		}
		for _, attribute := range attributes {
			if len(findings) == driftFindingsMax {
				return append(findings, DriftFinding{DriftKind: DriftKind{Cause: d.Cause}})
			}
			kind.Attribute = findingText(scrub(attribute))
			findings = append(findings, DriftFinding{kind, findingText(scrub(d.Address))})
		}
	}
	return findings
}

// withoutRepeatedTags drops the entries of the AWS provider's tags_all that only repeat those of tags.
func withoutRepeatedTags(attributes []string) []string {
	return slices.DeleteFunc(slices.Clone(attributes), func(name string) bool {
		key, ok := strings.CutPrefix(name, "tags_all")
		return ok && slices.Contains(attributes, "tags"+key)
	})
}

// findingText returns one line of at most 300 characters.
func findingText(text string) string {
	return fmt.Sprintf("%.300s", strings.Join(strings.FieldsFunc(text, unicode.IsControl), " "))
}
