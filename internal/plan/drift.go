package plan

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/mark"
)

// OutsideChanges returns the resources that were deleted outside the stack, or changed in an attribute that a
// configuration could set. It leaves out the differences that any refresh produces, and those that ignore_changes
// covers (docs/reference/rollouts.md#drift).
func (p *Plan) OutsideChanges() []api.Drift {
	return p.listDrifted(func(c *Change) []Path { return changedPaths(p.withoutIgnored(p.Settable(c))) })
}

// IgnoredChanges returns the outside changes that are no drift only because ignore_changes covers them.
func (p *Plan) IgnoredChanges() []api.Drift {
	if len(p.Supplement.Ignored) == 0 {
		return nil
	}
	all := p.listDrifted(func(c *Change) []Path { return p.listIgnoredChanges(p.Settable(c)) })
	return slices.DeleteFunc(all, func(d api.Drift) bool { return d.Action == string(Delete) })
}

// RefreshedChanges is [Plan.OutsideChanges] with the read-only and the ignored attributes too.
func (p *Plan) RefreshedChanges() []api.Drift { return p.listDrifted(changedPaths) }

// RecordedChanges returns the outside changes that a review shows. A refresh-only plan does nothing but record outside
// changes, so for such a plan they include the read-only and the ignored attributes.
func (p *Plan) RecordedChanges() []api.Drift {
	if p.Flags.RefreshOnly {
		return p.RefreshedChanges()
	}
	return p.OutsideChanges()
}

// listDrifted lists each drifted resource with the changed attributes that listChanged returns for it.
func (p *Plan) listDrifted(listChanged func(*Change) []Path) (out []api.Drift) {
	if len(p.Drifted) == 0 {
		return nil
	}
	planned, holders := map[string]*Change{}, map[string][]*Change{}
	for i := range p.Changes {
		planned[p.Changes[i].Address] = &p.Changes[i]
	}
	resources := p.Changes
	if len(resources) == 0 { // a refresh-only plan has no resource changes
		resources = p.listRefreshed()
	}
	for i := range resources {
		c := &resources[i]
		for value := range scalarSet(c.Before) {
			holders[value] = append(holders[value], c)
		}
	}
	for i := range p.Drifted {
		c := &p.Drifted[i]
		d := api.Drift{Address: p.RedactAddress(c.Address), Cause: api.DriftOutside, Action: string(c.Action)}
		reverted := changedPaths(planned[c.Address])
		for _, at := range listChanged(c) {
			managed := slices.ContainsFunc(reverted, func(r Path) bool { return r[0] == at[0] })
			if (managed || !sideEffect(c, at[0].Key, holders, planned[c.Address] != nil)) && !isDefaultTagEdit(c, at[0].Key) {
				d.Attributes = append(d.Attributes, p.Redact(at.String()))
			}
		}
		if c.Mode != "data" && (c.Action == Delete || len(d.Attributes) > 0) {
			out = append(out, d)
		}
	}
	return out
}

// listRefreshed returns the managed resources of the refreshed state, with their values in Before.
func (p *Plan) listRefreshed() (all []Change) {
	prior, _, _ := decodeResources(p.Raw) // if decoding fails, attachments count as drift
	for _, r := range prior {
		if r.Mode == "managed" {
			all = append(all, Change{Address: r.Address, Type: r.Type, Before: decodeObject(r.Values)})
		}
	}
	return all
}

// isDefaultTagEdit recognises a refresh after an edit of the AWS provider's default_tags, which
// moves the former default into tags. A tag that was changed outside also changes tags_all.
func isDefaultTagEdit(c *Change, attribute string) bool {
	all := objectField(c.Before, "tags_all")
	return attribute == "tags" && !IsZero(all) && reflect.DeepEqual(all, objectField(c.After, "tags_all"))
}

