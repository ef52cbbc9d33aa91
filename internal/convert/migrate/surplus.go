package migrate

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"github.com/assize-iac/assize/internal/convert/origin"
)

// A surplus is something that only the destination has. The team may rely on it, so nothing is
// removed unless asked.
const (
	reasonPrunable  = "--prune removes it"
	reasonKept      = "it is never removed; if the source has deleted it, delete it here too"
	reasonOwnTarget = "it is kept, because it refers to an object that was not copied from the source"
	reasonOwner     = "owners are never removed; use assize team remove"
)

// reasonsInEffect explain, by kind, why an object that only the destination has is kept. They replace reasonKept for
// the kinds of objects that still affect the copied stacks.
var reasonsInEffect = map[string]string{
	kindVariableSet: "it is never removed, and still applies if it is global or attached; if the source has renamed or deleted it, run assize variable-set delete",
	kindPolicySet:   "it is never removed or detached, so it is still enforced where it applies; if the source has renamed or deleted it, delete it here too",
	kindTeam:        "it is never removed, and keeps its members and organisation access; if the source has renamed or deleted it, run assize team delete",
	kindMember:      "members are never removed, and keep their roles; for one who should have no access here, run assize member remove",
}

func (p *pass) noteSurplus(kind, name, reason string) {
	p.withLock(func() {
		p.report.NotCopied = append(p.report.NotCopied, Omission{Kind: kind, Name: name, Reason: reason, Surplus: true})
	})
}

// pruneSurplus handles a part of a copied object that only the destination has. It removes the part with --prune, and
// otherwise lists it in the report.
func (p *pass) pruneSurplus(kind, name string, remove func() error) {
	if !p.Prune {
		p.noteSurplus(kind, name, reasonPrunable)
		return
	}
	p.checkError(kind, name, p.applyChange(kind, name, removed, remove))
}

// pruneObject calls pruneSurplus for an object that is removed by a DELETE request to its API path.
func (p *pass) pruneObject(ctx context.Context, kind, name, path string) {
	p.pruneSurplus(kind, name, func() error {
		_, err := p.destination.callAPI(ctx, http.MethodDelete, "/api/v2/"+path, nil, nil)
		return err
	})
}

// pruneLink handles the members of a relationship that the source lacks.
func (p *pass) pruneLink(l link) {
	wanted, uncopied := map[string]bool{}, map[string]bool{}
	for _, id := range l.want {
		wanted[p.idOf(id)] = true
		if p.idOf(id) == "" {
			uncopied[p.nameOf(id)] = true
		}
	}
	// If a wanted member has no copy at the destination, a member that was added there by other means may be its
	// replacement. Such members are then not pruned.
	anyTarget := l.anyTarget && len(uncopied) == 0
	for _, id := range l.have {
		if wanted[id] || uncopied[p.labelOf(id)] && !p.isCopy(id) {
			continue
		}
		name := l.owner + ": " + p.labelOf(id)
		switch {
		case l.keep != "":
			p.noteSurplus(l.kind, name, l.keep)
		// State sharing is exempt, because it is a setting of the selected stack and not of the consumer.
		case l.kind != kindSharing && p.isUnselected(id):
			p.noteSurplus(l.kind, name, "it is kept, because --workspace does not select that stack")
		case !anyTarget && !p.isCopy(id):
			p.noteSurplus(l.kind, name, reasonOwnTarget)
		default:
			p.pruneSurplus(l.kind, name, func() error {
				p.remember(p.journalKey(l.kind, l.path, id), "")
				return l.remove([]string{id})
			})
		}
	}
}

// isUnselected reports whether a stack is the copy of a workspace that this pass leaves out.
func (p *pass) isUnselected(id string) bool {
	if len(p.Workspaces) == 0 {
		return false
	}
	for sourceID, stack := range p.stacks {
		if stack.ID == id {
			return !slices.ContainsFunc(p.workspaces, func(w *container) bool { return w.ID == sourceID })
		}
	}
	return false
}

// isCopy reports whether an object at the destination stands for one at the source.
func (p *pass) isCopy(id string) (is bool) {
	p.withLock(func() {
		for _, copied := range p.ids {
			is = is || copied == id
		}
	})
	return is
}

// listExisting lists one of the organisation's collections, and remembers the names in it.
func (p *pass) listExisting(ctx context.Context, collection string) ([]origin.Resource, error) {
	path := p.destination.organisationPath(collection)
	if collection == "organization-memberships" {
		path += "?include=user"
	}
	page, err := p.destination.readList(ctx, path)
	usernames := map[string]string{}
	for _, user := range page.Included {
		usernames[user.ID] = user.Text("username")
	}
	for _, r := range page.Data {
		switch {
		case collection == "registry-modules":
			p.labels[r.ID] = moduleName(r)
		case r.Text("email") != "":
			p.labels[r.ID] = r.Text("email")
		case r.One("user").ID != "":
			p.labels[r.ID] = usernames[r.One("user").ID]
		default:
			p.labels[r.ID] = r.Name()
		}
	}
	return page.Data, err
}

func (p *pass) labelOf(id string) string {
	if label := p.labels[id]; label != "" {
		return label
	}
	return id
}

// noteUnmatched lists the objects in one of the organisation's collections that the source lacks.
func (p *pass) noteUnmatched(kind string, rest []origin.Resource) {
	if !p.isListed(kind, p.source.ID) {
		return
	}
	for _, r := range rest {
		if !p.isCopy(r.ID) {
			p.noteSurplus(kind, p.labelOf(r.ID), cmp.Or(reasonsInEffect[kind], reasonKept))
		}
	}
}

// clearRemoved adds an empty value for each named attribute that only the destination has.
func clearRemoved(attributes, existing map[string]any, names ...string) {
	for _, name := range names {
		if attributes[name] != nil {
			continue
		}
		switch value := existing[name].(type) {
		case string:
			if value != "" {
				attributes[name] = ""
			}
		case bool:
			if value {
				attributes[name] = false
			}
		case []any:
			if len(value) > 0 {
				attributes[name] = []any{}
			}
		}
	}
}
