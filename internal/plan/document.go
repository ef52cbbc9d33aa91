package plan

import (
	"fmt"
	"maps"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/mark"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/spec/naming"
)

// DocumentJSON returns the document as one line of JSON, the bytes that a CUE policy evaluates.
// Fields are in declaration order and keys are sorted, so the output is deterministic.
func (p *Plan) DocumentJSON(labels Labels) []byte {
	return planjson.Encode(p.Document(labels))
}

// MaskedJSON returns the document for users, logs and pipelines, with {"$sensitive": true} in place
// of each secret, found by mark or by value. Policies never evaluate it, because a masked value
// conflicts with every constraint.
func (p *Plan) MaskedJSON(labels Labels) []byte {
	d := p.buildDocument(labels, p.maskValue)
	p.maskNames(d.Changes, p.Changes)
	p.maskNames(d.Deferred, p.Deferred)
	d.Targets, d.Replace = mapStrings(d.Targets, p.RedactAddress), mapStrings(d.Replace, p.RedactAddress)
	d.Exclude = mapStrings(d.Exclude, p.RedactAddress)
	for i := range d.Invocations {
		in := &d.Invocations[i]
		in.Addr, in.Trigger = p.RedactAddress(in.Addr), p.RedactAddress(in.Trigger)
	}
	for i := range d.Modules {
		d.Modules[i].Source = p.Redact(d.Modules[i].Source)
	}
	for i := range d.Checks {
		d.Checks[i].Addr = p.RedactAddress(d.Checks[i].Addr)
	}
	return planjson.Encode(d)
}

// maskNames redacts addresses, instance keys and paths in the changes.
func (p *Plan) maskNames(out []api.Change, changes []Change) {
	for i := range out {
		c := &out[i]
		c.Addr, c.PreviousAddr, c.Module = p.RedactAddress(c.Addr), p.RedactAddress(c.PreviousAddr), p.RedactAddress(c.Module)
		if key, ok := c.Index.(string); ok && p.secrets.InKey(key) {
			c.Index = map[string]any{"$sensitive": true}
		}
		c.ReplacePaths = p.ShownReplacePaths(&changes[i])
		c.Sensitive = mapStrings(c.Sensitive, p.Redact)
		if c.Cause != nil {
			c.Cause = p.ShownCauseOf(&changes[i])
		}
	}
}

func mapStrings(texts []string, f func(string) string) []string {
	var out []string
	for _, text := range texts {
		out = append(out, f(text))
	}
	return out
}

// A view transforms a value for a document, given its sensitivity map.
type view func(v, marks any) any

func unmasked(v, _ any) any { return v }

// maskValue replaces every secret of v.
func (p *Plan) maskValue(v, marks any) any { return p.secrets.Mask(v, marks) }

// Quote writes a value as JSON for a message.
func Quote(v any) string { return string(planjson.Encode(v)) }

func (p *Plan) buildDocument(labels Labels, see view) api.Document {
	d := api.Document{
		Format: api.DocumentFormat, Created: p.Created,
		Actor: labels.Actor, Reason: labels.Reason, GitRevision: labels.GitRevision, TraceID: labels.TraceID,
		Destroy: p.Flags.Destroy, Summary: p.Summary(), Stats: p.countStats(),
		Changes: p.documentEntries(p.Changes, see), Outputs: map[string]any{}, Hints: p.coverageHints(), Providers: p.providerTable(),
		Complete: p.Complete, RefreshOnly: p.Flags.RefreshOnly, Targets: p.Flags.Targets, Replace: p.Flags.Replace,
		Exclude: p.Flags.Exclude, SkipRefresh: p.Flags.SkipRefresh, Unrefreshed: p.Flags.Unrefreshed, Moves: p.Flags.Moves, Options: p.Flags.Options,
		Deferred: p.documentEntries(p.Deferred, see), Invocations: p.invocationEntries(see), Stack: p.Flags.Stack,
	}
	for _, o := range p.Outputs {
		if o.Action != Delete {
			d.Outputs[o.Name] = see(p.markWithheld(mergeUnknown(o.After, o.AfterUnknown), o.AfterSensitive), o.AfterSensitive)
		}
	}
	for _, m := range p.Modules {
		d.Modules = append(d.Modules, api.Module{Addr: m.Address, Source: m.Source, Version: m.Version})
	}
	for _, c := range p.Checks {
		checked := api.Checked{Addr: c.Address, Status: c.Status}
		for _, text := range c.Problems { // user-written text, which may quote a secret
			checked.Problems = append(checked.Problems, p.Redact(text))
		}
		d.Checks = append(d.Checks, checked)
	}
	return d
}

