//go:build integration

package spec

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
)

// A generator writes the body of a random specification. It has one resource, whose input is computed from the
// resources in sharedSources.
type generator struct {
	*rand.Rand
	name   string   // of the resource
	fields []string // hidden fields and components
	// isFaulty makes the generator leave a parameter unset, and declare too few elements of a list.
	isFaulty bool
}

// These are the forms of each type of expression. A word in braces, such as {S}, stands for another expression: a
// string, list, map, number or condition, a string that may fail (U), a list of rules (R), a disjunction of
// structs (D), or a struct that may be incomplete (P). {H:x} puts x in a hidden field or a let clause, and {K} is a new key.
// {V} sets a parameter, and {O} is an output that is declared as a list of fixed length; a faulty generator gets both wrong.
var forms = map[byte][]string{
	'S': {
		`"shared"`, `"a"`, `"$"`, `"{x}"`, `key.id`, `key.id`, `pet.id`, `pet.prefix`, `net.outputs.vpc`, `net.outputs.ids.web`, `net.outputs.pair[1]`, `net.outputs.mode`, `web.endpoint.host`,
		`"x-\({S})"`, `"\({S})\({S})"`, `"\({N})"`, `({S} & string)`, `{H:S}`, `{H:S}`, `(*{S} | string)`, `(*{S} | "other")`,
		`({S} & (string | *"shared"))`, `({S} & (*null | string))`, `(#Name & {#key: {S}}).out`, `(#Name & {}).out`, `(#Name & {#key: {S}}).same`,
		`(#Owned & {#key: {S}}).out`, `(#Owned & {}).out`, `(#Optional & {#key: {S}}).out`, `(#Optional & {#other: {S}}).other`,
		`strings.Join({L}, ",")`, `strings.Join({L}, "-")`, `strings.Join([{S}] & (*[key.id] | [...string]), "-")`, `(tofu.#upper & {#args: [{S}]}).result`,
		`{RARE}strings.ToUpper({S})`, `{RARE}({S} + "z")`, `{RARE}[if {B} {{S}}, "no"][0]`, `{RARE}(*{M}.team | "none")`, `{RARE}(*_table[{S}] | "none")`,
		`net.outputs.subnets[0]`, `net.outputs.tags["cost"]`, `net.outputs.rules[1].id`, `net.outputs.hosts.db.ip`, `{RARE}{L}[0]`, `{RARE}{M}.team`,
		`(#Needs & {{V}}).out`, `(tofu.#upper & {#args: [(#Needs & {{V}}).doc.image]}).result`,
		`{RARE}(*strings.ToUpper({S}) | "none")`, `{RARE}(*{H:U} | "none")`,
		`{RARE}((*{kind: "blue", v: "1"} | {kind: string, v: "2"}) & {kind: {S}}).v`, `{RARE}((*[key.id] | [...string]) & [{S}])[0]`,
		`({S} & !="never")`, `({S} & strings.MaxRunes(2000))`, `((*#Blue | #Any) & {name: {S}}).name`, `{RARE}((*#Blue | #Any) & {kind: {S}}).size`, `{RARE}{H:D}.size`, `{RARE}{D}.size`,
		`{RARE}(*{H:P}["v"] | "none")`, `{RARE}{H:P}.v`, `{RARE}(*{H:P} | {w: "other"}).w`, `{RARE}[for x in {H:P} {*x | "none"}][0]`,
	},
	'U': {`strings.ToUpper(key.id)`, `net.outputs.tags.team`, `strings.ToUpper({S})`, `{if {B} {v: "yes"}}.v`, `[for x in {L} if x != "a" {x}][0]`},
	'D': {
		`((*#Blue | #Any) & {kind: "blue"})`, `((*#Blue | #Any) & {kind: {S}})`, `((*#Blue | #Any) & {name: {S}})`, `((*#Short | #Any) & {kind: {S}})`,
		`((*{kind: {S}, size: "3"} | #Any) & {kind: {S}})`, `((*#OnlyBlue | #Any) & {kind: {S}})`,
	},
	'P': {
		`{v: key.id, w: "w"}`, `{v: {U}, w: "w"}`, `{v: {S}, w: "w"}`, `{v: string | *"no", w: "w", if {B} {v: "yes"}}`,
		`{v: blue, w: "w", blue: string | *"no", [{S}]: "yes"}`, `{v: blue, w: "w", blue: string | *"no", ({S}): "yes"}`,
	},
	'L': {
		`({L} & [...!="never"])`, `({L} & list.MaxItems(99))`, `(([...string] | *["a", "b"]) & [{S}, {S}])`, `{RARE}((*[{S}] | [...string]) & [*"shared" | "blue"])`,
		`[]`, `["a", "b"]`, `net.outputs.subnets`, `net.outputs.subnets`, `net.outputs.pair`, `web.zones`, `base.input.names`,
		`[{S}, {S}]`, `({L} & [...string])`, `({L} & ([...string] | *[]))`, `({L} & (*["z"] | [...string]))`, `{H:L}`,
		`[for x in {L} {"<\(x)>"}]`, `[for i, x in {L} {"\(i)=\(x)"}]`, `[{S}, for x in {L} {x}]`, `list.Concat([{L}, {L}])`,
		`[for r in {R} {"\(r.id):\(r.port)"}]`, `(#Each & {#all: {L}}).out`, `(#Each & {}).out`,
		`{O}`, `[for x in {O} {"o-\(x)"}]`, `(#Needs & {{V}}).all`,
		`{RARE}[for x in {L} if x != "a" {x}]`, `{RARE}list.FlattenN([{L}, {L}], 1)`, `{RARE}list.Reverse({L})`,
	},
	'R': {`net.outputs.rules`, `[{id: key.id, port: 1}]`},
	'M': {
		`{}`, `{team: "shop"}`, `pet.keepers`, `web.tags`, `net.outputs.tags`, `net.outputs.ids`, `base.input.labels`,
		`{{K}: {S}}`, `({M} & {{K}: {S}})`, `({M} & {{K}: {S}})`, `{{M}, {K}: {S}}`, `({M} & {team: string | *"none"})`, `({M} & {[string]: string})`,
		`({M} & ({[string]: string} | *{}))`, `{H:M}`, `{for k, v in {M} {"p-\(k)": v}}`, `{for x in net.outputs.subnets {(x): {S}}, {K}: "y"}`, `(#Tags & {#tags: {M}}).out`,
		`({M} & {[string]: !="never"})`, `({M} & {team: *"none" | "shop"})`, `{RARE}{blue: string | *"no", [{S}]: "yes"}`, `{RARE}{blue: string | *"no", [=~"^\(net.outputs.vpc)"]: {S}}`,
		`(#Needs & {{V}}).doc`, `({M} & (#Needs & {{V}}).doc)`, `{RARE}({M} & {M})`, `{RARE}{if {B} {{K}: {S}}}`,
	},
	'N': {`2`, `pet.length`, `web.endpoint.port`, `net.outputs.rules[0].port`, `({N} & (int | *7))`, `len({L})`, `len({M})`, `{RARE}({N} + 1)`},
	'B': {
		`true`, `{S} == "shared"`, `{S} == "blue"`, `{H:S} != _|_`, `{H:U} != _|_`, `{S} != null`, `len({L}) > 0`, `{M}.team != _|_`,
		`list.Contains({L}, "a")`, `list.Contains([{S}], "blue")`, `({S} & =~"^b") != _|_`, `(#Blue & {kind: {S}}) != _|_`, `{H:P}["v"] != _|_`, `"\({U})" != _|_`,
	},
}

