package native

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/hashicorp/hcl/v2"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// A Source holds details that are in a module's files but not in a plan, such as expressions and lifecycle settings.
type Source struct {
	Lifecycles map[string]*Lifecycle // by mode.type.name
	Bodies     map[string]*Body      // by mode.type.name, provider.name, provider.name.alias, or type and label, as in output.id and locals
	Others     []string              // the addresses of blocks and settings that are not converted
	Migrations []string              // the addresses of moved and import blocks
}

// A Lifecycle is a resource's lifecycle block.
type Lifecycle struct {
	True      []string // the names of the lifecycle settings that are true
	IgnoreAll bool
	Ignore    []string // attributes whose changes are ignored
	Left      []string // settings with no equivalent in a specification
}

// Local returns a local value's references.
func (s *Source) Local(name string) []string {
	return ExpressionOf(s.Body("locals").Expressions([]string{name})[name]).References
}

// Read reads the modules' files. An unreadable one is listed as not converted.
func Read(modules map[string]map[string][]byte) map[string]*Source {
	all := map[string]*Source{}
	for module, files := range modules {
		s := &Source{Lifecycles: map[string]*Lifecycle{}, Bodies: map[string]*Body{}}
		for _, name := range tfconfig.Files(slices.Sorted(maps.Keys(files)), "tofu") {
			if body, diags := tfconfig.ParseUnbounded(files[name], name); !diags.HasErrors() {
				s.readBody(body, module)
			} else {
				s.Others = append(s.Others, tfconfig.ModulePrefix(module)+name)
			}
		}
		all[module] = s
	}
	return all
}

// ofFile, ofResource and ofLifecycle are the schemas for reading a file. Both syntaxes need one.
var (
	ofFile = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "locals"}, {Type: "resource", LabelNames: []string{"type", "name"}},
		{Type: "provider", LabelNames: []string{"name"}}, {Type: "check", LabelNames: []string{"name"}},
		{Type: "data", LabelNames: []string{"type", "name"}}, {Type: "ephemeral", LabelNames: []string{"type", "name"}},
		{Type: "variable", LabelNames: []string{"name"}}, {Type: "output", LabelNames: []string{"name"}},
		{Type: "module", LabelNames: []string{"name"}}, {Type: "action", LabelNames: []string{"type", "name"}},
		{Type: "terraform"}, {Type: "removed"}, {Type: "moved"}, {Type: "import"}}}
	ofResource  = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "lifecycle"}}}
	ofLifecycle = &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "precondition"}, {Type: "postcondition"}, {Type: "action_trigger"}}}
)

func (s *Source) readBody(body hcl.Body, module string) {
	content, _, _ := body.PartialContent(ofFile)
	for _, b := range content.Blocks {
		key := strings.Join(append([]string{b.Type}, b.Labels...), ".")
		address := tfconfig.ModulePrefix(module) + key
		switch b.Type {
		case "locals", "module", "variable", "output":
			s.body(key).add(b.Body)
		case "moved", "import":
			s.Migrations = append(s.Migrations, address)
		case "resource":
			s.readResource(Managed, b)
		case "data":
			s.readResource(Data, b)
		case "provider":
			s.readProvider(b)
		}
		if slices.Contains([]string{"action", "check", "ephemeral", "removed"}, b.Type) {
			s.Others = append(s.Others, address)
		}
		inner, _, _ := b.Body.PartialContent(notConverted(b.Type))
		for _, name := range slices.Sorted(maps.Keys(inner.Attributes)) {
			s.Others = append(s.Others, address+"."+name)
		}
		for _, nested := range inner.Blocks {
			s.Others = append(s.Others, address+"."+nested.Type)
		}
	}
}

// notConverted returns the settings of a top-level block that have an effect, and that a specification cannot express.
func notConverted(blockType string) *hcl.BodySchema {
	switch blockType {
	case "terraform":
		return &hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "required_version"}},
			Blocks: []hcl.BlockHeaderSchema{{Type: "encryption"}, {Type: "provider_meta", LabelNames: []string{"name"}}}}
	case "module":
		return ofResource
	case "variable":
		return &hcl.BodySchema{Blocks: []hcl.BlockHeaderSchema{{Type: "validation"}}}
	case "output":
		return &hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "depends_on"}}, Blocks: []hcl.BlockHeaderSchema{{Type: "precondition"}}}
	case "provider":
		return &hcl.BodySchema{Attributes: []hcl.AttributeSchema{{Name: "for_each"}}}
	}
	return &hcl.BodySchema{}
}

