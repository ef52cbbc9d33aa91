package convert

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/spec/schema"
)

// providerFields returns the fields of a provider's block, or of a block within it. The state has no values
// for them, so they are translated from the source.
func (c *converter) providerFields(p *provider, path []step, source *native.Body, b *schema.Block) []string {
	var fields []string
	for _, name := range slices.Concat(slices.Sorted(maps.Keys(b.Attributes)), slices.Sorted(maps.Keys(b.Blocks))) {
		inner := append(slices.Clone(path), step{name: name})
		text := ""
		if t := source.Attribute(name); t != nil && b.Attributes[name] != nil {
			text = c.providerSetting(p, inner, t, b.Attributes[name])
		} else if blocks := source.Blocks(name); blocks != nil {
			text = c.providerBlocks(p, inner, blocks, b.Blocks[name])
		}
		if text != "" && text != "null" {
			c.nested[name] = true
			fields = append(fields, cueField(name)+": "+text)
		}
	}
	return fields
}

// providerBlocks formats a provider's nested blocks of one type. n is nil for an attribute that is written as blocks.
func (c *converter) providerBlocks(p *provider, path []step, blocks *native.Body, n *schema.Nested) string {
	if blocks.Dynamic || n == nil {
		kind := "block"
		if blocks.Dynamic {
			kind = "dynamic block"
		}
		c.recordOmission(p.address(), "set it by hand: "+valueAtPath(path, "..."), "%s %s omitted", kind, settingName(path))
		return ""
	}
	if n.One() {
		return cueStruct(c.providerFields(p, path, blocks, &n.Block))
	}
	var out []string
	for k, block := range blocks.Split() {
		out = append(out, cueStruct(c.providerFields(p, append(slices.Clone(path), step{key: k}), block, &n.Block)))
	}
	return cueList(out)
}

// settingName formats a path within a provider's field, such as default_tags.tags.
func settingName(path []step) string { return dottedPath(nameSteps(path[1:])) }

// providerSetting returns the value of a provider's attribute, or "" if it is omitted.
func (c *converter) providerSetting(p *provider, path []step, t *native.Term, a *schema.Attribute) string {
	o := origin{at: p.at}
	w := &termWriter{valueWriter: valueWriter{c: c}}
	w.asText = a.Type.Name == "string" || a.Type.Element != nil && a.Type.Element.Name == "string"
	w.secret = hasSensitivePart(a) || a.Type.Name != "bool" && c.stack.Secret(path[len(path)-1].name)
	text := w.writeTerm(t, o, nil)
	switch {
	case w.secret:
		c.recordOmission(p.address(), "set it with an environment variable or in an uncommitted file: "+valueAtPath(path, "..."), "%s omitted: it may be a secret", settingName(path))
	case w.failed:
		c.recordOmission(p.address(), "set it by hand: "+valueAtPath(path, "..."), "%s omitted: it is computed, and the plan does not record its value (%s)", settingName(path), t.Position)
	default:
		c.functions = c.functions || w.merges
		return text
	}
	return ""
}

func hasSensitivePart(a *schema.Attribute) bool {
	if a.Nesting != nil && slices.ContainsFunc(slices.Collect(maps.Values(a.Nesting.Attributes)), hasSensitivePart) {
		return true
	}
	return a.Sensitive
}

// A termWriter translates one expression to CUE.
type termWriter struct {
	valueWriter
	asText bool // constants become strings, because CUE does not convert them as HCL does
	merges bool // the translated expression calls OpenTofu's merge function
	failed bool // the expression has a part that cannot be translated
}

// writeTerm translates an HCL expression to CUE, or only the part of the expression that the path rest selects.
func (w *termWriter) writeTerm(t *native.Term, o origin, rest []step) string {
	// The value is secret, so stop before a variable that it reads is written to the specification.
	if w.secret {
		return ""
	}
	switch {
	case t.Form == native.Reference:
		return w.writeReference(t.Name, o, rest)
	case t.Form == native.Object && len(rest) > 0:
		if entries, inner := selectEntries(t, rest); len(entries) == 1 {
			return w.writeTerm(entries[0], o, inner)
		}
	case len(rest) > 0:
	case t.Form == native.Constant:
		return w.writeConstant(t.Value)
	case t.Form == native.Template:
		return cueInterpolation(w.writeParts(t, o))
	case t.Form == native.List:
		return cueList(w.writeParts(t, o))
	case t.Form == native.Object:
		return w.writeObject(t, o)
	case t.Name == "merge":
		w.merges = true
		return "(tofu.#merge & {#args: " + cueList(w.writeParts(t, o)) + "}).result"
	}
	w.failed = true
	return ""
}

func (w *termWriter) writeParts(t *native.Term, o origin) []string {
	var out []string
	for _, part := range t.Parts {
		out = append(out, w.writeTerm(part, o, nil))
	}
	return out
}

func (w *termWriter) writeConstant(v any) string {
	if v == nil {
		return "null"
	}
	text := fmt.Sprint(v)
	if _, isText := v.(string); !isText && !w.asText {
		return text
	}
	w.checkSensitive(text)
	return `"` + cueInner(text) + `"`
}

func (w *termWriter) writeObject(t *native.Term, o origin) string {
	w.secret = slices.ContainsFunc(t.Keys, w.c.stack.Secret)
	var fields []string
	for n, text := range w.writeParts(t, o) {
		w.c.nested[t.Keys[n]] = true
		fields = append(fields, cueField(t.Keys[n])+": "+text)
	}
	return cueStruct(fields)
}

func (w *termWriter) writeReference(name string, o origin, rest []step) string {
	ref := append(parseSteps(name), rest...)
	if t, inner, steps := w.c.findDefinition(ref, o); t != nil {
		return w.writeTerm(t, inner, steps)
	}
	found := w.c.traceReferences([]string{name}, o.at, nil).all
	isVariable := ref[0].name == "var"
	if len(found) != 1 || found[0].whole || !isVariable && len(rest) > 0 {
		w.failed = true
		return ""
	}
	if !isVariable {
		return w.takeCandidate(found[0])
	}
	if w.c.hasSecretName(ref[1].name, found[0].value) {
		w.secret = true
		return ""
	}
	text := w.takeCandidate(found[0])
	for _, s := range ref[2:] {
		text += stepSelector(s)
	}
	return text
}

// cueInterpolation joins CUE expressions into one interpolated string. A string literal among them is inserted without
// its quotes.
func cueInterpolation(parts []string) string {
	var b strings.Builder
	for _, part := range parts {
		if strings.HasPrefix(part, `"`) {
			b.WriteString(part[1 : len(part)-1])
		} else {
			b.WriteString(`\(` + part + `)`)
		}
	}
	return `"` + b.String() + `"`
}