// documentEntries converts changes to entries of the plan document. It never returns nil, so that an empty plan has []
// for changes.
func (p *Plan) documentEntries(changes []Change, see view) []api.Change {
	out := make([]api.Change, len(changes))
	for i := range changes {
		out[i] = p.documentEntry(&changes[i], see)
	}
	return out
}

func (p *Plan) documentEntry(c *Change, see view) api.Change {
	out := api.Change{
		Addr: p.documentAddress(c.Address), Mode: c.Mode, Type: c.Type, Name: c.Name, Action: string(c.Action),
		CreateBeforeDestroy: c.CreateBeforeDestroy(), PreviousAddr: p.documentAddress(c.PreviousAddress), Deposed: c.Deposed,
		Module: c.Module, Index: c.Index, Provider: c.Provider, Reason: c.Reason,
		Importing: see(c.Importing, nil), ReplacePaths: c.ReplacePaths,
	}
	if p.Flags.Causes != nil {
		out.Cause = p.CauseOf(c)
	}
	if c.Action == NoOp {
		// A no-op has no values in the document, because a policy evaluates changes, not existing objects
		// (docs/concepts/policy.md#missing-and-unknown-values).
		return out
	}
	side, marks := c.After, c.AfterSensitive
	if c.Action == Delete || c.Action == Forget {
		side, marks = c.Before, c.BeforeSensitive
	} else {
		out.After = see(p.markWithheld(mergeUnknown(c.After, c.AfterUnknown), c.AfterSensitive), c.AfterSensitive)
	}
	if c.Action != Create {
		out.Before = see(p.markWithheld(c.Before, c.BeforeSensitive), c.BeforeSensitive)
	}
	out.Sensitive = p.sensitivePaths(nil, side, marks, nil)
	return out
}

// documentAddress returns the document's name for an address.
func (p *Plan) documentAddress(address string) string {
	if p.Flags.Specification && address != "" {
		return naming.Path(address)
	}
	return address
}

// sensitivePaths adds the paths at or below at that hold a secret, by the
// plan's map or by value. A container that is sensitive as a whole is one path.
func (p *Plan) sensitivePaths(at Path, v, marks any, paths []string) []string {
	if !mark.Any(marks) && !p.HasSecret(v) {
		return paths
	}
	marks = mark.Fitted(marks, v)
	object, isObject := v.(map[string]any)
	list, isList := v.([]any)
	switch {
	case marks == true, !isObject && !isList && p.HasSecret(v):
		return append(paths, at.String())
	case isObject:
		for _, k := range slices.Sorted(maps.Keys(object)) {
			s := Step{Key: k}
			paths = p.sensitivePaths(slices.Concat(at, Path{s}), object[k], marksBelow(marks, s), paths)
		}
	case isList:
		for i, e := range list {
			s := Step{Index: i, Kind: Index}
			paths = p.sensitivePaths(slices.Concat(at, Path{s}), e, marksBelow(marks, s), paths)
		}
	}
	return paths
}

// unknownMark returns the placeholder for a value that is known only after apply. It is a struct,
// so that a policy that wants a string, a number or a list there conflicts with it.
func unknownMark() any { return map[string]any{"$unknown": true} }

