package rules

import (
	"slices"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
)

func TestSelectByCause(t *testing.T) {
	p := &plan.Plan{}
	for _, address := range []string{"own", "partly", "base", "unknown"} {
		p.Changes = append(p.Changes, plan.Change{Address: address, Mode: managed, Action: plan.Update})
	}
	p.Changes = append(p.Changes, plan.Change{Address: "unchanged", Mode: managed, Action: plan.NoOp})
	edit := func(source api.CauseSource) []api.InheritedEdit {
		return []api.InheritedEdit{{Origin: api.Origin{Source: source}}}
	}
	p = p.WithCauses(&plan.Causes{Changes: map[string]api.Cause{
		"own":    {Kind: api.CauseOwn},
		"partly": {Kind: api.CauseOwn, Edits: edit(api.SourceOutside)},
		"base":   {Kind: api.CauseInherited, Edits: edit(api.SourceBase)},
	}})

	for cause, want := range map[string][]string{
		"own":       {"own", "partly"},
		"inherited": {"partly", "base"},
		"outside":   {"partly"},
		"unknown":   {"unknown"},
	} {
		r := Rule{Check: NoDelete, Modes: []string{managed}, Causes: []string{cause}}
		var got []string
		for _, c := range p.Changes {
			if r.selectsChange(p, &c) {
				got = append(got, c.Address)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("cause %s selects %v, want %v", cause, got, want)
		}
	}
}