// components are in every generated specification.
const components = `
#Name: {#key: string | *"shared", out: "n-\(#key)", same: #key}
#Owned: {#key: string | *key.id, out: #key}
#Optional: {#key?: string, #other: *null | string, out: [if #key != _|_ {#key}, "none"][0], other: [if #other != null {#other}, "none"][0]}
#Needs: {#key: string & !="never", out: #key, all: [#key, key.id], doc: {image: #key, of: key.id}}
#Each: {#all: [...string] | *["one"], out: [for x in #all {"e-\(x)"}]}
#Tags: {#tags: [string]: string, out: #tags & {managed: "yes"}}
#Blue: {kind: "blue", name: string | *"none", size: "1"}
#Short: {kind: !~"-", name: string | *"none", size: "0"}
#OnlyBlue: {kind: string, name: string | *"none", size: "4", if kind != "blue" {size: "5"}}
#Any: {kind: string, name: string | *"none", size: "2"}
_table: {blue: "sky", a: "first"}
_used: [strings.ToUpper("a"), list.Concat([]), json.Marshal(1), yaml.Marshal(1), tofu.#root, network.IPv4len]
`

// generate returns the specification of a seed.
func generate(seed uint64, isFaulty bool) (name, body string) {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), name: fmt.Sprintf("s%d", seed), isFaulty: isFaulty}
	depth := 1 + g.IntN(3)
	var resource string
	switch g.IntN(8) {
	case 0: // a typed attribute
		resource = "$random.#Resource.random_pet & {keepers: " + g.expression('M', depth) + "}"
	case 1: // the tool lays out a document in its own way, so only its data can be compared
		document := fmt.Sprintf("{z: %s, a: %s}", g.expression('S', depth-1), g.expression("LMN"[g.IntN(3)], depth-1))
		encoder := []string{"json", "yaml"}[g.IntN(2)]
		resource = fmt.Sprintf("$tf.#Resource.terraform_data & {input: document: %s.Marshal(%s)}", encoder, document)
	default:
		resource = "$tf.#Resource.terraform_data & {input: " + g.expression("SSSLLMMN"[g.IntN(8)], depth) + "}"
	}
	return g.name, strings.Join(g.fields, "\n") + "\n" + g.name + ": " + resource + "\n"
}