// Drift returns the outside changes, followed by the planned changes that do not merely
// revert one. It names attributes and never shows a value.
func (p *Plan) Drift() []api.Drift {
	out := p.OutsideChanges()
	outside := map[string]api.Drift{}
	for _, d := range out {
		outside[d.Address] = d
	}
	for i := range p.Changes {
		c := &p.Changes[i]
		d := api.Drift{Address: p.RedactAddress(c.Address), Cause: api.DriftConfiguration, Action: string(c.Action)}
		change, drifted := outside[d.Address]
		for _, at := range changedPaths(p.Settable(c)) {
			if name := p.Redact(at.String()); !slices.Contains(change.Attributes, name) {
				d.Attributes = append(d.Attributes, name)
			}
		}
		switch {
		case c.Action == NoOp && c.Importing != nil:
			d.Action = "import"
		case c.Action == NoOp && c.PreviousAddress != "":
			d.Action = "move"
		case c.Action == NoOp, c.Action == Read, drifted && c.After != nil && len(d.Attributes) == 0:
			continue
		}
		out = append(out, d)
	}
	for _, o := range p.Outputs {
		// Skip an output with an unknown value if anything is listed already, because a listed resource change is its
		// cause.
		if o.Action != NoOp && (len(out) == 0 || !mark.Any(o.AfterUnknown)) {
			out = append(out, api.Drift{Address: "output." + o.Name, Cause: api.DriftConfiguration, Action: string(o.Action)})
		}
	}
	return out
}

// OnlyReads reports whether the plan does nothing but read data sources during the apply. The
// tools count that as a change, although a data source in a check block is read by every apply.
func (p *Plan) OnlyReads() bool {
	s := p.Summary()
	changesOutput := slices.ContainsFunc(p.Outputs, func(o Output) bool { return o.Action != NoOp })
	return s.Read > 0 && s == api.Summary{Read: s.Read} && !changesOutput && len(p.Deferred) == 0
}

// changedPaths returns the known attributes that differ in an update or replacement.
// It descends into maps, such as tags, unless they are sensitive.
func changedPaths(c *Change) (paths []Path) {
	if c == nil || c.Before == nil || c.After == nil {
		return nil
	}
	for _, name := range unionKeys(c.Before, c.After) {
		before, after := objectField(c.Before, name), objectField(c.After, name)
		if objectField(c.AfterUnknown, name) == true || isEquivalent(before, after) {
			continue
		}
		attribute, listed := Step{Kind: Key, Key: name}, len(paths)
		if !mark.Any(objectField(c.BeforeSensitive, name)) && !mark.Any(objectField(c.AfterSensitive, name)) {
			for _, key := range unionKeys(before, after) {
				if !reflect.DeepEqual(objectField(before, key), objectField(after, key)) {
					paths = append(paths, Path{attribute, {Kind: Key, Key: key}})
				}
			}
		}
		if len(paths) == listed {
			paths = append(paths, Path{attribute})
		}
	}
	return paths
}

// objectField returns an object's entry. A mark on the whole object applies to each entry.
func objectField(v any, name string) any {
	if v == true {
		return true
	}
	object, _ := v.(map[string]any)
	return object[name]
}

