package tfc

import (
	"fmt"

	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func variableRoutes() []route {
	// Workspace and set variables have the same routes.
	var all []route
	for _, of := range []string{"/api/v2/workspaces/{of}/vars", "/api/v2/varsets/{of}/relationships/vars"} {
		all = append(all,
			route{pattern: "GET " + of, do: listVariables},
			route{pattern: "POST " + of, do: createVariable},
			route{pattern: "GET " + of + "/{variable}", do: readVariable},
			route{pattern: "PATCH " + of + "/{variable}", do: updateVariable},
			route{pattern: "DELETE " + of + "/{variable}", do: deleteVariable},
		)
	}
	return append(all, route{pattern: "GET /api/v2/workspaces/{of}/all-vars", do: listEffectiveVariables})
}

// A variableDoc is a variable.
type variableDoc struct {
	ID           string        `jsonapi:"primary,vars"`
	Key          string        `jsonapi:"attr,key"`
	Value        *string       `jsonapi:"attr,value"` // null if sensitive
	Description  string        `jsonapi:"attr,description"`
	Category     string        `jsonapi:"attr,category"`
	HCL          bool          `jsonapi:"attr,hcl"`
	Sensitive    bool          `jsonapi:"attr,sensitive"`
	VersionID    string        `jsonapi:"attr,version-id"`
	Missing      bool          `jsonapi:"attr,value-missing,omitempty"`
	PullRequests bool          `jsonapi:"attr,assize-pull-requests,omitempty"`
	Workspace    *workspaceRef `jsonapi:"relation,configurable,omitempty"`
	Set          *varsetRef    `jsonapi:"relation,varset,omitempty"`
}

// A workspaceRef points to a workspace.
type workspaceRef struct {
	ID   string `jsonapi:"primary,workspaces"`
	Name string `jsonapi:"attr,name,omitempty"` // see nameWorkspaces
}

// A varsetRef points to a set of variables.
type varsetRef struct {
	ID string `jsonapi:"primary,varsets"`
}

// A variableRef points to a variable.
type variableRef struct {
	ID string `jsonapi:"primary,vars"`
}

func newVariableDoc(x control.Variable) *variableDoc {
	d := &variableDoc{ID: x.ID, Key: x.Key, Description: x.Description, Category: x.Category, HCL: x.HCL, Sensitive: x.Sensitive,
		Missing: x.Missing, PullRequests: x.PullRequests, VersionID: fmt.Sprintf("%s-%d", x.ID, x.Version)}
	if !x.Sensitive {
		d.Value = &x.Shown
	}
	if x.Stack != "" {
		d.Workspace = &workspaceRef{ID: x.Stack}
	} else if x.Set != "" {
		d.Set = &varsetRef{ID: x.Set}
	}
	return d
}

func newVariableDocs(all []control.Variable) []*variableDoc {
	docs := []*variableDoc{}
	for _, x := range all {
		if !x.ApplyOnly { // omit apply-only variables, because this API allows only one value per key
			docs = append(docs, newVariableDoc(x))
		}
	}
	return docs
}

// A variableChange is a requested update to a variable.
type variableChange struct {
	ID          string  `jsonapi:"primary,vars"`
	Key         *string `jsonapi:"attr,key"`
	Value       *string `jsonapi:"attr,value"`
	Description *string `jsonapi:"attr,description"`
	Category    *string `jsonapi:"attr,category"`
	HCL         *bool   `jsonapi:"attr,hcl"`
	Sensitive   *bool   `jsonapi:"attr,sensitive"`
	Missing     bool    `jsonapi:"attr,value-missing"` // the variable awaits a value; ignored if a value is sent

	PullRequests *bool `jsonapi:"attr,assize-pull-requests"`
}

func (c variableChange) toVariable() postgres.Variable {
	x := postgres.Variable{Key: valueOrZero(c.Key), Description: valueOrZero(c.Description), Category: valueOrZero(c.Category), HCL: valueOrZero(c.HCL),
		Sensitive: valueOrZero(c.Sensitive), Missing: c.Missing && c.Value == nil, PullRequests: valueOrZero(c.PullRequests)}
	if c.Sensitive == nil {
		x.Sensitive = control.IsLikelySecret(x.Key, valueOrZero(c.Value))
	}
	return x
}

func listVariables(r *request) (apiResponse, error) {
	all, err := r.control.Variables(r.Context(), r.who, r.PathValue("of"))
	return okResponse(newVariableDocs(all)), err // clients do not paginate this list
}

func listEffectiveVariables(r *request) (apiResponse, error) {
	all, err := r.control.EffectiveVariables(r.Context(), r.who, r.PathValue("of"))
	return okResponse(newVariableDocs(all)), err
}

func createVariable(r *request) (apiResponse, error) {
	var c variableChange
	if err := r.decodeBody(&c); err != nil {
		return apiResponse{}, err
	}
	created, err := r.control.CreateVariable(r.Context(), r.who, r.PathValue("of"), c.toVariable(), valueOrZero(c.Value))
	return createdResponse(newVariableDoc(created)), err
}

// valueOrZero returns *sent, or the zero value if sent is nil.
func valueOrZero[T any](sent *T) T {
	if sent == nil {
		return *new(T)
	}
	return *sent
}

func readVariable(r *request) (apiResponse, error) {
	x, err := r.control.Variable(r.Context(), r.who, r.PathValue("of"), r.PathValue("variable"))
	return okResponse(newVariableDoc(x)), err
}

func updateVariable(r *request) (apiResponse, error) {
	var c variableChange
	if err := r.decodeBody(&c); err != nil {
		return apiResponse{}, err
	}
	with := postgres.VariableChange{Category: c.Category, Key: c.Key, Description: c.Description, HCL: c.HCL, Sensitive: c.Sensitive, PullRequests: c.PullRequests}
	if c.Missing && c.Value == nil {
		with.Missing, c.Value = true, new("")
	}
	x, err := r.control.ChangeVariable(r.Context(), r.who, r.PathValue("of"), r.PathValue("variable"), with, c.Value)
	return okResponse(newVariableDoc(x)), err
}

func deleteVariable(r *request) (apiResponse, error) {
	return noContent(), r.update(func(u *postgres.Update) error {
		return u.DeleteVariable(r.Context(), r.who, r.PathValue("of"), r.PathValue("variable"))
	})
}

// includeVariables adds a workspace's run inputs, as far as the client may see them. Lists omit them, since
// each workspace needs its own query.
func (r *request) includeVariables(v *postgres.View, d *workspaceDoc) error {
	current, err := v.CurrentConfiguration(r.Context(), r.who, d.ID)
	if err != nil {
		return err
	}
	if current != "" {
		d.Configuration = &configurationRef{ID: current}
	}
	if !d.Permissions.CanReadVariable {
		return nil
	}
	ids, err := v.VariableIDs(r.Context(), r.who, d.ID)
	for _, id := range ids {
		d.Variables = append(d.Variables, &variableRef{ID: id})
	}
	return err
}
