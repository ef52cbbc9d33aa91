package migrate

import (
	"context"
	"io"
	"maps"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/server/unsupported"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An object is one resource as the destination should have it.
type object struct {
	kind, name string
	sourceID   string // the object's ID at the source; "" if no other object refers to it
	collection string // the API path at which the object is created
	members    string // the path that precedes the object's ID; "" means the same as collection
	origin.Resource
	initial  map[string]any // attributes that are only sent on creation
	optional []string       // attributes that are empty if the source has none

	uncompared bool         // a part of the object cannot be compared, so the object never counts as unchanged
	different  []string     // differences from the existing copy that the attributes do not show
	reset      func() error // if set, is called before the object is updated
}

// ensureObject creates an object at the destination, or compares it with existing. existing has no ID if the
// destination lacks the object. It returns the destination's object. The result is false after a failure, which it has
// reported, or if the object stays removed.
func (p *pass) ensureObject(ctx context.Context, o object, existing origin.Resource) (origin.Resource, bool) {
	key := p.objectKey(o)
	id := p.journal.stored[key]
	renamed := existing.ID == "" && p.labels[id] != ""
	// Keep using a variable set or policy set that was renamed at the destination, because stacks that are migrated
	// later need it.
	if renamed && (o.kind == kindVariableSet || o.kind == kindPolicySet) {
		var err error
		if existing, err = p.destination.getResource(ctx, joinPath(o.members, id)); !p.checkError(o.kind, o.name, err) {
			return existing, false
		}
		delete(o.Attributes, "name")
	} else if renamed {
		p.recordOmission(o.kind, o.name, "it has been renamed here, so it is no longer compared")
		p.withLock(func() { p.ids[o.sourceID], p.gone[o.sourceID] = id, true })
		return existing, false
	}
	// If a team's copy was deleted at the destination, do not create it again, even if the source has since renamed the
	// team.
	anyName, removal := p.journalKey(o.kind, o.sourceID), key
	if last := p.journal.stored[anyName]; o.kind == kindTeam && last != "" && p.labels[last] == "" {
		removal = anyName
	}
	if existing.ID == "" && p.staysRemoved(removal, o.kind, o.name) {
		p.withLock(func() { p.gone[o.sourceID] = true })
		return existing, false
	}

	p.noteIneffective(o.kind, o.name, o.Type, o.Attributes)
	var err error
	if existing.ID == "" {
		existing, err = p.createObject(ctx, o)
	} else {
		err = p.updateObject(ctx, o, existing)
	}
	if existing.ID != "" && o.sourceID != "" {
		p.withLock(func() { p.ids[o.sourceID] = existing.ID })
		p.remember(key, existing.ID)
		if o.kind == kindTeam {
			p.remember(anyName, existing.ID)
		}
	}
	return existing, p.checkError(o.kind, o.name, err)
}

func (p *pass) createObject(ctx context.Context, o object) (origin.Resource, error) {
	stored := o.Resource
	stored.Attributes = map[string]any{}
	maps.Copy(stored.Attributes, o.Attributes)
	maps.Copy(stored.Attributes, o.initial)
	if p.dryRun {
		stored.ID = "planned " + o.kind + " " + o.name + o.sourceID
	} else {
		var err error
		if stored, err = p.writeObject(ctx, http.MethodPost, o.collection, o, stored); err != nil {
			return origin.Resource{}, err
		}
	}
	p.withLock(func() { p.created[stored.ID] = true })
	p.recordResult(o.kind, o.name, created)
	return stored, nil
}

// differingAttributes returns the names of the attributes that a resource has another value for.
func differingAttributes(attributes map[string]any, existing origin.Resource) (names []string) {
	for name, value := range attributes {
		if !sameValue(value, existing.Attributes[name]) {
			names = append(names, name)
		}
	}
	return names
}

func (p *pass) updateObject(ctx context.Context, o object, existing origin.Resource) error {
	clearRemoved(o.Attributes, existing.Attributes, o.optional...)
	different := append(differingAttributes(o.Attributes, existing), o.different...)
	if project := o.One("project").ID; project != "" && project != existing.One("project").ID {
		different = append(different, "project")
	}
	if o.members == "" {
		o.members = o.collection
	}
	if len(different) == 0 && o.uncompared {
		return nil
	}
	return p.replaceIfAllowed(o.kind, o.name, different, func() error {
		if o.reset != nil {
			if err := o.reset(); err != nil {
				return err
			}
		}
		stored, err := p.writeObject(ctx, http.MethodPatch, joinPath(o.members, existing.ID), o, o.Resource)
		if err == nil {
			p.noteRemaining(o.kind, o.name, o.Attributes, stored)
		}
		return err
	})
}

// noteRemaining reports the attributes that still differ after an update. The destination does not take their values,
// so repeating the migration would not help.
func (p *pass) noteRemaining(kind, name string, sent map[string]any, stored origin.Resource) {
	if left := differingAttributes(sent, stored); len(left) > 0 {
		slices.Sort(left)
		p.recordOmission(kind, name+" ("+strings.Join(left, ", ")+")", "the destination does not take the source's value, so the difference remains")
	}
}

// replaceIfAllowed calls write to replace the differing values, but only with Overwrite: the team may have changed them
// on purpose since the last pass.
func (p *pass) replaceIfAllowed(kind, name string, different []string, write func() error) error {
	slices.Sort(different)
	switch {
	case len(different) == 0:
		p.recordResult(kind, name, unchanged)
		return nil
	case !p.Overwrite:
		p.recordOmission(kind, name+" ("+strings.Join(different, ", ")+")", "the destination has another value; --overwrite replaces it")
		return nil
	}
	return p.applyChange(kind, name+" ("+strings.Join(different, ", ")+")", updated, write)
}

// applyChange calls write, unless this is a dry run, and records the outcome in the report.
func (p *pass) applyChange(kind, name string, result outcome, write func() error) error {
	if !p.dryRun {
		if err := write(); err != nil {
			return err
		}
	}
	p.recordResult(kind, name, result)
	return nil
}

func (p *pass) writeObject(ctx context.Context, method, path string, o object, r origin.Resource) (origin.Resource, error) {
	stored, warnings, err := p.destination.writeResource(ctx, method, path, r)
	for _, warning := range warnings {
		switch o.kind {
		case kindTeam, kindAccess: // for these kinds, the server's warnings name the permission flags that have no effect
			p.recordOmission(o.kind, o.name, strings.TrimPrefix(warning, o.Type+": "))
		case kindTrigger:
			p.addWarning(warning)
		}
	}
	return stored, err
}

// sameValue compares decoded JSON. Servers differ in whether they send null or an empty
// value, and the destination may add members to an object.
func sameValue(want, have any) bool {
	if wanted, ok := want.(map[string]any); ok {
		had, _ := have.(map[string]any)
		for name, value := range wanted {
			if other, known := had[name]; (known || had == nil) && !sameValue(value, other) {
				return false
			}
		}
		return true
	}
	return isEmpty(want) && isEmpty(have) || reflect.DeepEqual(want, have)
}

func isEmpty(value any) bool {
	if list, ok := value.([]any); ok {
		return len(list) == 0
	}
	return value == nil || value == "" || value == false
}

// pickAttributes returns the named attributes that a resource has.
func pickAttributes(from map[string]any, names ...string) map[string]any {
	picked := map[string]any{}
	for _, name := range names {
		if value := from[name]; value != nil {
			picked[name] = value
		}
	}
	return picked
}

// takeMatch removes the first match from a list and returns it, so that equal names pair up in order.
func takeMatch(list *[]origin.Resource, matches func(origin.Resource) bool) origin.Resource {
	i := slices.IndexFunc(*list, matches)
	if i < 0 {
		return origin.Resource{}
	}
	found := (*list)[i]
	*list = slices.Delete(*list, i, i+1)
	return found
}

func matchName(name string) func(origin.Resource) bool {
	return func(r origin.Resource) bool { return strings.EqualFold(r.Name(), name) }
}

// listChildren lists the objects in a parent at the destination. A new parent has none.
func (p *pass) listChildren(ctx context.Context, parent, path string) ([]origin.Resource, error) {
	if p.isNew(parent) {
		return nil, nil
	}
	return p.destination.listResources(ctx, path)
}

// A link is a to-many relationship at the destination.
type link struct {
	kind, owner string   // name the relationship in the migration report
	path        string   // identifies the relationship in the journal
	have        []string // destination IDs
	want        []string // source IDs
	add, remove func(ids []string) error
	anyTarget   bool   // also prune members that were not copied from the source
	keep        string // why no member is pruned, or ""
	withhold    string // why no member is added, or ""
	hidden      bool   // the source has refused to list the relationship's members
}

// copyLink adds the missing members of a relationship and prunes the others. It returns false if one could not be added.
func (p *pass) copyLink(l link) bool {
	var ids, names []string
	for _, sourceID := range l.want {
		name := l.owner + ": " + p.nameOf(sourceID)
		switch id := p.idOf(sourceID); {
		case id == "":
			p.recordOmission(l.kind, name, reasonTargetMissing)
		case slices.Contains(l.have, id):
			p.recordResult(l.kind, name, unchanged)
			p.remember(p.journalKey(l.kind, l.path, id), id)
		case p.staysRemoved(p.journalKey(l.kind, l.path, id), l.kind, name):
		case l.withhold != "":
			p.recordOmission(l.kind, name, l.withhold)
		default:
			ids, names = append(ids, id), append(names, name)
		}
	}
	if len(ids) > 0 && !p.dryRun && !p.checkError(l.kind, l.owner, l.add(ids)) {
		return false
	}
	for i, name := range names {
		p.recordResult(l.kind, name, created)
		p.remember(p.journalKey(l.kind, l.path, ids[i]), ids[i])
	}
	if !l.hidden {
		p.pruneLink(l)
	}
	return true
}

const reasonTargetMissing = "it refers to an object that has not been copied, or was removed here"

// uncopiedError returns the error for an object whose dependency was not copied.
func uncopiedError(kind, name string) error {
	return problem.New(api.NotFound, "its %s %s has not been copied", kind, name)
}

// copyRelationship is copyLink for a relationship at path, with members of a JSON:API type.
func (p *pass) copyRelationship(ctx context.Context, path, kind string, l link) bool {
	send := func(method string, ids []string) error {
		_, err := p.destination.sendDocument(ctx, method, path, resourceIdentifiers(kind, ids), nil)
		return err
	}
	l.path = path
	l.add = func(ids []string) error { return send(http.MethodPost, ids) }
	l.remove = func(ids []string) error { return send(http.MethodDelete, ids) }
	return p.copyLink(l)
}

func resourceIdentifiers(kind string, ids []string) []origin.Resource {
	var all []origin.Resource
	for _, id := range ids {
		all = append(all, origin.Resource{Type: kind, ID: id})
	}
	return all
}

const archiveMax = 100 << 20 // the destination's limit on the size of an archive, in bytes

// transferArchive downloads an archive completely, and only then asks for the address to upload it to.
func (p *pass) transferArchive(ctx context.Context, open func() (io.ReadCloser, error), target func() (string, error)) error {
	body, err := open()
	if err != nil {
		return err
	}
	defer body.Close()
	limited := &io.LimitedReader{R: body, N: archiveMax + 1}
	file, err := origin.SpoolFile(limited, "the archive")
	if err != nil {
		return err
	}
	defer file.Close()
	if limited.N == 0 {
		return problem.New(api.TooLarge, "the archive exceeds %d MiB", archiveMax>>20)
	}
	address, err := target()
	if err != nil {
		return err
	}
	return p.destination.uploadBytes(ctx, address, file)
}

// noteIneffective lists the attributes that the destination stores without acting on them.
func (p *pass) noteIneffective(kind, name, resource string, attributes map[string]any) {
	for _, setting := range unsupported.Find(resource, attributes) {
		p.recordOmission(kind, name, setting.Describe())
	}
}

// outagesMax is the number of outage errors after which a migration stops, because every further object would also fail
// after long retries.
const outagesMax = 10

// checkError records err, if it is not nil, as a failure to copy the named object. It returns true if err is nil.
func (p *pass) checkError(kind, name string, err error) bool {
	if err == nil {
		return true
	}
	p.withLock(func() {
		p.report.NotCopied = append(p.report.NotCopied, Omission{Kind: kind, Name: name, Reason: problem.Line(err), Failed: true})
		if code := problem.Code(err); code == api.Unavailable || code == api.Limited || code == api.Unauthenticated && !isHidden(err) {
			p.outages++
		}
		if p.outages == outagesMax {
			p.abort(problem.New(problem.Code(err), "stopped after %d failures, the last: %w", outagesMax, err).WithHint("run the command again to resume"))
		}
	})
	return false
}

func (p *pass) withLock(do func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	do()
}

func (p *pass) recordResult(kind, name string, result outcome) {
	p.withLock(func() { p.report.recordResult(kind, name, result) })
}

func (p *pass) recordOmission(kind, name, reason string) {
	p.withLock(func() {
		p.report.NotCopied = append(p.report.NotCopied, Omission{Kind: kind, Name: name, Reason: reason})
	})
}

func (p *pass) addWarning(text string) {
	p.withLock(func() { p.report.Warnings = append(p.report.Warnings, text) })
}

func (p *pass) addSecret(s Secret) {
	p.withLock(func() { p.report.Secrets = append(p.report.Secrets, s) })
}

// idOf returns the destination's ID of a source object, or "".
func (p *pass) idOf(sourceID string) (id string) {
	p.withLock(func() { id = p.ids[sourceID] })
	return id
}

func (p *pass) isNew(id string) (is bool) {
	p.withLock(func() { is = p.created[id] })
	return is
}

func (p *pass) nameOf(sourceID string) string {
	if name := p.names[sourceID]; name != "" {
		return name
	}
	return sourceID
}