func unionKeys(values ...any) (keys []string) {
	for _, v := range values {
		object, _ := v.(map[string]any)
		keys = slices.AppendSeq(keys, maps.Keys(object))
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

// isEquivalent reports whether two values differ only by provider normalisation: null
// against a zero value, or the formatting of a JSON document.
func isEquivalent(a, b any) bool {
	if a == nil || b == nil {
		return IsZero(a) && IsZero(b)
	}
	switch a := a.(type) {
	case map[string]any:
		b, ok := b.(map[string]any)
		return ok && maps.EqualFunc(a, b, isEquivalent)
	case []any:
		b, ok := b.([]any)
		return ok && slices.EqualFunc(a, b, isEquivalent)
	}
	return a == b || embeddedJSON(a) != nil && reflect.DeepEqual(embeddedJSON(a), embeddedJSON(b))
}

// IsZero reports whether a decoded value is null, empty, false or 0.
func IsZero(v any) bool {
	switch v := v.(type) {
	case map[string]any:
		return len(v) == 0
	case []any:
		return len(v) == 0
	}
	return v == nil || v == "" || v == false || v == json.Number("0")
}

// embeddedJSON returns the JSON object in a string, or nil.
func embeddedJSON(v any) map[string]any {
	if text, _ := v.(string); strings.HasPrefix(strings.TrimSpace(text), "{") {
		return decodeObject([]byte(text))
	}
	return nil
}

// sideEffect reports whether an attribute only mirrors other resources of the stack, as
// a security group lists the rules that are attached to it. holders lists the resources
// by the values that they contain. compared says that the plan has compared c with its configuration.
func sideEffect(c *Change, name string, holders map[string][]*Change, compared bool) bool {
	var attached []*Change
	for _, key := range []string{"id", "arn", "name"} {
		id, _ := objectField(c.After, key).(string)
		attached = append(attached, holders[id]...)
	}
	attached = slices.DeleteFunc(attached, func(other *Change) bool { return other.Address == c.Address })
	after := objectField(c.After, name)
	if name == "attachment_count" {
		return after == json.Number(fmt.Sprint(countAttachments(attached)))
	}
	// A NAT gateway or an EIP association sets these attributes when it takes the address.
	if c.Type == "aws_eip" && (name == "network_interface" || name == "instance") {
		allocates := func(other *Change) bool {
			return objectField(other.Before, "allocation_id") == objectField(c.After, "id")
		}
		return IsZero(objectField(c.Before, name)) && slices.ContainsFunc(attached, allocates)
	}
	elements, isList := after.([]any)
	if !isList && embeddedJSON(after) == nil || len(attached) == 0 {
		return false
	}
	if !isList {
		elements = []any{after}
	}
	previous, _ := objectField(c.Before, name).([]any)
	isGone := func(old any) bool {
		return !slices.ContainsFunc(elements, func(element any) bool { return isEquivalent(old, element) })
	}
	if !compared && slices.ContainsFunc(previous, isGone) {
		// An element has disappeared from the attribute, and the resource itself may have configured that element. The
		// change counts as a side effect only if other, attached resources explain all the remaining elements.
		return len(elements) > 0 && !slices.ContainsFunc(elements, func(element any) bool { return !mirrorsAttached(element, name, attached) })
	}

	for _, element := range elements {
		existed := slices.ContainsFunc(previous, func(old any) bool { return isEquivalent(old, element) })
		if !existed && !mirrorsAttached(element, name, attached) {
			return false
		}
	}
	return true
}

// countAttachments counts the attachments that resources make, to compare with an IAM
// policy's attachment_count. aws_iam_policy_attachment makes one for each principal.
func countAttachments(resources []*Change) (n int) {
	seen := map[*Change]bool{}
	for _, c := range resources {
		if seen[c] || !strings.HasSuffix(c.Type, "_attachment") {
			continue
		}
		seen[c] = true
		principals := 0
		for _, kind := range []string{"roles", "users", "groups"} {
			principals += len(scalarSet(objectField(c.Before, kind)))
		}
		n += max(1, principals)
	}
	return n
}

// mirrorsAttached reports whether attached resources account for a new element. Its own values
// must all come from one resource; its lists may be merged from several that match, as
// AWS merges the CIDR blocks of rules for the same port.
func mirrorsAttached(element any, attribute string, attached []*Change) bool {
	own := element
	if object, ok := element.(map[string]any); ok {
		object = maps.Clone(object)
		maps.DeleteFunc(object, func(_ string, v any) bool { _, isList := v.([]any); return isList })
		own = object
	}
	rest, matched := scalarSet(element), false
	for _, other := range attached {
		values, missing := scalarSet(other.Before), scalarSet(own)
		has := func(value string, _ bool) bool { return values[value] }
		// A block that holds only boolean flags has no values to match with an attached resource. It counts as
		// mirroring that resource only if the resource's type contains the attribute's name, as
		// aws_s3_bucket_versioning contains versioning.
		maps.DeleteFunc(missing, has)
		if len(missing) == 0 && (len(rest) > 0 || strings.Contains(other.Type, attribute)) {
			maps.DeleteFunc(rest, has)
			matched = true
		}
	}
	return matched && len(rest) == 0
}

// scalarSet returns the non-zero strings and numbers in a value and in embedded JSON.
func scalarSet(v any) map[string]bool {
	found := map[string]bool{}
	for queue := []any{v}; len(queue) > 0; queue = queue[1:] {
		switch v := queue[0].(type) {
		case map[string]any:
			queue = slices.AppendSeq(queue, maps.Values(v))
		case []any:
			queue = append(queue, v...)
		case string, json.Number:
			if object := embeddedJSON(v); object != nil {
				queue = append(queue, object)
			} else if !IsZero(v) {
				found[fmt.Sprint(v)] = true
			}
		}
	}
	return found
}
