package tfc

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/hashicorp/jsonapi"

	"github.com/assize-iac/assize/internal/server/postgres"
)

func tagRoutes() []route {
	const workspace, project = "/api/v2/workspaces/{workspace}", "/api/v2/projects/{project}"
	const relation = "/relationships/tag-bindings"
	return []route{
		{pattern: "GET /api/v2/organizations/{organisation}/tags", do: listOrganisationTags},
		{pattern: "DELETE /api/v2/organizations/{organisation}/tags", do: deleteOrganisationTags},
		{pattern: "POST /api/v2/tags/{tag}/relationships/workspaces", do: tagWorkspaces},
		{pattern: "GET " + workspace + "/relationships/tags", do: listWorkspaceTags},
		{pattern: "POST " + workspace + "/relationships/tags", do: addWorkspaceTags},
		{pattern: "DELETE " + workspace + "/relationships/tags", do: removeWorkspaceTags},
		{pattern: "GET " + workspace + "/tag-bindings", do: listBindings},
		{pattern: "PATCH " + workspace + "/tag-bindings", do: addBindings},
		{pattern: "GET " + workspace + "/effective-tag-bindings", do: listEffectiveBindings},
		{pattern: "GET " + project + "/tag-bindings", do: listBindings},
		{pattern: "PATCH " + project + "/tag-bindings", do: addBindings},
		{pattern: "GET " + project + relation, do: listBindings},
		{pattern: "POST " + project + relation, do: relateBindings},
		{pattern: "PATCH " + project + relation, do: relateBindings},
		{pattern: "GET " + workspace + relation, do: listBindings},
		{pattern: "POST " + workspace + relation, do: relateBindings},
		{pattern: "PATCH " + workspace + relation, do: relateBindings},
		{pattern: "GET " + project + "/effective-tag-bindings", do: listEffectiveBindings},
	}
}

// A tagDoc is a flat tag: a key without a value.
type tagDoc struct {
	ID            string           `jsonapi:"primary,tags"`
	Name          string           `jsonapi:"attr,name"`
	InstanceCount *int             `jsonapi:"attr,instance-count,omitempty"`
	Organisation  *organisationDoc `jsonapi:"relation,organization,omitempty"`
}

func (d *tagDoc) toTag() postgres.Tag { return postgres.Tag{ID: d.ID, Key: d.Name} }

// A bindingDoc is a tag with its value on a workspace or a project.
type bindingDoc struct {
	ID    string `jsonapi:"primary,tag-bindings"`
	Key   string `jsonapi:"attr,key"`
	Value string `jsonapi:"attr,value"`
}

func (d *bindingDoc) toTag() postgres.Tag { return postgres.Tag{Key: d.Key, Value: d.Value} }

// tagsOf returns the tags of documents.
func tagsOf[D interface{ toTag() postgres.Tag }](docs []D) []postgres.Tag {
	var tags []postgres.Tag
	for _, d := range docs {
		tags = append(tags, d.toTag())
	}
	return tags
}

func listFlatTags(tags []postgres.Tag) []postgres.Tag {
	return slices.DeleteFunc(slices.Clone(tags), func(t postgres.Tag) bool { return t.OnlyBound })
}

// newBindingDocs returns tag binding documents for all tags, including flat ones. Otherwise the CLI would try to bind
// the tags of its cloud block, which needs the admin role. The tfe provider is unaffected, since it reads only the
// effective bindings.
func newBindingDocs(tags []postgres.Tag, on string) []*bindingDoc {
	docs := []*bindingDoc{}
	for _, t := range tags {
		docs = append(docs, &bindingDoc{ID: t.ID + "-" + on, Key: t.Key, Value: t.Value})
	}
	return docs
}

// An effectiveDoc is a tag that a workspace has or inherits from its project, or
// that a project has.
type effectiveDoc struct {
	ID        string `jsonapi:"primary,effective-tag-bindings"`
	Key       string `jsonapi:"attr,key"`
	Value     string `jsonapi:"attr,value"`
	inherited string // its source; "" if not inherited
}

// JSONAPILinks returns the source of an inherited tag.
func (d *effectiveDoc) JSONAPILinks() *jsonapi.Links {
	if d.inherited == "" {
		return &jsonapi.Links{}
	}
	return &jsonapi.Links{"inherited-from": d.inherited}
}

// newEffectiveDocs returns a resource's own tags and those it inherits from its project.
func newEffectiveDocs(own []postgres.Tag, on string, above postgres.Project) []*effectiveDoc {
	own = slices.DeleteFunc(slices.Clone(own), func(t postgres.Tag) bool { return t.OnlyFlat })
	docs := []*effectiveDoc{}
	for _, t := range own {
		docs = append(docs, &effectiveDoc{ID: t.ID + "-" + on, Key: t.Key, Value: t.Value})
	}
	for _, t := range above.Tags {
		if !slices.ContainsFunc(own, func(o postgres.Tag) bool { return o.ID == t.ID }) {
			docs = append(docs, &effectiveDoc{ID: t.ID + "-" + on, Key: t.Key, Value: t.Value, inherited: "/api/v2/projects/" + above.ID})
		}
	}
	return docs
}

