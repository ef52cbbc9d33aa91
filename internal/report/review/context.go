package review

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/secret"
	"github.com/assize-iac/assize/internal/support/lazy"
)

const (
	contextMax = 8  // the most members of an unchanged list or object that is shown whole to a user who may read the state
	leavesMax  = 12 // scalars in an unchanged field that is shown to identify its list element
)

// A visibility says whether a diff shows an unchanged field or list element as context.
type visibility int

const (
	folded      visibility = iota
	incidental             // shown for a single resource, but left out when resources with the same change are grouped
	identifying            // always shown, because a reader needs this unchanged field or element to understand the change
)

// objectMembers writes an object's changed fields and the unchanged fields that give them context. It only counts the other
// fields.
func (d *differ) objectMembers(at position, members []member) {
	changed := func(m member) bool { return m.difference == different }
	onlyLabels := !slices.ContainsFunc(members, func(m member) bool { return changed(m) && !plan.IsLabelAttribute(m.name) })
	least := leastShown(members)
	if at.depth < 0 && d.onlyRecomputes(members) {
		least = normalised
	}
	var skipped []member
	for _, m := range members {
		shown := identifying
		if m.difference < least && !d.inFold {
			shown = d.fieldVisibility(at, m, members)
		}
		if shown == identifying && !changed(m) && at.depth < 0 && onlyLabels {
			shown = incidental
		}
		if shown == folded {
			skipped = append(skipped, m)
		} else {
			d.writeMember(m, shown)
		}
	}
	d.skipMembers(at, skipped, "attribute")
}

// leastShown returns the smallest degree of difference at which a field or element is shown as changed. A change
// between "" and null is only counted and not shown, unless nothing else changes.
func leastShown(members []member) difference {
	if slices.ContainsFunc(members, func(m member) bool { return m.difference == different || m.moved && m.difference == equal }) {
		return different
	}
	return normalised
}

// onlyRecomputes reports whether the only real differences in an update are attributes that the provider computes
// again. Such an update is caused by an argument that changes between "" and null.
func (d *differ) onlyRecomputes(members []member) bool {
	if d.change == nil || d.change.Action != plan.Update {
		return false
	}
	return !slices.ContainsFunc(members, func(m member) bool {
		if m.difference != different {
			return false
		}
		if m.after.unknown != true {
			return true
		}
		set, found := d.blocks.Sets(d.change, m.name)
		return set || !found
	})
}

func (d *differ) fieldVisibility(parent position, m member, siblings []member) visibility {
	role := roleOf(m.name)
	isElement := len(parent.path) > 0 && parent.path[len(parent.path)-1].Kind == plan.Index
	isLabels := len(parent.path) > 0 && plan.IsLabelAttribute(parent.path[len(parent.path)-1].Key)
	switch {
	case d.inContext:
		return identifying
	case d.isWanted(m) && (d.State || m.difference == normalised):
		return incidental
	case isEmpty(m.after.value) || role != roleNone && isComposite(m.after.value) && len(leavesOf(m.after.value)) > leavesMax:
		return folded
	case secret.LooksLikeCredential(m.name, m.after.value):
		// Do not show an unchanged value that looks like a credential. The tool's own plan does not print it either.
		return folded
	case role == roleScope && secret.HoldsSharedSecret(m.after.value), mayBeToken(m, siblings):
		return folded
	case parent.depth < 0 && (m.name == "id" || m.name == "name"):
		return incidental
	case parent.depth < 0 && role == roleScope, isElement && role != roleNone:
		return identifying
	case parent.inDocument && role == roleScope:
		return identifying // show a field that gives a document's scope, such as a field of a policy's only statement
	case role == roleScope && !isLabels && isHarmless(m.after.value):
		return identifying // show a harmless field that says what its object applies to, such as a firewall rule's port
	case role == roleName && parent.depth >= 0 && !isLabels && hasValueField(siblings):
		return identifying
	case d.State && parent.depth >= 0 && isHarmless(m.after.value) && (isElement || len(siblings) <= contextMax):
		return incidental
	}
	return folded
}

// mayBeToken reports whether a field that usually identifies its object could hold a credential instead. That is so for
// a field named key that has no value field beside it, and for a path, prefix or host that looks random.
func mayBeToken(m member, siblings []member) bool {
	text, _ := m.after.value.(string)
	switch strings.ToLower(m.name) {
	case "key":
		return !hasValueField(siblings)
	case "path", "prefix", "host":
		return secret.LooksRandom(text)
	}
	return false
}

