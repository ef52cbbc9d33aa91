package schema

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// A Package selects the CUE package to generate.
type Package struct {
	Name   string // the name of the CUE package
	Source string // the provider's address, such as registry.opentofu.org/hashicorp/random

	// Wanted limits the types to those that a specification names: the largest providers have over
	// a thousand. Nil selects all.
	Wanted func(typ string) bool

	// Survey omits addresses, for the first evaluation, which discovers the resources. Without it,
	// every resource is incomplete until it is given its address (docs/reference/spec.md#references).
	Survey bool

	// Plain omits the metadata that values carry for evaluation, leaving readable types
	// (docs/reference/spec.md#commands).
	Plain bool
}

// typeAddress returns the address that the values of a type carry.
func (p Package) typeAddress() string {
	if p.Plain {
		return ""
	}
	return `\(#at)`
}

// Generate returns the CUE package of one provider. The output is deterministic.
func (p *Provider) Generate(pkg Package) string {
	w := &writer{pkg: pkg}
	w.depth++
	w.writeLine(`#kind:   "provider"`)
	w.writeLine("#source: %q", pkg.Source)
	w.writeLine("#name: string%s", w.surveyDefault())
	w.writeLine("$version?: string")
	w.writeBlock(&p.Config.Block, "")
	w.writeGroup("Resource", "managed", "", p.Resources)
	w.writeGroup("Data", "data", "data.", p.Data)
	w.writeGroup("Ephemeral", "ephemeral", "ephemeral.", p.Ephemeral)
	w.openBlock("#Function: {")
	for _, name := range slices.Sorted(maps.Keys(p.Functions)) {
		if pkg.Wanted == nil || pkg.Wanted(name) {
			w.writeCall(name, p.Functions[name])
		}
	}
	w.close("}")
	w.close("}")
	body := w.text.String()
	head, begin := "package "+pkg.Name+"\n\n", "#Provider: {\n"
	if strings.Contains(body, "strconv.Quote") { // CUE refuses an unused import
		head += "import \"strconv\"\n\n"
	}
	if strings.Contains(body, "P.#name") { // CUE refuses an unused alias
		begin = "#Provider: P={\n"
	}
	return head + begin + body
}

// A writer writes one package.
type writer struct {
	pkg   Package
	text  strings.Builder
	depth int
}

func (w *writer) writeLine(format string, args ...any) {
	w.text.WriteString(strings.Repeat("\t", w.depth))
	fmt.Fprintf(&w.text, format, args...)
	w.text.WriteByte('\n')
}

func (w *writer) openBlock(format string, args ...any) {
	w.writeLine(format, args...)
	w.depth++
}

func (w *writer) close(end string) {
	w.depth--
	w.writeLine("%s", end)
}

// surveyDefault returns CUE text that gives a computed string a placeholder value in the survey, the first evaluation,
// so that expressions with the string are not incomplete. Otherwise it returns "".
func (w *writer) surveyDefault() string {
	if w.pkg.Survey {
		return ` & "_"`
	}
	return ""
}

// writeComment writes the provider's description and additional remarks.
func (w *writer) writeComment(text string, remarks ...string) {
	for line := range strings.Lines(text) {
		w.writeLine("// %s", strings.TrimSpace(line))
	}
	for _, remark := range remarks {
		w.writeLine("// %s", remark)
	}
}

// writeGroup writes all wanted types of one kind.
func (w *writer) writeGroup(name, kind, prefix string, types map[string]*Schema) {
	w.openBlock("#%s: {", name)
	for _, typ := range slices.Sorted(maps.Keys(types)) {
		if w.pkg.Wanted == nil || w.pkg.Wanted(typ) {
			w.writeResource(kind, prefix, typ, types[typ])
		}
	}
	w.close("}")
}

