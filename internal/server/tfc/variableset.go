package tfc

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func variableSets() []route {
	const byID = "/api/v2/varsets/{varset}"
	return []route{
		{pattern: "GET /api/v2/organizations/{organisation}/varsets", do: listVariableSets},
		{pattern: "POST /api/v2/organizations/{organisation}/varsets", do: createVariableSet},
		{pattern: "GET /api/v2/workspaces/{of}/varsets", do: listVariableSetsOf},
		{pattern: "GET /api/v2/projects/{of}/varsets", do: listVariableSetsOf},
		{pattern: "GET " + byID, do: readVariableSet},
		{pattern: "PATCH " + byID, do: updateVariableSet},
		{pattern: "PUT " + byID, do: updateVariableSet},
		{pattern: "DELETE " + byID, do: deleteVariableSet},
		{pattern: "POST " + byID + "/relationships/workspaces", do: applyToWorkspaces},
		{pattern: "DELETE " + byID + "/relationships/workspaces", do: removeFromWorkspaces},
		{pattern: "POST " + byID + "/relationships/projects", do: applyToProjects},
		{pattern: "DELETE " + byID + "/relationships/projects", do: removeFromProjects},
	}
}

// A variableSetDoc is a set of variables.
type variableSetDoc struct {
	ID          string `jsonapi:"primary,varsets"`
	Name        string `jsonapi:"attr,name"`
	Description string `jsonapi:"attr,description"`
	Global      bool   `jsonapi:"attr,global"`
	Priority    bool   `jsonapi:"attr,priority"`
	// HCPOrder tells clients that this server ranks variable sets as HCP Terraform does. Earlier releases omit the
	// attribute, and use another order.
	HCPOrder     bool             `jsonapi:"attr,assize-hcp-order"`
	Organisation *organisationRef `jsonapi:"relation,organization"`
	Parent       *parentRef       `jsonapi:"polyrelation,parent"`
	Workspaces   []*workspaceRef  `jsonapi:"relation,workspaces"`
	Projects     []*projectRef    `jsonapi:"relation,projects"`
	Variables    []*variableDoc   `jsonapi:"relation,vars"`
}

// A parentRef points to a set's owner. Exactly one field is set.
type parentRef struct {
	Organisation *organisationRef
	Project      *projectRef
}

func newVariableSetDoc(s postgres.VariableSet, o postgres.Organisation) *variableSetDoc {
	d := &variableSetDoc{ID: s.ID, Name: s.Name, Description: s.Description, Global: s.Global, Priority: s.Priority, HCPOrder: !s.LegacyOrder,
		Organisation: &organisationRef{ID: o.Name}, Parent: &parentRef{Project: &projectRef{ID: s.Project}},
		Workspaces: workspaceRefs(s.Stacks), Projects: projectRefs(s.Projects), Variables: []*variableDoc{}}
	if s.Project == "" {
		d.Parent = &parentRef{Organisation: d.Organisation}
	}
	for _, id := range s.Variables {
		d.Variables = append(d.Variables, &variableDoc{ID: id}) // only a reference; includeSetVariables adds the attributes
	}
	return d
}

func workspaceRefs(ids []string) []*workspaceRef {
	refs := []*workspaceRef{}
	for _, id := range ids {
		refs = append(refs, &workspaceRef{ID: id})
	}
	return refs
}

// nameWorkspaces lets a set's workspaces be included, if the client asks for them. The tfe
// provider imports an attachment by the workspace's name.
func (r *request) nameWorkspaces(v *postgres.View, organisation string, all []*workspaceRef) error {
	if len(all) == 0 || !r.includesRelation("workspaces") && !r.includesRelation("workspace_exclusions") {
		return nil
	}
	names, err := v.StackNames(r.Context(), r.who, organisation, idsIfSent(nil, all, func(w *workspaceRef) string { return w.ID }))
	for _, w := range all {
		w.Name = names[w.ID]
	}
	return err
}

func projectRefs(ids []string) []*projectRef {
	refs := []*projectRef{}
	for _, id := range ids {
		refs = append(refs, &projectRef{ID: id})
	}
	return refs
}

