package plan

import "github.com/assize-iac/assize/api"

// Causes say why the changes of a plan are there. Package cause finds them. A nil *Causes knows no cause.
type Causes struct {
	// Changes has the cause of each changed resource by [Change.Key]. It leaves out those that are simply unknown.
	Changes map[string]api.Cause `json:",omitempty"`

	// The remaining fields are for approval rules.

	Compared    bool `json:"-"` // the base's plan was among the evidence
	BaseIsEmpty bool `json:"-"` // that plan changes no resource or output, and invokes no action
	// Outputs names the outputs to which the base's plan gives the same new value.
	Outputs []string `json:"-"`
	// Recurring has the keys of the helpers, such as a null_resource, that change in every plan.
	Recurring map[string]bool `json:"-"`
	// Deferred lists, by key, the attributes that are unknown only because a data source is read during the apply.
	// Unless Compared is set, the base's plan has yet to confirm that they keep their values.
	Deferred map[string][]string `json:"-"`
}

// Key identifies the change within its plan: its address, followed by the key of a deposed object.
func (c *Change) Key() string { return nameOf(c.Address, c.Deposed) }

// HasCause reports whether the change does something to a managed resource, and so has a cause.
func (c *Change) HasCause() bool {
	return c.Mode == "managed" && (c.Action != NoOp || c.Importing != nil || c.isMoved())
}

// WithCauses returns a copy of p that has the given causes.
func (p *Plan) WithCauses(causes *Causes) *Plan {
	out := *p
	out.Flags.Causes = causes
	return &out
}

// CauseOf returns the cause of a change, which may be unknown. It returns nil unless the change [Change.HasCause].
func (p *Plan) CauseOf(c *Change) *api.Cause {
	if !c.HasCause() {
		return nil
	}
	if p.Flags.Causes != nil {
		if cause, found := p.Flags.Causes.Changes[c.Key()]; found {
			return &cause
		}
	}
	return &api.Cause{Kind: api.CauseUnknown}
}

// ShownCauseOf is [Plan.CauseOf] with masked paths.
func (p *Plan) ShownCauseOf(c *Change) *api.Cause {
	cause := p.CauseOf(c)
	if cause == nil {
		return nil
	}
	edits := cause.Edits
	cause.Edits = nil
	for _, e := range edits {
		e.Path = p.Redact(e.Path)
		cause.Edits = append(cause.Edits, e)
	}
	return cause
}

// ListCauses returns the result of [Plan.CauseOf] for each change that has one, by key. It is never nil.
func (p *Plan) ListCauses() map[string]api.Cause {
	all := map[string]api.Cause{}
	for i := range p.Changes {
		if cause := p.CauseOf(&p.Changes[i]); cause != nil {
			all[p.Changes[i].Key()] = *cause
		}
	}
	return all
}

// CountCauses counts the plan's changes by their cause. It returns nil if no change has one.
func (p *Plan) CountCauses() *api.CauseCounts {
	var counts api.CauseCounts
	for i := range p.Changes {
		switch cause := p.CauseOf(&p.Changes[i]); {
		case cause == nil:
		case cause.Kind == api.CauseOwn:
			counts.Own++
		case cause.Kind == api.CauseInherited:
			counts.Inherited++
		default:
			counts.Unknown++
		}
	}
	if counts == (api.CauseCounts{}) {
		return nil
	}
	return &counts
}

// ReadDataSources returns the values of the data sources that were read while planning, by address.
func (p *Plan) ReadDataSources() map[string]map[string]any {
	prior, _, _ := decodeResources(p.Raw) // an invalid prior state has read nothing
	read := map[string]map[string]any{}
	for _, r := range prior {
		if r.Mode == "data" {
			read[r.Address] = decodeObject(r.Values)
		}
	}
	// The prior state keeps the last result of a data source that is read during the apply.
	for _, c := range p.Changes {
		if c.Action == Read {
			delete(read, c.Address)
		}
	}
	return read
}

// A Lookup describes the code of an argument that depends on a data source, up to the managed resources that it uses.
type Lookup struct {
	Digest    string   `json:"digest"`
	Variables []string `json:"variables,omitempty"` // of the root module
	Sources   []string `json:"sources"`             // the addresses of the data sources, without instance keys
	Uses      []Use    `json:"uses,omitempty"`
}

// A Use is a reference to a managed resource.
type Use struct {
	Block     string `json:"block"`               // its address without instance keys
	Attribute string `json:"attribute,omitempty"` // "" for the whole object
	InSource  bool   `json:"in_source,omitempty"` // the reference is in the block of a data source
}