// body returns the block body that s.Bodies has under key, and creates it if necessary. The bodies of override files
// are added to the same entry.
func (s *Source) body(key string) *Body {
	if s.Bodies[key] == nil {
		s.Bodies[key] = &Body{merged: true}
	}
	return s.Bodies[key]
}

// Body returns the block body that s.Bodies has under key, or nil. s may be nil.
func (s *Source) Body(key string) *Body {
	if s == nil {
		return nil
	}
	return s.Bodies[key]
}

// listTraversals returns the references in an expression, as a plan prints them.
func listTraversals(e hcl.Expression) []string {
	var refs []string
	for _, t := range e.Variables() {
		refs = append(refs, formatTraversal(t))
	}
	return refs
}

func formatTraversal(t hcl.Traversal) string {
	var b strings.Builder
	for _, part := range t {
		switch part := part.(type) {
		case hcl.TraverseRoot:
			b.WriteString(part.Name)
		case hcl.TraverseAttr:
			b.WriteString("." + part.Name)
		case hcl.TraverseIndex:
			key, _ := evaluateScalar(hcl.StaticExpr(part.Key, part.SrcRange))
			// HCL converts a boolean index to a string.
			if flag, isBool := key.(bool); isBool {
				key = strconv.FormatBool(flag)
			}
			b.WriteString(Bracket(key))
		}
	}
	return b.String()
}

func (s *Source) readProvider(b *hcl.Block) {
	name := b.Labels[0]
	all, _ := b.Body.JustAttributes()
	if a := all["alias"]; a != nil {
		if v, diags := a.Expr.Value(nil); !diags.HasErrors() && v.Type().FriendlyName() == "string" {
			name += "." + v.AsString()
		}
	}
	s.body("provider." + name).add(b.Body)
}

func (s *Source) readResource(mode string, b *hcl.Block) {
	key := mode + "." + strings.Join(b.Labels, ".")
	s.body(key).add(b.Body)
	l := cmp.Or(s.Lifecycles[key], &Lifecycle{}) // a lifecycle block in an override file adds to the original block
	content, _, _ := b.Body.PartialContent(ofResource)
	for _, inner := range content.Blocks {
		l.readBody(inner.Body)
	}
	s.Lifecycles[key] = l
}

func (l *Lifecycle) readBody(body hcl.Body) {
	content, rest, _ := body.PartialContent(ofLifecycle)
	all, _ := rest.JustAttributes()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		expr := all[name].Expr
		switch name {
		case "create_before_destroy", "prevent_destroy":
			v, diags := expr.Value(nil)
			if diags.HasErrors() || v.Type().FriendlyName() != "bool" {
				l.Left = append(l.Left, name)
			} else if v.True() && !slices.Contains(l.True, name) {
				l.True = append(l.True, name)
			}
		case "ignore_changes":
			l.readIgnoreChanges(expr)
		default:
			l.Left = append(l.Left, name)
		}
	}
	for _, b := range content.Blocks {
		l.Left = append(l.Left, b.Type)
	}
}

// readIgnoreChanges reads the attributes whose changes are ignored.
func (l *Lifecycle) readIgnoreChanges(expr hcl.Expression) {
	if hcl.ExprAsKeyword(expr) == "all" {
		l.IgnoreAll = true
		return
	}
	elements, diags := hcl.ExprList(expr)
	var names []string
	for _, e := range elements {
		t, wrong := hcl.RelTraversalForExpr(e)
		if wrong.HasErrors() {
			diags = append(diags, wrong...)
			continue
		}
		names = append(names, strings.TrimPrefix(formatTraversal(t), "."))
	}
	if diags.HasErrors() {
		l.Left = append(l.Left, "ignore_changes")
		return
	}
	l.Ignore = names
}

// Bracket formats an instance key as in a resource address.
func Bracket(key any) string {
	if text, ok := key.(string); ok {
		return "[" + strconv.Quote(text) + "]"
	}
	return fmt.Sprintf("[%v]", key)
}
