package scan

import (
	"bytes"
	"maps"
	"slices"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Layout describes the inputs that a directory's configuration expects from its caller: variables,
// backend settings and a workspace. `assize init` matches it against the files nearby. The zero value
// is ready for Add.
type Layout struct {
	Backend string // the backend type; "cloud" for a cloud block, "" if there is neither
	// The names of the attributes that the backend block sets. An attribute of its workspaces block is listed as
	// workspaces.NAME.
	BackendSettings []string
	BackendVaries   bool            // the block refers to variables or locals
	Variables       map[string]bool // the declared variables; the value is true if the variable has no default
	UsesWorkspace   bool            // terraform.workspace is mentioned
	HasProvider     bool            // the directory configures a provider, as a root module does
	Managed         []ManagedWorkspace
}

// A ManagedWorkspace is an HCP Terraform workspace that configuration creates,
// with tfe_workspace or with a module that takes the same arguments.
type ManagedWorkspace struct {
	Name, Directory string
	Triggers        []string // trigger_patterns
}

// Add reads one configuration file. Syntax errors are left for Scan to report.
func (l *Layout) Add(name string, data []byte) {
	body, _ := tfconfig.Parse(data, name)
	if body == nil {
		return
	}
	if l.Variables == nil {
		l.Variables = map[string]bool{}
	}
	l.UsesWorkspace = l.UsesWorkspace || bytes.Contains(data, []byte("terraform.workspace"))
	l.HasProvider = l.HasProvider || len(tfconfig.FindBlocks(body, "provider", "name")) > 0
	for _, b := range tfconfig.FindBlocks(body, "variable", "name") {
		required, seen := l.Variables[b.Labels[0]]
		l.Variables[b.Labels[0]] = (required || !seen) && layoutAttributes(b.Body)["default"] == nil
	}
	for _, t := range tfconfig.FindBlocks(body, "terraform") {
		for _, b := range tfconfig.FindBlocks(t.Body, "backend", "type") {
			l.setBackend(b.Labels[0], b.Body)
		}
		for _, b := range tfconfig.FindBlocks(t.Body, "cloud") {
			l.setBackend("cloud", b.Body)
		}
	}
	for _, b := range slices.Concat(tfconfig.FindBlocks(body, "module", "name"), tfconfig.FindBlocks(body, "resource", "type", "name")) {
		if b.Type == "module" || b.Labels[0] == "tfe_workspace" {
			l.addManaged(layoutAttributes(b.Body))
		}
	}
}

func (l *Layout) setBackend(kind string, body hcl.Body) {
	l.Backend, l.BackendSettings, l.BackendVaries = kind, nil, false
	for name, attr := range layoutAttributes(body) {
		// An empty string is the documented placeholder in a partial backend configuration, so it counts as unset.
		if text, ok := layoutLiteral(attr.Expr); !ok || text != "" {
			l.BackendSettings = append(l.BackendSettings, name)
		}
		if slices.Contains(identifying, name) && len(attr.Expr.Variables()) > 0 {
			l.BackendVaries = true
		}
	}
}

func (l *Layout) addManaged(attrs hcl.Attributes) {
	name, dir := attrs["workspace_name"], attrs["working_directory"]
	if name == nil {
		name = attrs["name"]
	}
	if name == nil || dir == nil {
		return
	}
	var w ManagedWorkspace
	w.Name, _ = layoutLiteral(name.Expr)
	w.Directory, _ = layoutLiteral(dir.Expr)
	if triggers := attrs["trigger_patterns"]; triggers != nil {
		items, _ := hcl.ExprList(triggers.Expr)
		for _, item := range items {
			if text, ok := layoutLiteral(item); ok {
				w.Triggers = append(w.Triggers, text)
			}
		}
	}
	if w.Name != "" && w.Directory != "" {
		l.Managed = append(l.Managed, w)
	}
}

// AssignedNames returns the sorted names that a var file or backend file sets.
// ok is false if the file does not parse.
func AssignedNames(name string, data []byte) (names []string, ok bool) {
	body, diags := tfconfig.Parse(data, name)
	if diags.HasErrors() {
		return nil, false
	}
	return slices.Sorted(maps.Keys(layoutAttributes(body))), true
}

// layoutAttributes returns a body's attributes, with those of its workspaces block.
func layoutAttributes(body hcl.Body) hcl.Attributes {
	all := hcl.Attributes{}
	attrs, _ := body.JustAttributes() // JustAttributes reports nested blocks as errors, but still returns the attributes.
	maps.Copy(all, attrs)
	for _, b := range tfconfig.FindBlocks(body, "workspaces") {
		attrs, _ := b.Body.JustAttributes()
		for name, attr := range attrs {
			all["workspaces."+name] = attr
		}
	}
	return all
}

// layoutLiteral returns the value of a plain string. A JSON string that refers to other values is not plain.
func layoutLiteral(expr hcl.Expression) (string, bool) {
	text, isLiteral := tfconfig.LiteralString(expr)
	if !isLiteral || len(expr.Variables()) > 0 {
		return "", false
	}
	return text, true
}
