package spec_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// preamble begins each specification of a table. The specification's own text is on line 16.
const preamble = `package estate
import (
	"encoding/json"
	"registry.opentofu.org/example/forge"
	"registry.opentofu.org/hashicorp/random"
	tf "terraform.io/builtin/terraform", tofu "terraform.io/builtin/functions"
)
$forge: forge.#Provider
$random: random.#Provider
$tf: tf.#Provider
_used: json.Marshal(1), _upper: tofu.#upper
key: $tf.#Resource.terraform_data
web: $forge.#Resource.forge_server & {name: "web"}
net: $tf.#Data.terraform_remote_state & {backend: "local", outputs: {subnets: [...string], tags: [string]: string}}
let Server = $forge.#Resource.forge_server, _server: Server & {name: "a"}
`

// compiles is the outcome of a specification that is not refused.
const compiles = "Success!"

// An outcomeCase is a specification, and a part of its configuration, or of its error and hint.
type outcomeCase struct{ text, want string }

func checkOutcomes(t *testing.T, cases []outcomeCase) {
	t.Helper()
	// No recorded attribute has an object type.
	const ports = `"ports":{"optional":true,"type":["list",["object",{"from":"number","to":"number"}]]},`
	tools := []byte(strings.Replace(string(recordedTools(t)), `"old_name":`, ports+`"old_name":`, 1))
	for _, c := range cases {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "estate.cue"), []byte(preamble+c.text), 0o644); err != nil {
			t.Fatal(err)
		}
		got := compileOutcome(dir, tools)
		hasPosition := strings.HasPrefix(got, compiles) || strings.Contains(got, "estate.cue:16")
		if !strings.Contains(got, c.want) || !hasPosition {
			t.Errorf("%s\ngives %s\nwant %s", c.text, got, c.want)
		}
	}
}

func TestMisspeltFieldIsRefused(t *testing.T) {
	t.Parallel()
	checkOutcomes(t, []outcomeCase{
		{`a: Server & {name: "a", regoin: "x"}`, "did you mean region?"},
		{`_s: $forge.#Resource.forge_server, a: _s & {name: "a", regoin: "x"}`, "did you mean region?"},
		{`_r: $forge.#Resource, a: _r.forge_server & {name: "a", regoin: "x"}`, "did you mean region?"},
		{`a: {$forge.#Resource.forge_server, name: "a", regoin: "x"}`, "did you mean region?"},
		{`#S: {Server, name: "a", regoin: "x"}, a: #S`, "did you mean region?"},
		{`a: {Server, customer: "shop", name: customer}`, "as in _customer or #customer"},
		{`a: _server & {limits: cpus: 1}`, "did you mean cpu?"},
		{`a: _server & {rule: [{cidr: "x", prot: 1}]}`, "did you mean port?"},
		{`a: _server & {routes: x: {port: 1, prot: 1}}`, "did you mean port?"},
		{`a: _server & {ports: [{form: 1}]}`, "did you mean from?"},
		{`a: _server & {ports: [for s in net.outputs.subnets {form: 1}]}`, "did you mean from?"},
		{`a: _server & {ports: (tofu.#reverse & {#args: [[{form: 1}]]}).result}`, "did you mean from?"},
		{`a: _server & {ports: (tofu.#flatten & {#args: [[[{form: 1}]]]}).result}`, "did you mean from?"},
		{`a: _server & {routes: (tofu.#merge & {#args: [{x: {port: 1, prot: 1}}]}).result}`, "did you mean port?"},
		{`a: _server & {$form: "b"}`, "did you mean $from?"},
		{`a: _server & {$lifecycle: prevent_destory: true}`, "did you mean prevent_destroy?"},
		{`a: {$forge.#Data.forge_image, name: "a", $import: "b"}`, "a.$import: field not allowed"},
		{`a: {$forge.#Function.shout, text: "a", txt: "b"}`, "did you mean text?"},
		{`$south: {forge.#Provider, stie: "south"}`, "did you mean site?"},

		{`a: _server & {region: "x", $depends_on: [key], $from: "b", $lifecycle: prevent_destroy: true}`, `"region": "x"`},
		{`a: {Server, _customer: "shop", #zone: "x", name: _customer, region: #zone, other?: int}`, `"name": "shop"`},
		{`a: _server & {tags: anything: "x", limits: cpu: 1, routes: x: port: 1, ports: [{from: 1}]}`, `"from": 1`},
		{`a: _server & {disk: [{size: 1}], listeners: [{port: 1}]}`, compiles},
		{`a: _server & {ports: (tofu.#flatten & {#args: [[[{from: 1}]]]}).result}`, `flatten(`},
		{`a: _server & {routes: (tofu.#merge & {#args: [{x: {port: 1}}]}).result}`, `merge(`},
		{`let Pet = $random.#Resource.random_pet, a: Pet`, "3 resources"},
		{`$south: {forge.#Provider, site: "south", $version: "~> 0.1"}`, `"site": "south"`},
	})
}

