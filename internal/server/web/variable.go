package web

import (
	"cmp"
	"net/url"
	"slices"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) variableRoutes() []route {
	onStack := func(h func(*request, variableOwner) error) handler {
		return s.onStack(func(r *request, k stackPage) error { return h(r, variableOwner{k.ID, k.URL, k.URL + "/variables"}) })
	}
	show := s.onStack(s.listVariables)
	return append(s.variableEditRoutes(stackRoute, onStack, show), getRoute(stackRoute+"/variables", show))
}

// A variableOwner is a stack or a variable set.
type variableOwner struct {
	ID, URL string
	List    string // the path of the page with its variables
}

func (s *server) variableEditRoutes(base string, on func(func(*request, variableOwner) error) handler, show handler) []route {
	return []route{
		getRoute(base+"/variables/{variable}", show),
		postRoute(base+"/variables/save", on(s.saveVariable), show),
		postRoute(base+"/variables/{variable}/save", on(s.saveVariable), show),
		postRoute(base+"/variables/{variable}/delete", on(s.deleteVariable), show),
	}
}

// A variablePanel is the data of the template "variables".
type variablePanel struct {
	variableOwner
	Writable bool
	Rows     []variableRow
	Editing  control.Variable
	Form     editForm
}

type variableRow struct {
	control.Variable
	Own        bool // the variable is not inherited from a variable set
	Overridden bool // a priority variable set overrides the variable
}

func (s *server) variableEditor(r *request, owner, id string) editor {
	e := editor{action: "/save", fields: []editField{{name: "key", label: "Key"}, {name: "category", label: "Kind"},
		{name: "value", label: "Value", secretIf: "sensitive"}, {name: "revision", label: "Sensitive value", hidden: true},
		{name: "description", label: "Description"}, {name: "hcl", label: "HCL"}, {name: "sensitive", label: "Sensitive"},
		{name: "pull_requests", label: "Unapproved pull requests"}, {name: "readable", label: "Readable"}}}
	if id == "" {
		return e
	}
	e.read = func(v *postgres.View) (url.Values, error) {
		x, err := s.control.ReadVariable(r.ctx, v, r.who, owner, id)
		values := url.Values{"key": {x.Key}, "category": {x.Category}, "value": {x.Shown}, "description": {x.Description}, "revision": {"plain text"}}
		if x.Sensitive {
			// Identify a sensitive value by a fingerprint of its ciphertext, which changes only when the value is
			// edited.
			values.Set("revision", "revision "+shortFingerprint(x.Value))
		}
		return withChecks(values, map[string]bool{"hcl": x.HCL, "sensitive": x.Sensitive, "pull_requests": x.PullRequests}), err
	}
	return e
}

// openVariables returns the panel that lists the variables of a stack or variable set, without inherited ones. Its form
// edits the variable that the path's {variable} names, or else a new variable.
func (s *server) openVariables(r *request, owner variableOwner, writable bool) (variablePanel, error) {
	p := variablePanel{variableOwner: owner, Writable: writable}
	own, err := s.control.Variables(r.ctx, r.who, owner.ID)
	if err != nil {
		return p, err
	}
	for _, v := range own {
		p.Rows = append(p.Rows, variableRow{Variable: v, Own: true})
		if v.ID == r.PathValue("variable") {
			p.Editing = v
		}
	}
	p.Form, err = s.openForm(r, s.variableEditor(r, owner.ID, p.Editing.ID))
	return p, err
}

func (p variablePanel) sortRows() {
	slices.SortStableFunc(p.Rows, func(a, b variableRow) int { return cmp.Compare(a.Key, b.Key) })
}

func (s *server) listVariables(r *request, k stackPage) error {
	p, err := s.openVariables(r, variableOwner{k.ID, k.URL, k.URL + "/variables"}, k.Can(identity.VariableWrite))
	if err != nil {
		return err
	}
	effective, err := s.control.EffectiveVariables(r.ctx, r.who, k.ID)
	if err != nil {
		return err
	}
	for i, row := range p.Rows {
		p.Rows[i].Overridden = !slices.ContainsFunc(effective, func(e control.Variable) bool { return e.ID == row.ID })
	}
	for _, v := range effective {
		if v.Stack == "" {
			p.Rows = append(p.Rows, variableRow{Variable: v})
		}
	}
	p.sortRows()
	return k.renderTab("variables", "Variables", p)
}

func (s *server) saveVariable(r *request, owner variableOwner) error {
	id := r.PathValue("variable")
	var stored control.Variable
	if id != "" {
		var err error
		if stored, err = s.control.Variable(r.ctx, r.who, owner.ID, id); err != nil {
			return err
		}
	}
	x := postgres.Variable{Category: r.formField("category"), Key: r.formField("key"), Description: r.editedLine("description", stored.Description),
		HCL: r.isChecked("hcl"), Sensitive: r.isChecked("sensitive"), PullRequests: r.isChecked("pull_requests")}
	value := new(r.editedText("value", stored.Shown))
	keepsValue := id != "" && (x.Sensitive || stored.Missing) && *value == ""
	if !keepsValue {
		if err := control.CheckVariableValue(x, *value); err != nil {
			return err
		}
	}
	if id == "" {
		byName := !x.Sensitive && !r.isChecked("readable") && control.IsLikelySecret(x.Key, *value)
		x.Sensitive = x.Sensitive || byName
		if _, err := s.control.CreateVariable(r.ctx, r.who, owner.ID, x, *value); err != nil {
			return err
		}
		if x.Sensitive && *value == "" {
			return r.redirectTo(owner.List, "Variable added with an empty value.")
		}
		if byName {
			return r.redirectTo(owner.List, "Variable added as sensitive, because it looks like a secret.")
		}
		return r.redirectTo(owner.List, "Variable added.")
	}
	if keepsValue {
		value = nil
	}
	change := postgres.VariableChange{Category: &x.Category, Key: &x.Key, Description: &x.Description, HCL: &x.HCL, Sensitive: &x.Sensitive,
		PullRequests: &x.PullRequests}
	if !x.Sensitive && r.loadedValues().Get("sensitive") == "" {
		// Leave Sensitive unchanged, so that a variable that has become sensitive since the page was opened causes a
		// conflict.
		change.Sensitive = nil
	}
	if _, err := s.control.ChangeVariable(r.ifUnchanged(s.variableEditor(r, owner.ID, id)), r.who, owner.ID, id, change, value); err != nil {
		return err
	}
	if x.Sensitive && r.loadedValues().Get("sensitive") == "" {
		return r.redirectTo(owner.List, "Variable saved. Earlier runs now mask it, but states, rollouts and pull request comments may still show it: rotate the secret.")
	}
	if keepsValue {
		return r.redirectTo(owner.List, "Variable saved. Its value is unchanged.")
	}
	return r.redirectTo(owner.List, "Variable saved.")
}

func (s *server) deleteVariable(r *request, owner variableOwner) error {
	if err := control.Change(r.ctx, s.control, r.who, (*postgres.Update).DeleteVariable, owner.ID, r.PathValue("variable")); err != nil {
		return err
	}
	return r.redirectTo(owner.List, "Variable deleted.")
}

// OfStack reports whether the owner is a stack.
func (o variableOwner) OfStack() bool { return identity.IsID(identity.StackID, o.ID) }
