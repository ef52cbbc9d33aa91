package migrate

import (
	"context"
	"encoding/json"
	"maps"
	"net/http"
	"slices"

	"github.com/assize-iac/assize/internal/convert/origin"
)

func (p *pass) copyAgentPools(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "agent-pools")
	if err != nil {
		return err
	}
	for _, pool := range p.pools {
		o := object{kind: kindAgentPool, name: pool.Name(), sourceID: pool.ID, collection: p.destination.organisationPath("agent-pools"), members: "agent-pools",
			Resource: origin.Resource{Type: "agent-pools", Attributes: pickAttributes(pool.Attributes, "name", "organization-scoped")}}
		if stored, ok := p.ensureObject(ctx, o, takeMatch(&existing, matchName(pool.Name()))); ok && (stored.Attributes["agent-count"] == nil || stored.Attributes["agent-count"] == 0.0) {
			p.recordOmission("agent", "all of pool "+pool.Name(), "HashiCorp's agents cannot connect; start assize agent with a new token")
		}
	}
	p.noteUnmatched(kindAgentPool, existing)
	return nil
}

// copyPoolScopes copies the workspaces and projects that each agent pool allows or excludes. It runs after the
// workspaces are copied, whereas the pools themselves must exist before the workspaces.
func (p *pass) copyPoolScopes(ctx context.Context) error {
	for _, pool := range p.pools {
		id := p.idOf(pool.ID)
		if id == "" {
			continue
		}
		var stored origin.Resource
		if !p.isNew(id) {
			var err error
			if stored, err = p.destination.getResource(ctx, joinPath("agent-pools", id)); err != nil {
				return err
			}
		}
		for relation, kind := range map[string]string{"allowed-workspaces": "workspaces", "allowed-projects": "projects", "excluded-workspaces": "workspaces"} {
			have := stored.Many(relation)
			set := func(ids []string) error {
				data, err := json.Marshal(append([]origin.Resource{}, resourceIdentifiers(kind, ids)...))
				if err != nil {
					return err
				}
				change := origin.Resource{Type: "agent-pools", Relationships: map[string]origin.Relationship{relation: {Data: data}}}
				if _, _, err := p.destination.writeResource(ctx, http.MethodPatch, joinPath("agent-pools", id), change); err != nil {
					return err
				}
				have = ids
				return nil
			}
			p.copyLink(link{kind: kindAttachment, path: id + "/" + relation, owner: "agent pool " + pool.Name() + " " + relation, have: have, want: pool.Many(relation),
				add: func(ids []string) error { return set(slices.Concat(have, ids)) },
				remove: func(ids []string) error {
					return set(slices.DeleteFunc(slices.Clone(have), func(id string) bool { return slices.Contains(ids, id) }))
				}})
		}
	}
	return nil
}

func (p *pass) copyProjects(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "projects")
	if err != nil {
		return err
	}
	for _, project := range p.projects {
		name := project.Name()
		attributes := pickAttributes(project.Attributes, "name", "description")
		ownMode := project.Object("setting-overwrites")["default-execution-mode"] == true
		switch mode, pool := project.Text("default-execution-mode"), project.One("default-agent-pool").ID; {
		case !ownMode, p.isRemoved(pool):
		case mode != "agent":
			attributes["default-execution-mode"] = mode
		case p.idOf(pool) == "":
			p.checkError(kindProject, name, uncopiedError(kindAgentPool, p.nameOf(pool)))
		default:
			attributes["default-execution-mode"], attributes["default-agent-pool-id"] = mode, p.idOf(pool)
		}
		p.noteIneffective(kindProject, name, "projects", pickAttributes(project.Attributes, "auto-destroy-activity-duration"))
		stored, _ := p.ensureObject(ctx, object{kind: kindProject, name: name, sourceID: project.ID, collection: p.destination.organisationPath("projects"), members: "projects", optional: []string{"description"},
			Resource: origin.Resource{Type: "projects", Attributes: attributes}}, takeMatch(&existing, matchName(name)))
		if stored.ID != "" && !p.copyTags(ctx, "projects", "project "+name, stored.ID, project.tags) {
			p.holdAll = true
		}
		if stored.ID != "" {
			p.copyNotifications(ctx, "projects", "project "+name, stored, project.notifications)
		}
		if !ownMode && stored.Object("setting-overwrites")["default-execution-mode"] == true {
			p.pruneSurplus(kindProject, name+" (default-execution-mode)", func() error {
				inherit := map[string]any{"default-execution-mode": false, "default-agent-pool": false}
				return p.destination.patchResource(ctx, joinPath("projects", stored.ID), "projects", map[string]any{"setting-overwrites": inherit})
			})
		}
	}
	p.noteUnmatched(kindProject, existing)
	return nil
}

// copyTags returns false after a failure. Runs depend on tags, because policies can select by them.
func (p *pass) copyTags(ctx context.Context, collection, owner, id string, tags map[string]string) bool {
	path := joinPath(collection, id, "tag-bindings")
	existing, err := p.listChildren(ctx, id, path)
	if !p.checkError(kindTag, owner, err) {
		return false
	}
	have, ok := tagMap(existing), true
	for _, key := range slices.Sorted(maps.Keys(tags)) {
		name := owner + ": " + key
		write := func() error {
			binding := origin.Resource{Type: "tag-bindings", Attributes: map[string]any{"key": key, "value": tags[key]}}
			_, err := p.destination.sendDocument(ctx, http.MethodPatch, path, []origin.Resource{binding}, nil)
			return err
		}
		value, exists := have[key]
		if exists {
			p.remember(p.journalKey(kindTag, id, key), id)
		}
		switch {
		case !exists:
			err = p.createPart(p.journalKey(kindTag, id, key), id, kindTag, name, write)
		case !p.isListed(kindTag, owner): // the source shows only the tag's key, so there is no value to compare
		case value != tags[key]:
			err = p.replaceIfAllowed(kindTag, name, []string{"value"}, write)
		default:
			err = p.replaceIfAllowed(kindTag, name, nil, write)
		}
		ok = p.checkError(kindTag, name, err) && ok
	}
	if ok && p.isListed(kindTag, owner) {
		p.pruneTags(ctx, collection, owner, id, have, tags)
	}
	return ok
}

// pruneTags removes the tags that only the destination has. It reads the tags again for each removal, because the API
// can only replace all tags at once.
func (p *pass) pruneTags(ctx context.Context, collection, owner, id string, have, want map[string]string) {
	for key := range have {
		if _, wanted := want[key]; wanted {
			continue
		}
		p.pruneSurplus(kindTag, owner+": "+key, func() error {
			p.remember(p.journalKey(kindTag, id, key), "")
			path := joinPath(collection, id, "relationships", "tag-bindings")
			bindings, err := p.destination.listResources(ctx, path)
			if err != nil {
				return err
			}
			_, err = p.destination.sendDocument(ctx, http.MethodPatch, path, slices.DeleteFunc(bindings, func(r origin.Resource) bool { return r.Text("key") == key }), nil)
			return err
		})
	}
}
