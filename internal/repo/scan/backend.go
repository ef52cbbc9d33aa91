package scan

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2"
	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/lazy"
)

// A location is a state's location, from a backend block, its partial configuration or the config of
// terraform_remote_state.
type location struct {
	backend string // the backend type as it is declared
	kind    string // the backend type: s3, local, ...; a cloud block counts as remote
	// known values by attribute name; an attribute of the workspaces block is keyed like workspaces.name
	values map[string]string
	// For each attribute that is not completely known, its possible values, with [partial.Hole] for each unknown part.
	unknown map[string][]string
}

// identifying lists the attributes that distinguish one state from another.
var identifying = []string{
	"address", "bucket", "config_context", "conn_str", "container_name", "datacenter", "host", "hostname", "key",
	"namespace", "organization", "path", "prefix", "schema_name", "secret_suffix", "storage_account_name",
	"table_name", "workspace_dir", "workspace_key_prefix",
}

// identifyingSchema is the HCL schema of the attributes of a location.
var identifyingSchema = func() *hcl.BodySchema {
	schema := &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "workspaces"}}}
	for _, name := range backendAttributes {
		schema.Attributes = append(schema.Attributes, hcl.AttributeSchema{Name: name})
	}
	return schema
}()

func newLocation(backend string) location {
	kind := backend
	if backend == "cloud" || backend == tfeProvider {
		kind = "remote" // a cloud block is another name for the remote backend
	}
	return location{backend: backend, kind: kind, values: map[string]string{}, unknown: map[string][]string{}}
}

func (p location) setAttribute(name, text string, ok bool) {
	delete(p.unknown, name)
	delete(p.values, name)
	if ok {
		p.values[name] = text
	} else if !slices.Contains(accessAttributes, name) {
		p.unknown[name] = []string{partial.Hole}
	}
}

// A locationFields holds the location attributes of a backend block or backend_config file.
type locationFields struct {
	attrs      map[string]hcl.Expression
	workspaces []map[string]hcl.Expression
}

// identifyingFields extracts the attributes that identify a state.
func identifyingFields(body hcl.Body) locationFields {
	content, _, _ := body.PartialContent(identifyingSchema) // errors are left for the tool to report
	if content == nil {
		return locationFields{}
	}
	all := locationFields{attrs: map[string]hcl.Expression{}}
	for name, attr := range content.Attributes {
		all.attrs[name] = attr.Expr
	}
	for _, block := range content.Blocks {
		inside := map[string]hcl.Expression{}
		attrs, _ := block.Body.JustAttributes()
		for name, attr := range attrs {
			inside[name] = attr.Expr
		}
		all.workspaces = append(all.workspaces, inside)
	}
	return all
}

// overlayBody applies a body's attributes on top of the existing ones.
func (p location) overlayBody(all locationFields, s scope) {
	for name, expr := range all.attrs {
		p.setValue(name, s.Eval(expr))
	}
	for _, block := range all.workspaces {
		for name, expr := range block {
			p.setValue("workspaces."+name, s.Eval(expr))
		}
	}
}

// setOption applies -backend-config=NAME=TEXT, where the text of a collection is an expression.
func (p location) setOption(name, text string) {
	if name == "endpoints" || name == "config_paths" {
		p.setValue(name, parseValue(text))
	} else {
		p.setAttribute(name, text, true)
	}
}

func (p location) setValue(name string, v cty.Value) {
	switch {
	case name == "endpoints":
		name = "endpoints.s3"
		if !v.IsNull() {
			v = partial.Attr(v, "s3")
		}
	case name == "config_paths" && !v.IsNull():
		var files []string
		for _, file := range partial.Elements(v) {
			files = append(files, partial.Strings(file.Value)...)
		}
		v = cty.StringVal(strings.Join(files, ":"))
	}

	options := partial.Strings(v)
	for i, text := range options {
		if p.kind != "local" || !strings.HasPrefix(text, virtualRoot+"/") {
			options[i] = machineParts.Replace(text)
		}
	}
	known := len(options) == 1 && !strings.Contains(options[0], partial.Hole)
	p.setAttribute(name, options[0], known)
	if p.unknown[name] != nil {
		p.unknown[name] = options
	}
}

var machineParts = strings.NewReplacer(machinePath+"root", partial.Hole, machinePath+"home", partial.Hole, machinePath, partial.Hole)

// An identity reads the backend attributes that identify a state. ok turns false, and stays false, once a required
// attribute is unknown.
type identity struct {
	location
	ok     bool
	chosen map[string]string // for each unknown attribute, the possible value that is being tried
	open   string            // an unknown attribute that was read and has no chosen value
}

func (i *identity) requiredValue(name string) string {
	text := i.valueOr(name, partial.Hole)
	i.ok = i.ok && text != partial.Hole
	return text
}

func (i *identity) valueOr(name, fallback string) string {
	if i.unknown[name] == nil {
		return cmp.Or(i.values[name], fallback)
	}
	i.ok = false
	if text, ok := i.chosen[name]; ok {
		return cmp.Or(text, fallback)
	}
	i.open = name
	return partial.Hole
}

// stateOf returns the location of a workspace's state in the backend's layout, or the zero value if
// an input is unknown. dir is the directory that relative paths start from
// (docs/concepts/scan.md#state-addresses).
func (p location) stateOf(workspace, dir string) stack.State {
	i := &identity{location: p, ok: true}
	layout, known := layouts[p.kind]
	if !known || strings.ContainsAny(workspace, partial.Hole+machinePath) {
		return stack.State{}
	}
	id := layout(i, cmp.Or(workspace, "default"), dir)
	if !i.ok {
		return stack.State{}
	}
	return stack.State{Type: p.kind, ID: id}
}