// mergeUnknown inserts unknown markers into v. Values are immutable, so fully known parts are shared with
// v.
func mergeUnknown(v, unknown any) any {
	if unknown == true {
		return unknownMark()
	}
	if !mark.Any(unknown) {
		return v
	}
	switch marks := unknown.(type) {
	case map[string]any:
		known, ok := v.(map[string]any)
		if !ok && v != nil {
			return unknownMark() // the shapes differ, so nothing is certain
		}
		out := maps.Clone(known)
		if out == nil {
			out = map[string]any{}
		}
		for k, hidden := range marks {
			if _, has := known[k]; has || mark.Any(hidden) {
				out[k] = mergeUnknown(known[k], hidden)
			}
		}
		return out
	case []any:
		known, ok := v.([]any)
		if !ok && v != nil {
			return unknownMark()
		}
		out := make([]any, max(len(known), len(marks)))
		copy(out, known)
		for i, hidden := range marks {
			out[i] = mergeUnknown(out[i], hidden)
		}
		return out
	}
	return v
}

// markWithheld replaces withheld nulls in v (see [Plan.isWithheld]) with the unknown marker, as
// mergeUnknown does for unknown values. An absent before or after stays absent.
func (p *Plan) markWithheld(v, marks any) any {
	if p.FormatVersion != "0.1" {
		return v
	}
	each := func(e any, s Step) any {
		if m := marksBelow(mark.Fitted(marks, v), s); !p.isWithheld(e, m) {
			return p.markWithheld(e, m)
		}
		return unknownMark()
	}
	switch v := v.(type) {
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, e := range v {
			out[k] = each(e, Step{Key: k})
		}
		return out
	case []any:
		out := make([]any, len(v))
		for i, e := range v {
			out[i] = each(e, Step{Index: i, Kind: Index})
		}
		return out
	}
	return v
}

// coverageHints describes the plan's blind spots, each a reason why a passing policy may have missed
// something.
func (p *Plan) coverageHints() []string {
	hints := []string{}
	add := func(when bool, format string, args ...any) {
		if when {
			hints = append(hints, fmt.Sprintf(format, args...))
		}
	}
	add(len(p.Flags.Targets) > 0, "made with -target: this is not the whole change")
	add(len(p.Flags.Exclude) > 0, "made with -exclude: this is not the whole change")
	add(p.Flags.Invoke != "", "made with -invoke: it runs an action, and leaves out changes to the configuration")
	add(p.Flags.SkipRefresh, "made with -refresh=false: changes made outside the configuration are not seen")
	add(p.Flags.Unrefreshed > 0, "objects that a minimal refresh did not read: %d", p.Flags.Unrefreshed)
	add(p.Flags.RefreshOnly, "made with -refresh-only: it changes records, not objects")
	add(p.Complete != nil && !*p.Complete, "the tool says that the plan is not complete: applying it leaves something to do")
	add(len(p.Deferred) > 0, "changes that are left for a later plan: %d", len(p.Deferred))
	// Count read-only attributes too, so that policies get the same document whether or not provider schemas were
	// loaded.
	drifted := len(p.RefreshedChanges())
	add(drifted > 0, "objects that have changed since the last apply: %d", drifted)
	add(p.FormatVersion == "0.1", "this plan's format marks no sensitive values of resources (Terraform before 0.15)")
	return append(hints, p.Flags.Warnings...)
}

// providerTable lists the providers that the configuration names or a change
// uses, with the version constraint where one is known.
func (p *Plan) providerTable() map[string]any {
	table := map[string]any{}
	for _, c := range p.Changes {
		if c.Provider != "" {
			table[c.Provider] = map[string]any{}
		}
	}
	for name, version := range p.providers {
		entry := map[string]any{}
		if version != "" {
			entry["version_constraint"] = version
		}
		table[name] = entry
	}
	return table
}