// includeSetVariables expands the variables of readable sets, if the client asked to include them.
func (r *request) includeSetVariables(docs ...*variableSetDoc) error {
	if !slices.Contains(r.includedRelations(), "vars") {
		return nil
	}
	for _, d := range docs {
		all, err := r.control.Variables(postgres.AsProbe(r.Context()), r.who, d.ID)
		if err != nil && problem.Code(err) != api.Forbidden {
			return err
		}
		d.Variables = newVariableDocs(all)
	}
	return nil
}

// A variableSetChange is a requested update to a set.
type variableSetChange struct {
	ID          string            `jsonapi:"primary,varsets"`
	Name        *string           `jsonapi:"attr,name"`
	Description *string           `jsonapi:"attr,description"`
	Global      *bool             `jsonapi:"attr,global"`
	Priority    *bool             `jsonapi:"attr,priority"`
	Variables   []*variableChange `jsonapi:"relation,vars"`
}

// relations maps a document's relationship names to their identifiers. Unlike the document decoder,
// it distinguishes an empty relationship from an absent one.
type relations map[string][]string

// decodeRelations reads one JSON:API document into doc and returns its relations.
func (r *request) decodeRelations(doc any) (relations, error) {
	data, err := r.readBody(bodyMax)
	if err != nil {
		return nil, err
	}
	if err := decodeDocument(data, doc); err != nil {
		return nil, err
	}
	r.warnDocument(typeOf(reflect.TypeOf(doc)), data)
	var body struct {
		Data struct {
			Relationships map[string]struct{ Data json.RawMessage }
		}
	}
	if err := json.Unmarshal(data, &body); err != nil {
		return nil, notJSONAPI(err)
	}
	found := relations{}
	for name, relation := range body.Data.Relationships {
		if len(relation.Data) == 0 {
			continue // only links, no data
		}
		ids, err := relationIDs(relation.Data)
		if err != nil {
			return nil, notJSONAPI(err)
		}
		found[name] = ids
	}
	return found, nil
}

// relationIDs returns the ids in a relation to one or to many.
func relationIDs(data json.RawMessage) ([]string, error) {
	type identifier struct{ ID string }
	var many []identifier
	if err := json.Unmarshal(data, &many); err != nil {
		var one identifier
		if json.Unmarshal(data, &one) != nil || one.ID == "" {
			return nil, errors.New("invalid relationship: must be to-one or to-many")
		}
		many = []identifier{one}
	}
	ids := []string{}
	for _, m := range many {
		ids = append(ids, m.ID)
	}
	return ids, nil
}

// toManyIDs returns a relation's identifiers, or nil if it is absent.
func (rs relations) toManyIDs(name string) *[]string {
	ids, ok := rs[name]
	if !ok {
		return nil
	}
	return &ids
}

// toOneID returns a relation's identifier, or "".
func (rs relations) toOneID(name string) string {
	if ids := rs[name]; len(ids) == 1 {
		return ids[0]
	}
	return ""
}

func listVariableSets(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*variableSetDoc
	err := r.view(func(v *postgres.View) error {
		o, err := r.memberOrganisation(v)
		if err != nil {
			return err
		}
		all, err := v.VariableSets(r.Context(), r.who, o.ID)
		docs = r.variableSetDocs(all, o, &p)
		for i := 0; err == nil && i < len(docs); i++ {
			err = r.nameWorkspaces(v, o.ID, docs[i].Workspaces)
		}
		return err
	})
	if err == nil {
		err = r.includeSetVariables(docs...)
	}
	return pageResponse(docs, p), err
}

// variableSetDocs returns one page of the sets that match the client's search.
func (r *request) variableSetDocs(all []postgres.VariableSet, o postgres.Organisation, p *page) []*variableSetDoc {
	var found []postgres.VariableSet
	for _, s := range all {
		if containsFold(s.Name, r.URL.Query().Get("q")) {
			found = append(found, s)
		}
	}
	var docs []*variableSetDoc
	for _, s := range slicePage(found, p) {
		docs = append(docs, newVariableSetDoc(s, o))
	}
	return docs
}

func listVariableSetsOf(r *request) (apiResponse, error) {
	p := r.parsePaging()
	var docs []*variableSetDoc
	err := r.view(func(v *postgres.View) error {
		all, err := v.VariableSetsOf(r.Context(), r.who, r.PathValue("of"))
		if err != nil || len(all) == 0 {
			return err
		}
		o, err := v.HomeOf(r.Context(), r.who, all[0].Organisation)
		docs = r.variableSetDocs(all, o, &p)
		return err
	})
	if err == nil {
		err = r.includeSetVariables(docs...)
	}
	return pageResponse(docs, p), err
}