// writeResource writes one type. #at is the address that the tool will know it by.
func (w *writer) writeResource(kind, prefix, typ string, s *Schema) {
	w.writeComment(s.Block.Description, deprecationNote(s.Block.Deprecated)...)
	w.openBlock("%q: {", typ)
	w.writeLine("#kind: %q", kind)
	w.writeLine("#type: %q", typ)
	w.writeLine("#prefix: %q", prefix)
	w.writeLine("#provider: P.#name")
	w.writeLine("#path: string%s", w.surveyDefault())
	w.writeLine("#at: string%s", w.surveyDefault())
	w.writeLine("$depends_on?: [...]")
	if kind == "managed" {
		w.writeLine("$from?: string")
		w.writeLine("$import?: string")
		w.writeLine(`$lifecycle?: {ignore_changes?: "all" | [...string], prevent_destroy?: bool, create_before_destroy?: bool, replace_triggered_by?: [...]}`)
	}
	w.writeBlock(&s.Block, w.pkg.typeAddress())
	w.close("}")
}

// writeCall writes one function definition, whose result field stands for the return value.
func (w *writer) writeCall(name string, f *Function) {
	w.writeComment(f.Description)
	w.openBlock("%q: {", name)
	w.writeLine(`#kind: "call"`)
	w.writeLine("#type: %q", name)
	w.writeLine(`#prefix: "local."`)
	w.writeLine("#provider: P.#name")
	w.writeLine("#path: string%s", w.surveyDefault())
	w.writeLine("#at: string%s", w.surveyDefault())
	for _, p := range f.Parameters {
		null := ""
		if p.Nullable {
			null = " | null"
		}
		w.writeLine("%q!: %s%s", p.Name, p.Type.settableCUE(""), null)
	}
	if f.Variadic != nil {
		w.writeLine("%q?: [...%s]", f.Variadic.Name, f.Variadic.Type.settableCUE(""))
	}
	w.writeLine("result: %s", f.Return.computedCUE(w.pkg.typeAddress()))
	w.close("}")
}

// writeBlock writes the attributes and blocks of a block that is at this address.
func (w *writer) writeBlock(b *Block, at string) {
	w.writeAttributes(b.Attributes, at)
	for _, name := range slices.Sorted(maps.Keys(b.Blocks)) {
		n := b.Blocks[name]
		mark := "?"
		if n.Min > 0 {
			mark = "!"
		}
		if n.Mode == Group {
			mark = ""
		}
		w.writeComment(n.Block.Description, deprecationNote(n.Block.Deprecated)...)
		w.writeNested(name, mark, nesting{mode: n.Mode, one: n.One()}, at, func(at string) { w.writeBlock(&n.Block, at) })
	}
}

// writeAttributes writes attribute fields: required ones must be set, computed ones are readable, and
// the rest are optional.
func (w *writer) writeAttributes(all map[string]*Attribute, at string) {
	for _, name := range slices.Sorted(maps.Keys(all)) {
		a := all[name]
		mark := "?"
		switch {
		case a.Required:
			mark = "!"
		case a.Computed:
			mark = ""
		}
		w.writeComment(a.Description, a.docRemarks()...)
		switch {
		case a.Nesting != nil:
			w.writeNested(name, mark, nesting{mode: a.Nesting.Mode, one: a.Nesting.Mode == Single, computed: a.Computed}, at, func(at string) { w.writeAttributes(a.Nesting.Attributes, at) })
		case a.Computed:
			w.writeLine("%q%s: %s", name, mark, a.Type.computedCUE(fieldAddress(at, name)))
		default:
			w.writeLine("%q%s: %s", name, mark, a.Type.settableCUE(fieldAddress(at, name)))
		}
	}
}