// expression returns an expression of a type. Forms marked {RARE} compute with their operands, which is refused for
// unknown ones, so they are drawn less often.
func (g *generator) expression(kind byte, depth int) string {
	for {
		form, isRare := strings.CutPrefix(forms[kind][g.IntN(len(forms[kind]))], "{RARE}")
		isLeaf := !placeholder.MatchString(form)
		if isRare && g.IntN(2) == 0 || depth <= 0 && !isLeaf || depth > 0 && isLeaf && g.IntN(3) > 0 {
			continue
		}
		return placeholder.ReplaceAllStringFunc(form, func(word string) string { return g.fill(word, depth-1) })
	}
}

func (g *generator) fill(word string, depth int) string {
	switch word[1] {
	case 'K':
		return fmt.Sprintf("k%d", g.IntN(1000))
	case 'V':
		if g.isFaulty {
			return ""
		}
		return `#key: "set"`
	case 'O':
		name, elements := fmt.Sprintf("%s_source%d", g.name, len(g.fields)), "string, string"
		if g.isFaulty {
			elements = "string"
		}
		g.fields = append(g.fields, name+`: $tf.#Data.terraform_remote_state & {backend: "local", config: path: "net.tfstate", outputs: pair: [`+elements+"]}")
		return name + ".outputs.pair"
	case 'H':
		value := g.expression(word[3], depth)
		name := fmt.Sprintf("_h%d", len(g.fields))
		if g.IntN(3) == 0 {
			name = name[1:]
			g.fields = append(g.fields, "let "+name+" = "+value)
		} else {
			g.fields = append(g.fields, name+": "+value)
		}
		return name
	}
	return g.expression(word[1], depth)
}

var placeholder = regexp.MustCompile(`\{(H:)?[SULRMNBKDPVO]\}`)
