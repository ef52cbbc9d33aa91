package convert

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/spec/convert/native"
)

// renderSpecification returns the whole specification, unformatted.
func (c *converter) renderSpecification() string {
	var body []string
	for _, p := range c.providers {
		body = append(body, c.providerText(p))
	}
	root := &tree{}
	for _, i := range c.items {
		root.nodeAt(i.path).text = c.itemText(i)
	}
	fields := root.renderLines(c)
	outputs := c.renderOutputs()
	// Render the variables only now, because rendering the other fields determines which variables are referred to.
	for _, name := range slices.Sorted(maps.Keys(c.variables)) {
		body = append(body, c.renderVariable(name))
	}
	body = append(body, c.renderSettings()...)
	notes := c.commentOn(func(address string) bool {
		return !slices.ContainsFunc(c.items, func(i *item) bool { return i.Address == address && i.hasComments })
	})
	return "package estate\n\n" + c.renderImports() + "\n" + notes + "\n" + strings.Join(append(body, fields...), "\n\n") + "\n\n" + outputs
}

// renderVariable returns the hidden field of a variable.
func (c *converter) renderVariable(name string) string {
	value := c.doc.Variables[name].Value
	if !equalJSON(value, c.doc.Configuration.Root.Variables[name].Default) {
		c.recordOmission("var."+name, "", "its current value is set outside the HCL, and is now fixed in the field %s", c.variables[name])
	}
	// The result needs no check for secrets, because the specification never refers to a variable that holds one.
	text, _ := c.formatLiteral(value)
	return c.variables[name] + ": " + text
}

func (c *converter) renderImports() string {
	lines := map[string]bool{}
	for _, p := range c.providers {
		switch name := spec.PackageName(p.source); {
		case p.pkg != name:
			lines[p.pkg+" "+cueQuoted(p.source+":"+name)] = true
		case strings.HasSuffix(p.source, "/"+name):
			lines[cueQuoted(p.source)] = true
		default:
			lines[cueQuoted(p.source+":"+name)] = true
		}
	}
	if c.functions {
		lines[`tofu "terraform.io/builtin/functions"`] = true
	}
	if len(lines) == 1 {
		return "import " + slices.Sorted(maps.Keys(lines))[0] + "\n"
	}
	return "import (\n" + strings.Join(slices.Sorted(maps.Keys(lines)), "\n") + "\n)\n"
}

// renderSettings returns the state location settings, without secrets.
func (c *converter) renderSettings() []string {
	b := c.stack.Backend
	if b.Kind == "" || b.Kind == "local" {
		return nil
	}
	if b.Named() && !b.namesWorkspace() {
		c.recordOmission("backend."+b.Kind, "configure the stack in assize.yaml with workspace: "+b.Workspace, "the stack uses workspace %s, which a specification cannot select", b.Workspace)
	}
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(b.Config)) {
		v := b.Config[name]
		text, isSecret := c.formatLiteral(v)
		if isSecret || c.hasSecretName(name, v) {
			c.recordOmission("backend."+b.Kind, "set it with an environment variable", "%s omitted: it may be a secret", name)
		} else if v != nil {
			fields = append(fields, cueField(name)+": "+text)
		}
	}
	return []string{"$settings: state: " + cueField(b.Kind) + ": " + cueStruct(fields)}
}

// renderOutputs formats the outputs, omitting any that would reveal a value that is now hidden.
func (c *converter) renderOutputs() string {
	at := scope{module: c.doc.Configuration.Root}
	var fields []string
	for _, name := range slices.Sorted(maps.Keys(at.module.Outputs)) {
		config, state := at.module.Outputs[name], c.doc.State.Values.Outputs[name]
		address := "output." + name
		e := native.ExpressionOf(config.Expression)
		w := &valueWriter{reach: c.traceReferences(e.References, at, nil), c: c}
		hidden := config.Sensitive || state.Sensitive
		var marks any
		if hidden {
			marks = true
		}
		text := w.writeValue(state.Value, marks)
		switch shown := hidden && !slices.ContainsFunc(w.all, func(a candidate) bool { return a.sensitive && equalJSON(a.value, state.Value) }); {
		case state.Value == nil:
			c.recordOmission(address, "", "omitted: the output has no value in the state")
		case w.secret || shown:
			c.recordOmission(address, "", "omitted: the specification would expose this sensitive value; the next apply removes the output")
		default:
			c.recordFrozen(address, "the value", c.sources[""].Body(address).Attributes("value"), origin{at: at}, w.taken)
			c.nested[name] = true
			fields = append(fields, cueField(name)+": "+text)
		}
	}
	if len(fields) == 0 {
		return ""
	}
	return "$output: {\n" + strings.Join(fields, "\n") + "\n}\n"
}

// commentOn formats the omissions of the matching addresses as a CUE comment.
func (c *converter) commentOn(matches func(address string) bool) string {
	var b strings.Builder
	for _, l := range c.sortedOmissions() {
		if matches(l.Address) {
			b.WriteString("// " + strings.ReplaceAll(l.String(), "\n", "\n// ") + "\n")
		}
	}
	return b.String()
}

// A tree holds nested fields in insertion order.
type tree struct {
	step     step
	text     string
	children []*tree
}

func (t *tree) nodeAt(path []step) *tree {
	for _, s := range path {
		n := slices.IndexFunc(t.children, func(c *tree) bool { return c.step == s })
		if n < 0 {
			n = len(t.children)
			t.children = append(t.children, &tree{step: s})
		}
		t = t.children[n]
	}
	return t
}

// renderLines formats each field of the tree as CUE text, with its alias if it has one.
func (t *tree) renderLines(c *converter) []string {
	var out []string
	for _, child := range t.children {
		name := child.step.label()
		label := cueField(name)
		if alias := c.aliases[name]; alias != "" {
			label = alias + "=" + label
		}
		out = append(out, label+": "+child.String(c))
	}
	return out
}

// String formats a field's content.
func (t *tree) String(c *converter) string {
	if len(t.children) == 0 {
		return t.text
	}
	slices.SortStableFunc(t.children, func(a, b *tree) int {
		x, _ := a.step.key.(int)
		y, _ := b.step.key.(int)
		return x - y
	})
	var out []string
	for _, child := range t.children {
		if _, number := child.step.key.(int); number {
			out = append(out, child.String(c))
			continue
		}
		name := child.step.label()
		c.nested[name] = true
		out = append(out, cueField(name)+": "+child.String(c))
	}
	if _, number := t.children[0].step.key.(int); number {
		return "[\n" + strings.Join(out, ",\n") + ",\n]"
	}
	if len(out) == 1 {
		return out[0]
	}
	return "{\n" + strings.Join(out, "\n\n") + "\n}"
}