func TestUndecidedValueIsRefused(t *testing.T) {
	t.Parallel()
	const refused = "cannot decide between the alternatives"
	const south = `, a: $south.#Resource.forge_server & {name: "a"}`
	checkOutcomes(t, []outcomeCase{
		{`a: _server & {region: "a" | "b"}`, "a.region: " + refused},
		{`a: _server & {region: *"a" | *"b"}`, refused},
		{`a: _server & {region: null | "a" | "b"}`, refused},
		{`a: _server & {tags: tier: "a" | "b"}`, "a.tags.tier: " + refused},
		{`a: _server & {limits: cpu: 1 | 2}`, refused},
		{`a: $random.#Resource.random_pet & {separator: "-" | "_"}`, refused},
		{`a: $tf.#Resource.terraform_data & {input: [true | false]}`, refused},
		{`#C: {#region: "a" | "b", s: _server & {region: #region}}, c: #C`, "c.s.region: " + refused},
		{`$output: o: tier: "a" | "b"`, refused},
		{`$south: forge.#Provider & {site: "a" | "b"}`, refused},
		{`$south: forge.#Provider & {#Resource: forge_server: region: "a" | "b" | "c"}` + south + ` & {region: "a" | "b"}`, refused},
		{`$south: forge.#Provider & {#Resource: forge_server: region: "a" | "b"}, b: _server & {region: "a" | "b"}`, refused},

		{`a: _server & {region: *"a" | "b"}`, `"region": "a"`},
		{`a: _server & {region?: "a" | "b", size?: >1, password: string | null}`, compiles},
		{`a: _server & {region: key.id & ("a" | "b")}`, "precondition"},
		{`a: _server & {tags: net.outputs.tags & {tier: "a" | "b"}}`, "precondition"},
		{`a: _server & {tags: net.outputs.tags & {tier: =~"^a", more: "x"}}`, "regexall"},
		{`net: outputs: mode: "a" | "b", a: _server & {region: net.outputs.mode}`, "precondition"},
		{`web: id: "a" | "b"`, compiles},
		{`$south: forge.#Provider & {#Resource: forge_server: region: "a" | "b"}` + south, compiles},
		{`$south: forge.#Provider & {#Resource: [_]: tags: tier: "a" | "b"}` + south, compiles},
		{`$south: forge.#Provider & {#Resource: forge_server: rule: [...{port: 80 | 443}]}` + south + ` & {rule: [{cidr: "x"}, {cidr: "y"}]}`, compiles},
		{`$south: forge.#Provider & {#Resource: forge_server: limits?: cpu: 1 | 2}` + south + ` & {limits: {}}`, compiles},
	})
}

func TestRequiredFieldOfUnknownElements(t *testing.T) {
	t.Parallel()
	checkOutcomes(t, []outcomeCase{
		{`net: outputs: list: [...], a: _server & {listeners: net.outputs.list}`, `"listeners": "${data.terraform_remote_state.net.outputs.list}"`},
		{`net: outputs: list: [...], a: _server & {listeners: net.outputs.list & [...{port!: >80}]}`, ` : item1[\"port\"] > 80]`},
		{`net: outputs: list: [...], a: _server & {listeners: net.outputs.list & [...{port: 80}]}`, "cannot set fields in the elements"},
	})
}