// writeNested writes nested objects. A list element is given its address once that is known. Objects
// that the provider may compute are marked like other computed values (see [Type.computedCUE]).
func (w *writer) writeNested(name, mark string, n nesting, at string, body func(at string)) {
	at = fieldAddress(at, name)
	before, after := "", ""
	if n.computed && at != "" {
		before, after = markedStruct(at, ""), " | "+markedStruct(at, "null")
		before = strings.TrimSuffix(before, "}")
	}
	begin, end := "{", "}"
	switch {
	case n.one:
		after = strings.TrimSuffix(after, " | "+markedStruct(at, "null"))
		at = OneOf(n.mode, at)
	case n.mode == Map:
		key := keyName(at)
		begin, at = "["+key+"=string]: {", entryAddress(at, key)
	case at == "":
		begin, end = "[...{", "}]"
	default:
		begin, end, at = "[...{#at: string"+w.surveyDefault(), "}]", `\(#at)`
	}
	if !n.one && n.mode == Map || before != "" {
		begin, end = cmp.Or(before, "{")+begin, end+"}"
	}
	w.openBlock("%q%s: %s", name, mark, begin)
	body(at)
	w.close(end + after)
}

// A nesting describes how objects are nested.
type nesting struct {
	mode     Mode
	one      bool // the specification writes the nested objects as a single struct
	computed bool // the provider may compute the nested objects
}

// OneOf returns the address of the single object in a block of this mode, which a specification
// writes as a struct.
func OneOf(mode Mode, at string) string {
	switch {
	case at == "" || mode == Single || mode == Group:
		return at
	case mode == Set:
		return "one(" + at + ")"
	}
	return at + "[0]"
}

// docRemarks returns the notes to document for an attribute besides its type.
func (a *Attribute) docRemarks() []string {
	remarks := deprecationNote(a.Deprecated)
	if a.Sensitive {
		remarks = append(remarks, "Sensitive: it is masked wherever it is shown.")
	}
	if a.WriteOnly {
		remarks = append(remarks, "Write-only: it is sent to the provider and kept nowhere.")
	}
	if a.Computed && !a.Optional {
		remarks = append(remarks, "Read-only: the provider decides it.")
	}
	return remarks
}

func deprecationNote(is bool) []string {
	if is {
		return []string{"Deprecated."}
	}
	return nil
}

// Unknown is the CUE text that marks a value which only the tool knows. It makes two copies of the value, which
// differ in a definition. No type, constraint or default decides between them, so CUE can pass the value on, but
// cannot compute with it, loop over it or take its default for it.
const Unknown = "({_, #either: 1} | {_, #either: 2})"

// Root is the path from the generated configuration to the specification
// (docs/reference/spec.md#working-directory).
const Root = "../.."

// Functions returns the CUE package of the tool's own functions, as "tofu metadata functions -json"
// lists them. A result carries its call wherever it is used. A function also listed as core::upper
// appears only as upper, since the former is not a valid definition name.
func Functions(pkg Package, all map[string]*Function) string {
	w := &writer{pkg: pkg}
	w.writeComment("The directory of the specification, from where the tool works: a relative path begins there.")
	w.writeLine("#root: %q", Root)
	for _, name := range slices.Sorted(maps.Keys(all)) {
		if strings.Contains(name, "::") {
			continue
		}
		f := all[name]
		w.writeComment(f.Description)
		w.openBlock("#%s: {", strconv.Quote(name)[1:len(name)+1])
		w.writeLine("#args: [...]")
		call := fmt.Sprintf(`{#call: {name: %q, args: #args}`, name)
		switch result := f.Return.settableCUE(""); {
		case pkg.Plain:
			w.writeLine("result: %s", result)
		case f.Return.Scalar():
			w.writeLine("result: %s, %s} & %s", call, result, Unknown)
		case f.Return.Name == "":
			w.writeLine("result: %s, _, ...} & %s", call, Unknown)
		default:
			w.writeLine("result: (%s, %s} | %s, null}) & %s", call, strings.TrimSuffix(strings.TrimPrefix(result, "{"), "}"), call, Unknown)
		}
		w.close("}")
	}
	return "package " + pkg.Name + "\n\n" + w.text.String()
}

// Stub returns a package for a provider whose schema is not known yet. It allows everything, and
// only $version has an effect.
func Stub(pkg, source string) string {
	return fmt.Sprintf("package %s\n\n#Provider: {#kind: \"provider\", #source: %q, #name: _, $version?: string, ...}\n", pkg, source)
}