func listOrganisationTags(r *request) (apiResponse, error) {
	p := r.parsePaging()
	docs := []*tagDoc{}
	err := r.view(func(v *postgres.View) error {
		o, err := r.organisationFromPath(v)
		if err != nil {
			return err
		}
		words, err := v.TagUsages(r.Context(), r.who, o.ID, r.URL.Query().Get("q"), r.queryID("filter[exclude][taggable][id]"))
		for _, w := range slicePage(words, &p) {
			docs = append(docs, &tagDoc{ID: w.ID, Name: w.Key, InstanceCount: &w.Stacks, Organisation: &organisationDoc{ID: o.Name}})
		}
		return err
	})
	return pageResponse(docs, p), err
}

func deleteOrganisationTags(r *request) (apiResponse, error) {
	ids, err := r.readReferences("tags")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		o, err := r.organisationFromPath(&u.View)
		if err != nil {
			return err
		}
		return u.DeleteWords(r.Context(), r.who, o.ID, ids)
	})
}

func tagWorkspaces(r *request) (apiResponse, error) {
	ids, err := r.readReferences("workspaces")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.TagStacks(r.Context(), r.who, r.PathValue("tag"), ids)
	})
}

func listWorkspaceTags(r *request) (apiResponse, error) {
	p := r.parsePaging()
	docs := []*tagDoc{}
	err := r.view(func(v *postgres.View) error {
		s, err := r.workspaceFromPath(v)
		for _, t := range slicePage(listFlatTags(s.Tags), &p) {
			docs = append(docs, &tagDoc{ID: t.ID, Name: t.Key})
		}
		return err
	})
	return pageResponse(docs, p), err
}

func addWorkspaceTags(r *request) (apiResponse, error) {
	docs, err := decodeAll[tagDoc](r)
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.AddTags(r.Context(), r.who, r.PathValue("workspace"), tagsOf(docs))
	})
}

func removeWorkspaceTags(r *request) (apiResponse, error) {
	docs, err := decodeAll[tagDoc](r)
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.DeleteTags(r.Context(), r.who, r.PathValue("workspace"), tagsOf(docs))
	})
}

// tagTarget returns the tags, ID and parent project of the workspace or project in the path.
func (r *request) tagTarget(v *postgres.View) ([]postgres.Tag, string, postgres.Project, error) {
	if id := r.PathValue("project"); id != "" {
		p, err := v.Project(r.Context(), r.who, id)
		return p.Tags, p.ID, postgres.Project{}, err
	}
	s, err := r.workspaceFromPath(v)
	if err != nil {
		return nil, "", postgres.Project{}, err
	}
	return s.Tags, s.ID, s.Above, nil
}

func listBindings(r *request) (apiResponse, error) {
	var docs []*bindingDoc
	err := r.view(func(v *postgres.View) error {
		tags, id, _, err := r.tagTarget(v)
		docs = newBindingDocs(tags, id)
		return err
	})
	return okResponse(docs), err
}

func listEffectiveBindings(r *request) (apiResponse, error) {
	var docs []*effectiveDoc
	err := r.view(func(v *postgres.View) error {
		tags, id, above, err := r.tagTarget(v)
		docs = newEffectiveDocs(tags, id, above)
		return err
	})
	return okResponse(docs), err
}

func addBindings(r *request) (apiResponse, error) { return r.putBindings(false) }

// relateBindings adds tags for POST, and replaces them all for PATCH.
func relateBindings(r *request) (apiResponse, error) {
	_, err := r.putBindings(r.Method == http.MethodPatch)
	return noContent(), err
}

func (r *request) putBindings(replace bool) (apiResponse, error) {
	wanted, err := decodeAll[bindingDoc](r)
	if err != nil {
		return apiResponse{}, err
	}
	var docs []*bindingDoc
	err = r.update(func(u *postgres.Update) error {
		_, id, _, err := r.tagTarget(&u.View)
		if err != nil {
			return err
		}
		if err := u.PutTags(r.Context(), r.who, id, tagsOf(wanted), replace); err != nil {
			return err
		}
		tags, _, _, err := r.tagTarget(&u.View)
		docs = newBindingDocs(tags, id)
		return err
	})
	return okResponse(docs), err
}

// wantedTags parses a list query's tag filters: comma-separated keys, and numbered key-value pairs.
func wantedTags(q url.Values) (tags []postgres.Tag, without []string) {
	for _, key := range splitCommas(q.Get("search[tags]")) {
		tags = append(tags, postgres.Tag{Key: key})
	}
	for i := 0; ; i++ {
		key := q.Get(fmt.Sprintf("filter[tagged][%d][key]", i))
		if key == "" {
			return tags, splitCommas(q.Get("search[exclude-tags]"))
		}
		tags = append(tags, postgres.Tag{Key: key, Value: q.Get(fmt.Sprintf("filter[tagged][%d][value]", i))})
	}
}

// splitCommas returns a list that is separated by commas; nil for none.
func splitCommas(list string) []string {
	var parts []string
	for part := range strings.SplitSeq(list, ",") {
		if part = strings.TrimSpace(part); part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}