func TestUnknownPatternIsRefused(t *testing.T) {
	t.Parallel()
	const fields = `let h = {v: blue, w: "w", blue: string | *"no", `
	checkOutcomes(t, []outcomeCase{
		{fields + `[key.id]: "yes"}, $output: o: (*h | {w: "other"}).w`, "known only after apply"},
		{fields + `[key.id]: "yes"}, $output: o: (tofu.#upper & {#args: [h.v]}).result`, "known only after apply"},
		{fields + `[=~"^b"]: "yes"}, $output: o: h.v`, `"value": "yes"`},
		{fields + `[K=web.name]: K}, $output: o: h.v`, `"value": "no"`},
	})
}

func TestHintFitsExpression(t *testing.T) {
	t.Parallel()
	checkOutcomes(t, []outcomeCase{
		{`$output: o: json.Unmarshal(key.id)`, "tofu.#jsondecode"},
		{`$output: o: {a: "b"}[key.id]`, "tofu.#lookup"},
		{`$output: o: *net.outputs.tags.team | "none"`, "tofu.#"},
		{`$output: o: key.id + "-a"`, "interpolation"},
		{`#C: {#n: int, s: _server & {size: #n + 1}}, c: #C`, "hint: set #n, or"},
		{`#C: {#n: string, s: _server & {region: "x-\(#n)"}}, c: #C`, "hint: set #n, or"},
		{`#C: {#on: bool, if #on {s: _server & {}}}, c: #C`, "hint: set this value, or"},
		{`#C: {#env: "a" | "b", if #env == "a" {s: _server & {}}}, c: #C`, "hint: set #env, or"},
		{`#C: {#n: string, s: _server & {tags: (#n): "x"}}, c: #C`, "hint: set #n, or"},
		{`#C: {#n: string, s: _server & {region: json.Marshal({n: #n})}}, c: #C`, "#n is never set"},
		{`#C: {#n: string, s: _server & {size: {a: 1}[#n]}}, c: #C`, "hint: set this value, or"},

		{`$output: o: json.Marshal({name: web.name})`, `{\"name\":\"web\"}`},
		{`#C: {#n: int, s: _server & {size: #n + 1}}, c: #C & {#n: 1}`, `"size": 2`},
		{`#C: {#on: bool, if #on {s: _server & {}}}, c: #C & {#on: true}`, "3 resources"},
	})
}

func TestReferencedDefault(t *testing.T) {
	t.Parallel()
	const a = `a: Server & {name: "a", tags: team: string | *"shop"}, `
	checkOutcomes(t, []outcomeCase{
		{a + `b: Server & {name: "b", tags: ({[string]: string} | *{team: "none"}) & a.tags}`, `"${forge_server.a.tags}"`},
		{a + `b: Server & {name: "b", tags: a.tags & {team: "data"}}`, `merge(forge_server.a.tags, {\"team\" = \"data\"})`},
		{a + `b: Server & {name: *a.tags.team | string}, c: Server & {name: ((*{of: "x", v: "other"} | {of: string, v: "same"}) & {of: b.name}).v}`, `"name": "same"`},
		{a + `b: Server & {name: "b", tags: {[string]: string} | *{k: "v"}}, c: Server & {name: ((*{of: k: "x", v: "other"} | {of: k: string, v: "same"}) & {of: b.tags}).v}`, `"name": "same"`},
	})
}

func TestRefusalShowsNoGeneratedCode(t *testing.T) {
	t.Parallel()
	checkOutcomes(t, []outcomeCase{
		{`_t: a: "b", a: Server & {name: [if json.Marshal([_t[key.id]]) != _|_ {"yes"}, "no"][0]}`, "a.name: cannot compute with a value that is known only after apply"},
		{`a: Server & {name: "a" & "b"}`, "make it a default"},
	})
}

