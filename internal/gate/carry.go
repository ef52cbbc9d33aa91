package gate

import (
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/policy/composition"
)

// CarryOverrides binds the overrides of an earlier plan to a new one with the same changes, for the policies
// whose findings are the same too. They keep their actor and expiry. verdicts are the new plan's, with their findings.
func CarryOverrides(overrides []api.Override, earlier, w api.Warrant, verdicts []api.Verdict, now time.Time) (api.Overrides, error) {
	doc, was := api.Overrides{Format: api.OverrideFormat}, earlier.Binding
	if w.Composition == nil || len(verdicts) != len(w.Composition.Results) || was.State != w.Binding.State || was.Workspace != w.Binding.Workspace {
		return doc, nil
	}

	for i, v := range verdicts {
		v.Input = was.Document
		digest, err := composition.ResultDigest(v)
		if err != nil {
			return api.Overrides{}, err
		}
		for _, o := range overrides {
			if bindingMismatch(o, earlier, composition.Result(v, digest)) == "" && overrideFault(o, now) == "" {
				o.Run, o.Plan, o.Result = w.Run, w.Binding.Plan, w.Composition.Results[i].Digest
				doc.Overrides = append(doc.Overrides, o)
			}
		}
	}

	var err error
	doc.Seal, err = overridesChecksum(doc)
	return doc, err
}