// patternsMax limits the combinations of possible attribute values; beyond it,
// attributes count as wholly unknown.
const patternsMax = 256

// statePatterns returns the states, with wildcards, that p may name in any of the workspaces.
func (p location) statePatterns(workspaces []string, dir string) (all []stack.State) {
	layout, known := layouts[p.kind]
	if !known {
		return nil
	}
	var expand func(workspace string, chosen map[string]string)
	expand = func(workspace string, chosen map[string]string) {
		i := &identity{location: p, chosen: chosen}
		id := layout(i, workspace, dir)
		if i.open == "" || len(all) > patternsMax {
			all = append(all, stack.State{Type: p.kind, ID: strings.ReplaceAll(id, partial.Hole, stack.Wildcard)})
			return
		}
		for _, option := range p.unknown[i.open] {
			next := maps.Clone(chosen)
			next[i.open] = option
			expand(workspace, next)
		}
	}
	if slices.Contains(workspaces, partial.Hole) {
		workspaces = append(slices.Clip(workspaces), "default")
	}
	for _, workspace := range workspaces {
		name := strings.ReplaceAll(machineParts.Replace(workspace), partial.Hole, stack.WorkspaceWildcard)
		expand(cmp.Or(name, "default"), map[string]string{})
	}
	return sortedStates(all)
}

// layouts computes a state's identifier for each backend.
var layouts = map[string]func(i *identity, workspace, dir string) string{
	"s3": func(i *identity, workspace, _ string) string {
		key := i.requiredValue("key")
		if workspace != "default" {
			key = i.valueOr("workspace_key_prefix", "env:") + "/" + workspace + "/" + key
		}
		return i.requiredValue("bucket") + "/" + key
	},
	"gcs": func(i *identity, workspace, _ string) string {
		return i.requiredValue("bucket") + "/" + path.Join(strings.TrimLeft(i.valueOr("prefix", ""), "/"), workspace+".tfstate")
	},
	"azurerm": func(i *identity, workspace, _ string) string {
		key := i.requiredValue("key")
		if workspace != "default" {
			key += "env:" + workspace
		}
		return i.requiredValue("storage_account_name") + "/" + i.requiredValue("container_name") + "/" + key
	},
	"local": func(i *identity, workspace, dir string) string {
		name := i.valueOr("path", "terraform.tfstate")
		if workspace != "default" {
			name = path.Join(i.valueOr("workspace_dir", "terraform.tfstate.d"), workspace, "terraform.tfstate")
		}
		if i := strings.LastIndex(name, "../"); i >= 0 && strings.Contains(name[:i], partial.Hole) {
			name = partial.Hole + name[i+len("../"):]
		}
		if rest, ok := strings.CutPrefix(name, virtualRoot+"/"); ok {
			return path.Clean(rest)
		}
		if strings.HasPrefix(name, partial.Hole) { // a path with an unknown start may lead anywhere, so it is not joined to dir
			return name
		}
		if path.IsAbs(name) {
			return path.Clean(name)
		}
		return path.Join(dir, name)
	},
	"http": func(i *identity, workspace, _ string) string {
		i.ok = i.ok && workspace == "default" // the http backend does not support workspaces
		return sanitizeURL(i.requiredValue("address"))
	},
	"pg": func(i *identity, workspace, _ string) string {
		schema := i.valueOr("schema_name", "terraform_remote_state")
		return i.databaseAddress() + "/" + schema + "." + i.valueOr("table_name", "states") + "/" + workspace
	},
	"consul": func(i *identity, workspace, _ string) string {
		key := i.requiredValue("path")
		if workspace != "default" {
			key += "-env:" + workspace
		}
		return sanitizeURL(i.valueOr("address", "")) + "/" + i.valueOr("datacenter", "") + "/" + key
	},
	"kubernetes": func(i *identity, workspace, _ string) string {
		cluster := i.valueOr("config_context", sanitizeURL(i.valueOr("host", "")))
		return cluster + "/" + i.valueOr("namespace", "default") + "/tfstate-" + workspace + "-" + i.requiredValue("secret_suffix")
	},
	"remote": func(i *identity, workspace, _ string) string {
		name := i.valueOr("workspaces.name", "")
		if name == "" { // with a workspace prefix or tags instead of a name, the selected workspace decides the name
			if workspace == "default" {
				workspace, i.ok = partial.Hole, false
			}
			name = i.valueOr("workspaces.prefix", "") + workspace
		}
		return i.valueOr("hostname", "app.terraform.io") + "/" + i.requiredValue("organization") + "/" + name
	},
}

// sanitizeURL returns a URL without credentials. Query values may be credentials too, so they are
// replaced by a digest.
func sanitizeURL(text string) string {
	if strings.Contains(text, "/p/") {
		text = preAuthenticated().ReplaceAllString(text, "/p/-$1")
	}

	u, err := url.Parse(text)
	if err != nil || u.Host == "" && u.User == nil {
		base, query, ok := strings.Cut(text, "?")
		if strings.Contains(query, "@") { // an "@" after the "?" means that a password may lie on either side of it
			return shortDigest(text)
		}
		if at := strings.LastIndex(base, "@"); at >= 0 {
			base = base[at+1:]
		}
		if ok {
			base += "?" + shortDigest(query)
		}
		return base
	}
	u.User, u.Fragment = nil, ""
	if u.RawQuery != "" {
		u.RawQuery = shortDigest(u.RawQuery)
	}
	return u.String()
}

// preAuthenticated matches the token in the path of an OCI Object Storage URL.
var preAuthenticated = lazy.Regexp(`/p/[^/]+(/n/[^/]+/b/[^/]+/o/)`)

func shortDigest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "sha256-" + hex.EncodeToString(sum[:6])
}