func TestUnsetParameterIsRefused(t *testing.T) {
	t.Parallel()
	const refused = "missing value"
	const south = `$south: forge.#Provider & {#Resource: forge_server: tags: owner: #Team}, #Team: =~"^team-", `
	checkOutcomes(t, []outcomeCase{
		{`#C: {#r: string, s: _server & {region: #r}}, c: #C`, "c.s.region: missing value: #r is never set"},
		{`#C: {r: string, s: _server & {region: r}}, c: #C`, "r is never set"},
		{`#C: {#r: string, s: _server & {tags: a: #r}}, c: #C`, "#r is never set"},
		{`#C: {#r: string, s: _server & {tags: web.tags & {a: #r}}}, web: tags: b: "c", c: #C`, "#r is never set"},
		{`#C: {#r: string, s: _server & {tags: net.outputs.tags & {a: #r}}}, c: #C`, "#r is never set"},
		{`#C: {#r: string, p: $random.#Resource.random_pet & {separator: #r}}, c: #C`, "#r is never set"},
		{`#C: {#r: string, d: $tf.#Resource.terraform_data & {input: [#r]}}, c: #C`, "#r is never set"},
		{`#C: {#r: string, s: _server & {region: (tofu.#jsonencode & {#args: [{a: #r, b: key.id}]}).result}}, c: #C`, "#r is never set"},
		{`#Tags: {owner: string}, a: _server & {tags: #Tags}`, "a.tags.owner: " + refused},
		{`#S: _server & {size: >1}, a: #S`, "a.size: " + refused},
		{`_r: string @tag(r), a: _server & {region: _r}`, "--var"},
		{`$output: o: {a: string}`, refused},

		{`#C: {#r: string | *null, s: _server & {region: #r}}, c: #C`, compiles},
		{`#C: {#r: string | *null, s: _server & {tags: a: #r}}, #D: {#o: *null | string, c: #C & {#r: #o & string}}, d: #D`, compiles},
		{`#C: {#o: {r: string | *null}, s: _server & {region: #o.r, size: len([for x in [1] {x}])}}, c: #C`, compiles},
		{`#C: {#r: string | *null, p: $random.#Resource.random_pet & {separator: #r}}, c: #C`, compiles},
		{`#C: {#r: string | *null, for r in [#r] {s: _server & {region: r}}}, c: #C`, compiles},
		{`#C: {#r: string, s: _server & {if #r != _|_ {region: #r}}}, c: #C`, compiles},
		{`#ID: =~"^a", net: outputs: vpc: #ID, a: _server & {region: net.outputs.vpc}`, "precondition"},
		{`a: $random.#Resource.random_pet & {separator?: =~"^-"}`, compiles},
		{south + `a: $south.#Resource.forge_server & {name: "a"}`, compiles},
	})
}

func TestEverydayExpressions(t *testing.T) {
	t.Parallel()
	checkOutcomes(t, []outcomeCase{
		{`$output: o: json.Marshal({id: key.id})`, `jsonencode({\"id\" = terraform_data.key.id})`},
		{`$output: o: net.outputs.subnets[1]`, `outputs.subnets[*])[1]`},
		{`$output: o: net.outputs.tags.team`, `outputs.tags[\"team\"]`},
		{`$output: o: json.Marshal([net.outputs.tags[key.id]])`, `outputs.tags[terraform_data.key.id]`},
		{`for i, n in ["a", "b"] {(n): Server & {name: "\(n)-\(net.outputs.subnets[i])"}}`, `b-${(data.terraform_remote_state.net.outputs.subnets[*])[1]}`},
		{`net: outputs: pair: [string, string]`, `try(length(self.outputs.pair), 2) == 2`},
		{`$output: o: key.id[0]`, "not a list or a map"},
		{`_t: net.outputs.tags.team, a: Server & {name: [if _t != _|_ {"yes"}, "no"][0]}`, "known only after apply"},
	})
}

func TestOneRunReportsAllRefusals(t *testing.T) {
	t.Parallel()
	const text = preamble + `
#C: {#r: string, s: _server & {region: #r}}
unset: #C
choice: _server & {region: "a" | "b", size: 1 | 2}
misspelt: $forge.#Resource.forge_server & {name: "a", regoin: "x"}
computed: _server & {region: key.id + "-a"}
nameless: $forge.#Resource.forge_server & {name: string}
fine: _server & {region: json.Marshal([net.outputs.subnets[0]])}
$output: "no name": 1
`
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "estate.cue"), []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	got := compileOutcome(dir, recordedTools(t))
	for _, path := range []string{"unset.s.region", "choice.region", "choice.size", "misspelt.regoin", "computed.region", "nameless.name", "$output.no name"} {
		if strings.Count(got, "\n"+path+": ") != 1 {
			t.Errorf("%s is not reported once", path)
		}
	}
	if strings.Contains(got, "fine") || t.Failed() {
		t.Errorf("got %s", got)
	}
}
