package input

import (
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// projectInput copies only the fields that a policy may see. Variables, outputs, state, configuration
// and everything else cannot reach the input. It also returns the attributes from which an unmarked
// copy of a secret was removed. keep, if not nil, selects copies that stay.
func projectInput(c Contract, p *plan.Plan, from Provenance, keep copyFilter) (api.PolicyInput, []string) {
	s := &sanitizer{plan: p, copies: p.CopyFinder(), keep: keep}
	subject := api.InputSubject{ID: from.Subject.ID, Metadata: maps.Clone(from.Subject.Metadata)}
	if subject.Metadata == nil {
		subject.Metadata = map[string]string{}
	}
	d := api.PolicyInput{
		Version: c.InputVersion, Run: api.InputRun{Kind: from.Kind}, Source: from.Source,
		ResourceChanges: make([]api.InputChange, len(p.Changes)),
	}
	if c.bare {
		d.Workspace = &subject
	} else {
		d.Stack, d.Plan = &subject, planFacts(p)
		d.Run.CostEstimate = p.Cost.Amounts()
		for i := range p.Invocations {
			d.ActionInvocations = append(d.ActionInvocations, projectInvocation(s, &p.Invocations[i]))
		}
	}
	for i := range p.Changes {
		d.ResourceChanges[i] = projectChange(c, s, &p.Changes[i])
	}
	slices.Sort(s.removed)
	return d, slices.Compact(s.removed)
}

// planFacts returns the facts that tell a policy whether the plan is partial, such as its targets. Targets and Replace
// are never null, because count(null) is undefined in Rego and a policy would then pass.
func planFacts(p *plan.Plan) *api.InputPlan {
	return &api.InputPlan{
		Complete: p.Complete, Deferred: len(p.Deferred), Destroy: p.Flags.Destroy, RefreshOnly: p.Flags.RefreshOnly,
		Targets: append([]string{}, p.Flags.Targets...), Replace: append([]string{}, p.Flags.Replace...),
		Exclude: slices.Clone(p.Flags.Exclude), SkipRefresh: p.Flags.SkipRefresh, Unrefreshed: p.Flags.Unrefreshed, Moves: p.Flags.Moves, Options: slices.Clone(p.Flags.Options),
	}
}

// projectChange leaves addresses unredacted, since no tool allows a sensitive value in one. An
// import's ID may be an unmarked secret, so only the fact of the import is included.
func projectChange(c Contract, s *sanitizer, change *plan.Change) api.InputChange {
	r := s.newRedactor(change)
	out := api.InputChange{
		Address: change.Address, ProviderName: change.Provider,
		Change: api.InputDelta{Actions: slices.Clone(change.Actions)},
	}
	// OpenTofu 1.11 lists the ephemeral resources that it opens. Treat that as a read, because the
	// contract allows only ten action tuples.
	if change.Action == plan.Read {
		out.Change.Actions = []string{"read"}
	}
	out.Change.Before, out.Change.BeforeSensitive = r.redactAttributes(change.Before, change.BeforeSensitive)
	out.Change.After, out.Change.AfterSensitive = r.redactAttributes(change.After, change.AfterSensitive)
	if c.bare {
		return out
	}
	out.Deposed, out.PreviousAddress, out.ActionReason = change.Deposed, change.PreviousAddress, change.Reason
	out.Mode, out.Type, out.Name = change.Mode, change.Type, change.Name
	out.Importing = change.Importing != nil
	out.Change.AfterUnknown = r.redactResourceMarks(change.AfterUnknown)
	return out
}

func projectInvocation(s *sanitizer, in *plan.Invocation) api.InputInvocation {
	delta := projectChange(Assize(), s, &in.Change).Change
	return api.InputInvocation{
		Address: in.Address, Type: in.Type, Name: in.Name, ProviderName: in.Provider, Trigger: in.Trigger, Event: in.Event,
		ConfigValues: delta.After, ConfigUnknown: delta.AfterUnknown, ConfigSensitive: delta.AfterSensitive,
	}
}

// A redactor removes secrets from values, by mark and by value. It never modifies its input, since
// before and after may share a value. If in doubt it removes too much and marks that in the map.
type redactor struct {
	secret    func(any) bool
	attribute func(name string) redactor // returns an attribute's redactor; set only at a resource's top level
}

// memberRedactor returns the redactor for the value at key.
func (r redactor) memberRedactor(key string) redactor {
	if r.attribute == nil {
		return r
	}
	return r.attribute(key)
}

// A sanitizer creates the redactors for one plan and records what they remove by value.
type sanitizer struct {
	plan    *plan.Plan
	copies  *plan.CopyFinder
	keep    copyFilter
	removed []string
}

type copyFilter func(c *plan.Change, attribute string, v any) bool

func (s *sanitizer) newRedactor(c *plan.Change) redactor {
	return redactor{secret: s.plan.HasSecret, attribute: func(name string) redactor {
		isCopy := s.copies.Matcher(c, name)
		return redactor{secret: func(v any) bool {
			found := isCopy(v) && (s.keep == nil || !s.keep(c, name, v))
			if found {
				s.removed = append(s.removed, c.Address+"."+name)
			}
			return found
		}}
	}}
}

// redactAttributes returns v without its secrets, and the map of their positions. Top-level keys come
// from the schema and are kept; nested keys are data
// (docs/reference/policy-input.md#sensitive-values).
func (r redactor) redactAttributes(v, marks any) (any, any) {
	object, ok := v.(map[string]any)
	m, fits := marks.(map[string]any)
	switch {
	case v == nil && marks != true:
		return nil, r.redactResourceMarks(marks)
	case !mark.Any(marks) && !r.secret(v): // the fast path: most changes hold no secret
		return v, r.redactResourceMarks(marks)
	case ok && (fits || !mark.Any(marks)):
		return r.redactObject(object, m, marks)
	default:
		return nil, true
	}
}

// redactValue redacts a value below the top-level attributes. If marks contain a mark but do not match
// the shape of v, as with a bare true, all of v is redacted.
func (r redactor) redactValue(v, marks any) (any, any) {
	switch v := v.(type) {
	case nil:
		return nil, r.redactMarks(marks)
	case map[string]any:
		m, fits := marks.(map[string]any)
		if !fits && mark.Any(marks) || r.hasSecretKey(v) || r.hasSecretKey(m) {
			return nil, true
		}
		return r.redactObject(v, m, marks)
	case []any:
		l, fits := marks.([]any)
		fits = fits && len(l) == len(v)
		if !fits && mark.Any(marks) {
			return nil, true // redact the whole value: a set's marks cannot be matched to its elements
		} else if !fits {
			l = nil
		}
		return r.redactList(v, l, marks)
	}
	if mark.Any(marks) || r.secret(v) {
		return nil, true
	}
	return v, r.redactMarks(marks)
}

// redactObject redacts the members of v. m is the sensitivity marks as a map, or nil if they are not an object. The
// returned marks keep their entries and gain one for each unmarked secret.
func (r redactor) redactObject(v, m map[string]any, marks any) (any, any) {
	values, found := make(map[string]any, len(v)), map[string]any{}
	for k, e := range m {
		if _, ok := v[k]; !ok {
			found[k] = r.memberRedactor(k).redactMarks(e) // the member is still unknown, but will be sensitive
		}
	}
	for k, e := range v {
		own, had := m[k]
		values[k], own = r.memberRedactor(k).redactValue(e, own)
		if had || mark.Any(own) {
			found[k] = own
		}
	}
	// If the plan has a single mark, such as false, for the whole object and no member is secret, keep that mark.
	if m == nil && len(found) == 0 {
		return values, r.redactMarks(marks)
	}
	return values, found
}

// redactList redacts the elements of v using l, which is nil if marks is not a list of the same length.
func (r redactor) redactList(v, l []any, marks any) (any, any) {
	values, found := make([]any, len(v)), make([]any, len(v))
	for i, e := range v {
		var own any
		if l != nil {
			own = l[i]
		}
		values[i], found[i] = r.redactValue(e, own)
	}
	if l == nil && !mark.Any(found) {
		return values, r.redactMarks(marks)
	}
	return values, found
}

// redactResourceMarks is like redactMarks, for the marks of a whole resource. Their top-level keys come from the
// schema, so they are kept.
func (r redactor) redactResourceMarks(marks any) any {
	m, ok := marks.(map[string]any)
	if !ok {
		return r.redactMarks(marks)
	}
	out := make(map[string]any, len(m))
	for k, e := range m {
		out[k] = r.memberRedactor(k).redactMarks(e)
	}
	return out
}

// redactMarks copies marks that have no corresponding value. Null becomes false, and an object whose keys
// would reveal a secret becomes true.
func (r redactor) redactMarks(marks any) any {
	switch m := marks.(type) {
	case nil:
		return false
	case []any:
		out := make([]any, len(m))
		for i, e := range m {
			out[i] = r.redactMarks(e)
		}
		return out
	case map[string]any:
		if r.hasSecretKey(m) {
			return true
		}
		return r.redactResourceMarks(m)
	}
	return marks
}

// hasSecretKey reports whether a key of m would reveal a secret.
func (r redactor) hasSecretKey(m map[string]any) bool {
	for k := range m {
		if r.secret(k) {
			return true
		}
	}
	return false
}