// hasValueField reports whether an object has a field such as "value". Such an object is a setting, which its name or key
// field identifies.
func hasValueField(members []member) bool {
	return slices.ContainsFunc(members, func(m member) bool {
		return slices.Contains([]string{"value", "values", "operator", "effect"}, strings.ToLower(m.name))
	})
}

// isHarmless reports whether an unchanged value that the tool would not print is too plain to
// be a credential: a number, a Boolean or a network.
func isHarmless(v any) bool {
	text, isText := v.(string)
	return !isComposite(v) && (!isText || plainText().MatchString(text))
}

var plainText = lazy.Regexp(`^[0-9.:/*-]{0,18}$`)

func (d *differ) isWanted(m member) bool {
	if len(d.wanted) == 0 {
		return false
	}
	own := m.at.path.String()
	return slices.ContainsFunc(d.wanted, func(path string) bool { return isWithin(path, own) })
}

// listMembers writes a list's changed elements and their neighbours, and counts each gap.
func (d *differ) listMembers(at position, members []member) {
	// An element that both moves and changes between "" and null is almost always in a set, so its move is not shown as a
	// change.
	least := leastShown(members)
	changed := func(i int) bool {
		return 0 <= i && i < len(members) && (members[i].difference >= least || members[i].moved && members[i].difference == equal)
	}
	var skipped []member
	for i, m := range members {
		shown := folded
		switch {
		case changed(i) || d.inFold || d.inContext:
			shown = identifying
		case d.isWanted(m) && d.State:
			shown = incidental
		case isComposite(m.after.value):
		case changed(i-1) || changed(i+1):
			// The unchanged neighbours of a changed list element show its position, so they are shown even when
			// resources with the same change are grouped.
			shown = identifying
		case d.State && len(members) <= contextMax && isHarmless(m.after.value):
			shown = incidental
		}
		if shown == folded {
			skipped = append(skipped, m)
			continue
		}
		d.skipMembers(at, skipped, "element")
		skipped = nil
		d.writeMember(m, shown)
	}
	d.skipMembers(at, skipped, "element")
}

func (d *differ) writeMember(m member, shown visibility) {
	specific, inContext := d.specific, d.inContext
	defer func() { d.specific, d.inContext = specific, inContext }()
	d.specific = specific || shown == incidental
	switch {
	case m.difference == normalised && !isComposite(m.after.value) && !d.isSensitive(m.before, m.after):
		l := Line{New: noteValue(describeBlank(m.before) + " → " + describeBlank(m.after))}
		// Mark a change between "" and null as a real change only here, where it is the resource's only change or
		// forces a replacement.
		if !d.inFold && !inContext {
			l.Op = OpChange
		}
		d.addLine(m.at, l)
	case m.difference == normalised && !d.inFold && !inContext && d.isSensitive(m.before, m.after) && !(m.before.isCollection() && m.after.isCollection()):
		d.writeMasked(m.at, OpChange, m.before, m.after)
	case m.moved && m.difference == equal:
		first := len(d.lines)
		d.writeValue(m.at, "", m.before, m.after)
		if first < len(d.lines) {
			d.lines[first].Op = OpChange
		}
	default:
		d.inContext = inContext || m.difference == equal && !d.isWanted(m)
		d.writeValue(m.at, m.operation(), m.before, m.after)
	}
}

func describeBlank(s side) string {
	if !s.exists {
		return "absent"
	}
	return formatInline(s).Text
}

// skipMembers writes one line that counts the members which are not shown. Their values come from the state, so only a
// reader who may see the state can unfold them.
func (d *differ) skipMembers(parent position, skipped []member, noun string) {
	if len(skipped) == 0 {
		return
	}
	var normalisedCount, movedCount int
	for _, m := range skipped {
		if m.difference == normalised {
			normalisedCount++
		}
		if m.moved {
			movedCount++
		}
	}
	if len(skipped) > 1 {
		noun += "s"
	}
	var except []string
	if normalisedCount > 0 {
		except = append(except, fmt.Sprintf("empty versus null in %d", normalisedCount))
	}
	if movedCount > 0 {
		except = append(except, fmt.Sprintf("the position of %d", movedCount))
	}
	text := fmt.Sprintf("%d unchanged %s", len(skipped), noun)
	if len(except) > 0 {
		text += ", except for " + strings.Join(except, " and ")
	}
	d.writeOmitted(parent.nested(), Line{New: noteValue(text), specific: len(except) == 0}, d.State, func(fold *differ) {
		for _, m := range skipped {
			fold.writeMember(m, identifying)
		}
	})
}
