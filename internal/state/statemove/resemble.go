package statemove

import (
	"slices"
	"strings"
	"time"
)

// This file compares a destroyed object with a created object of the same type.

// couldBecome reports whether the destroyed object o could move to the created object next: no name differs, and no value
// would force a replacement.
func (o *profile) couldBecome(next *profile) bool {
	if o.values == nil || next.values == nil {
		return true
	}
	for _, t := range next.identifying {
		if o.contradicts(t) || o.lacksPrefix(t) {
			return false
		}
	}
	for _, t := range o.identifying {
		if next.isUnknown(t.at) && t.role == trigger && isTime(t.value) { // a timestamp() trigger forces a replacement in every plan
			return false
		}
		if !next.isUnknown(t.at) && next.contradicts(t) {
			return false
		}
	}
	return true
}

// contradicts reports whether the object's value at a trait's path differs from the trait's value.
func (o *profile) contradicts(t trait) bool {
	own := o.values[t.at]
	switch {
	case t.role == exact, t.role == trigger:
		return !isSameValue(own, t.value)
	case own == "":
		return false
	}
	return !isSameName(own, t.value)
}

// lacksPrefix reports whether a trait is the prefix of a generated name, such as name_prefix, and the
// object's name starts differently.
func (o *profile) lacksPrefix(t trait) bool {
	at, isPrefix := strings.CutSuffix(t.at, "_prefix")
	if t.at == "metadata.0.generate_name" {
		at, isPrefix = "metadata.0.name", true
	}
	name := strings.ToLower(o.values[at])
	return t.role == naming && isPrefix && name != "" && !strings.HasPrefix(name, strings.ToLower(t.value))
}

func isTime(value string) bool {
	_, err := time.Parse(time.RFC3339, value)
	return err == nil
}

// isSameValue reports whether two values are equal. It treats false, 0 and null as equal, because a state may have false or 0
// where a plan has null, or the reverse.
func isSameValue(a, b string) bool {
	isZero := func(value string) bool { return value == "" || value == "false" || value == "0" }
	return a == b || isZero(a) && isZero(b)
}

// qualifiers are the prefixes of the long forms of cloud names, such as ARNs and self links.
var qualifiers = []string{"arn:", "b/", "https://", "projects/", "/subscriptions/"}

// isSameName reports whether two texts name the same thing, allowing for the spellings that providers store: "westeurope" for
// "West Europe", a domain without its final dot, and an ARN or a link for a plain name.
func isSameName(a, b string) bool {
	normalise := func(name string) string {
		return strings.TrimSuffix(strings.ToLower(strings.ReplaceAll(name, " ", "")), ".")
	}
	short, long := normalise(a), normalise(b)
	if len(short) > len(long) {
		short, long = long, short
	}
	rest, isTail := strings.CutSuffix(long, short)
	if !isTail || rest == "" {
		return isTail
	}
	isQualified := slices.ContainsFunc(qualifiers, func(start string) bool { return strings.HasPrefix(long, start) })
	return isQualified && strings.ContainsAny(rest[len(rest)-1:], "/:")
}

// compareNames counts the names and name prefixes of next that agree with the object o, and the names that conflict with o.
func (o *profile) compareNames(next *profile) (same, different int) {
	for _, t := range next.identifying {
		switch {
		case t.role != naming:
		case o.contradicts(t), o.lacksPrefix(t):
			different++
		case o.values[t.at] != "":
			same++
		}
	}
	return same, different
}

// compareValues counts the values of next that are the same in the object o, and the values that differ. It ignores the
// paths for which skip is true.
func (o *profile) compareValues(next *profile, skip func(at string) bool) (same, different int) {
	for at, value := range next.values {
		switch own := o.values[at]; {
		case skip(at):
		case own == value:
			same++
		case !isSameValue(own, value):
			different++
		}
	}
	return same, different
}

// isTag reports whether a path belongs to tags or labels. These often differ between stacks because of a provider's defaults.
func isTag(at string) bool {
	attribute, _, _ := strings.Cut(at, ".")
	return hasWord("effective_labels labels tags tags_all terraform_labels", attribute)
}

// isEditedBy reports whether the created object next has a known value that differs from the destroyed object o.
func (o *profile) isEditedBy(next *profile) bool {
	_, different := o.compareValues(next, func(string) bool { return false })
	return o.values != nil && different > 0
}

// compareDescriptions counts the descriptions of next that are the same in the object o, and the descriptions that differ.
func (o *profile) compareDescriptions(next *profile) (same, different int) {
	for attribute, value := range next.description {
		if o.description[attribute] == value {
			same++
		} else {
			different++
		}
	}
	return same, different
}

// hasSameOwner reports whether two objects are known to be parts of the same owner, such as policies of one bucket.
func (o *profile) hasSameOwner(next *profile) (same bool) {
	for _, t := range o.identifying {
		if t.role == owning && next.values[t.at] == "" {
			return false
		}
		same = same || t.role == owning
	}
	return same
}

// hasSameLabel reports whether two objects have the same resource label and compatible instance keys. The keys must be equal,
// unless each object is the only instance of its resource and at most one key is a string.
func (o *profile) hasSameLabel(next *profile) bool {
	_, wasNamed := o.Key.(string)
	_, isNamed := next.Key.(string)
	isLone := o.instances == 1 && next.instances == 1
	return o.Name == next.Name && (o.Key == next.Key || isLone && !(wasNamed && isNamed))
}

// hasGenericLabel reports whether the resource's label, such as "this" or "main", is one that unrelated
// resources share by convention.
func (o *profile) hasGenericLabel() bool { return hasWord("default main self this", o.Name) }

// findCall returns the innermost module call in the object's address. That call stays the same when the module
// moves into a wrapping module.
func (o *profile) findCall() string {
	return o.Module[max(0, strings.LastIndex(o.Module, "module.")):]
}