// inlineVariables returns the variables that a request defines in its vars relationship.
func (c variableSetChange) inlineVariables() []*variableChange {
	return slices.DeleteFunc(slices.Clone(c.Variables), func(v *variableChange) bool { return v.Key == nil && v.Value == nil })
}

func createVariableSet(r *request) (apiResponse, error) {
	var c variableSetChange
	relations, err := r.decodeRelations(&c)
	if err != nil {
		return apiResponse{}, err
	}
	variables, err := mapDocuments(c.inlineVariables(), func(v *variableChange) (*postgres.Variable, error) {
		x, err := r.control.EncryptVariable(r.Context(), v.toVariable(), valueOrZero(v.Value))
		return &x, err
	})
	if err != nil {
		return apiResponse{}, err
	}
	o, err := control.Read(r.Context(), r.control, r.who, (*postgres.View).Home, r.PathValue("organisation"))
	if err != nil {
		return apiResponse{}, err
	}

	s := postgres.VariableSet{Organisation: o.ID, Name: valueOrZero(c.Name), Description: valueOrZero(c.Description), Global: valueOrZero(c.Global),
		Priority: valueOrZero(c.Priority), Stacks: relations["workspaces"], Projects: relations["projects"]}
	if parent := relations.toOneID("parent"); parent != o.Name {
		s.Project = parent
	}
	if s, err = r.control.CreateVariableSet(r.Context(), r.who, s, variables...); err != nil {
		return apiResponse{}, err
	}

	doc := newVariableSetDoc(s, o)
	return createdResponse(doc), r.includeSetVariables(doc)
}

func readVariableSet(r *request) (apiResponse, error) {
	var doc *variableSetDoc
	err := r.view(func(v *postgres.View) error {
		s, err := v.VariableSet(r.Context(), r.who, r.PathValue("varset"))
		if err != nil {
			return err
		}
		doc, err = r.variableSetDoc(v, s)
		return err
	})
	if err == nil {
		err = r.includeSetVariables(doc)
	}
	return okResponse(doc), err
}

func (r *request) variableSetDoc(v *postgres.View, s postgres.VariableSet) (*variableSetDoc, error) {
	o, err := v.HomeOf(r.Context(), r.who, s.Organisation)
	return newVariableSetDoc(s, o), err
}

func updateVariableSet(r *request) (apiResponse, error) {
	var c variableSetChange
	relations, err := r.decodeRelations(&c)
	if err != nil {
		return apiResponse{}, err
	}
	if len(c.inlineVariables()) > 0 {
		r.addWarning("varsets: vars has no effect in an update: use relationships/vars")
	}
	with := postgres.VariableSetChange{Name: c.Name, Description: c.Description, Global: c.Global, Priority: c.Priority,
		Stacks: relations.toManyIDs("workspaces"), Projects: relations.toManyIDs("projects")}
	var doc *variableSetDoc
	err = r.update(func(u *postgres.Update) error {
		s, err := u.ChangeVariableSet(r.Context(), r.who, r.PathValue("varset"), with)
		if err != nil {
			return err
		}
		doc, err = r.variableSetDoc(&u.View, s)
		return err
	})
	return okResponse(doc), err
}

func deleteVariableSet(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.DeleteVariableSet(r.Context(), r.who, r.PathValue("varset"))
	})
}

func applyToWorkspaces(r *request) (apiResponse, error) {
	ids, err := r.readReferences("workspaces")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.ApplyVariableSet(r.Context(), r.who, r.PathValue("varset"), ids, nil)
	})
}

func applyToProjects(r *request) (apiResponse, error) {
	ids, err := r.readReferences("projects")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.ApplyVariableSet(r.Context(), r.who, r.PathValue("varset"), nil, ids)
	})
}

func removeFromWorkspaces(r *request) (apiResponse, error) {
	ids, err := r.readReferences("workspaces")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.RemoveVariableSet(r.Context(), r.who, r.PathValue("varset"), ids, nil)
	})
}

func removeFromProjects(r *request) (apiResponse, error) {
	ids, err := r.readReferences("projects")
	if err != nil {
		return apiResponse{}, err
	}
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.RemoveVariableSet(r.Context(), r.who, r.PathValue("varset"), nil, ids)
	})
}
