package spec

import (
	"bytes"
	"encoding/json"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/spec/naming"
	"github.com/assize-iac/assize/internal/spec/schema"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A compiler emits one specification.
type compiler struct {
	src       *source
	tools     Toolbox
	value     cue.Value
	providers map[string]*provider // by the CUE path of the provider's struct
	items     map[string]*item     // the resources, data sources and calls, by OpenTofu address
	emitting  string               // identifies the resource, output or provider that is being emitted
	needs     map[string][]need    // dependencies, by the item, output or provider that has them
	targets   map[string]cue.Value // the values that were looked up, by the tool's address
	loops     map[string]int       // the depths of the loops around the value being emitted, by their positions
	counts    Counts
	out       configuration
	result    Specification

	requirements []requirement // the conditions on unknown values, which finish adds to the configuration
	refusals     []refusal
}

// A provider is one configuration of a provider.
type provider struct {
	path   string // the CUE path of the provider's struct, such as $random
	source string
	local  string // the provider's local name in this configuration
	alias  string // "" for the default configuration
	schema *schema.Provider
	value  cue.Value
}

// An item is a resource, a data source, an ephemeral resource or a call.
type item struct {
	kind, typ, path, at string
	field               string // the field that holds the item; equal to path unless two fields hold it
	provider            *provider
	value               cue.Value
}

// A configuration is the file that is emitted, by the names of its blocks.
type configuration struct {
	Terraform map[string]any                       `json:"terraform,omitempty"`
	Variables map[string]any                       `json:"variable,omitempty"`
	Providers map[string][]any                     `json:"provider,omitempty"`
	Locals    map[string]any                       `json:"locals,omitempty"`
	Resources map[string]map[string]map[string]any `json:"resource,omitempty"`
	Data      map[string]map[string]map[string]any `json:"data,omitempty"`
	Ephemeral map[string]map[string]map[string]any `json:"ephemeral,omitempty"`
	Outputs   map[string]map[string]any            `json:"output,omitempty"`
	Moved     []map[string]any                     `json:"moved,omitempty"`
	Imports   []map[string]any                     `json:"import,omitempty"`
}

// blockOf returns the block of a resource or a data source, or nil.
func (c configuration) blockOf(i *item) map[string]any {
	section := map[string]map[string]map[string]map[string]any{"managed": c.Resources, "data": c.Data, "ephemeral": c.Ephemeral}[i.kind]
	return section[i.typ][naming.Tool(i.path)]
}

// emitSpecification generates the OpenTofu configuration for one attempt at evaluating the specification. It records
// the refusals after which it can go on, and returns any other.
func (c *compiler) emitSpecification(a attempt) error {
	found := &surveyResult{tools: c.tools, hasOwnPaths: a.strict}
	found.walkFields(c.value, nil)
	hasConflict := len(c.refusals) > 0
	if err := c.value.Err(); err != nil && !hasConflict {
		return c.src.convertError(err)
	}
	c.checkFieldsKnown(c.value)
	if len(c.refusals) == 0 { // a value that fails can make a field look unused
		c.refuse(c.src.checkUnusedFields())
	}
	for _, t := range found.undecided {
		c.refuse(c.src.valueError(t.value, "cannot decide which resources this field declares").
			WithHint("use only values set in the specification in the loops, conditions and disjunctions that declare resources, and mark a default with *"))
	}
	for _, t := range found.strays {
		c.refuse(c.checkDollarFields(t))
	}
	if err := c.configureProviders(found.providers); err != nil {
		return err
	}
	isSound := len(c.refusals) == 0
	for _, t := range found.items {
		if err := c.addItem(t); err != nil && isSound {
			c.refuse(err)
		}
	}

	c.emitAll(found.providers)
	c.refuse(c.emitOutputs())
	c.emitting = ""
	if len(c.refusals) == 0 {
		c.refuse(c.checkAcyclic())
		for _, d := range a.complete {
			c.refuse(c.requireDeclared(d))
		}
		c.requireLengths()
		c.result = Specification{Places: c.sourcePositions(), Counts: c.counts}
	} else {
		c.refuseUncheckable()
	}
	return c.compileSettings(&c.result)
}

// finish adds the conditions on unknown values to the configuration, and returns the specification.
func (c *compiler) finish() (*Specification, error) {
	if err := c.emitRequirements(); err != nil {
		return nil, err
	}
	c.out.Variables = c.src.tagVariables()
	s := c.result
	var err error
	s.Config, err = c.encodeConfiguration()
	return &s, err
}

// encodeConfiguration serialises the configuration deterministically.
func (c *compiler) encodeConfiguration() ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	if err := e.Encode(c.out); err != nil {
		return nil, problem.New(api.Internal, "cannot encode the generated configuration: %w", err)
	}
	return b.Bytes(), nil
}

// checkFieldsKnown rejects a struct whose set of fields depends on a value known only after apply. CUE would
// silently omit those fields.
func (c *compiler) checkFieldsKnown(v cue.Value) {
	for _, member := range members(v) {
		field := choose(member)
		isCollection := field.isStruct() || field.isList()
		switch {
		case field.has("failed"):
			c.refuse(c.src.computationError(member, fieldNames(definition(field.Value, "failed"))))
		case v.IncompleteKind() == cue.ListKind && !field.isList() && len(fieldNames(field.Value)) == 0:
			// A list element without fields is checked where it is used.
		case (isCollection || field.IncompleteKind() == cue.BottomKind) && field.Err() != nil:
			c.refuse(c.src.convertError(field.Err()))
		case isCollection:
			c.checkFieldsKnown(field.Value)
		}
	}
}

// checkDollarFields rejects an unknown field that begins with $, which would otherwise be silently ignored.
func (c *compiler) checkDollarFields(t entity) error {
	word := selectorName(t.path[len(t.path)-1])
	if slices.Contains(ofPackage, word) {
		return c.src.valueError(t.value, "only allowed at the top level of the package").
			WithHint("move it to the top level: %s", map[string]string{
				"$output": "$output: NAME: VALUE", "$settings": "$settings: refresh: false"}[word])
	}
	if slices.Contains(ofResource, word) {
		return c.src.valueError(t.value, "only allowed in a resource or a provider").
			WithHint("move it into the resource or provider; to share it, use a hidden field or a definition, as in _shared: %s: ...", word)
	}
	hint := "names that start with $ are reserved for providers, $output and $settings (docs/guides/spec.md)"
	if best := closestName(word, ofPackage); best != "" {
		hint = "did you mean " + best + "?"
	}
	return c.src.valueError(t.value, "unknown $ field").WithHint("%s", hint)
}

// configureProviders makes the providers. The struct that is named like the package is the
// default configuration of its provider; every other one is an alias (docs/reference/spec.md#providers).
func (c *compiler) configureProviders(structs []entity) error {
	sources := map[string]bool{}
	for _, t := range structs {
		if word := selectorName(t.path[len(t.path)-1]); !strings.HasPrefix(word, "$") {
			return c.src.valueError(t.value, "invalid provider name: must start with $").
				WithHint("rename it to $%s; to pass a provider to a component, use a definition, as in #%s: rnd.#Provider", word, word)
		}
		p := &provider{path: t.String(), source: t.source, value: t.value}
		p.schema = c.tools.Providers[p.source]
		if p.schema == nil {
			return c.src.unknownImport(p.source)
		}
		p.local = c.localName(p.source)
		if name := strings.TrimPrefix(p.path, "$"); name != strings.TrimSuffix(PackageName(p.source), "_") {
			p.alias = naming.Tool(name)
		}
		sources[p.source] = true
		c.providers[p.path] = p
	}
	c.counts.Providers = len(sources)
	return nil
}

// emitAll emits the providers, and then everything that is built with them.
func (c *compiler) emitAll(structs []entity) {
	for _, t := range structs {
		p := c.providers[t.String()]
		c.emitting = ofProvider(p)
		c.refuse(c.emitProvider(p))
	}
	for _, at := range slices.Sorted(maps.Keys(c.items)) {
		c.emitting = at
		c.refuse(c.emitItem(c.items[at]))
	}
}

// localName returns a provider's local name: the last element of its source, or the whole source if
// another one ends the same way.
func (c *compiler) localName(source string) string {
	for other := range c.src.imports {
		if other != source && path.Base(other) == path.Base(source) {
			return naming.Tool(strings.ReplaceAll(source, "/", "_"))
		}
	}
	return path.Base(source)
}

// isBuiltin reports whether a provider is built into the tool, and so needs no requirement or
// configuration.
func isBuiltin(source string) bool { return strings.HasPrefix(source, "terraform.io/builtin/") }

func (c *compiler) emitProvider(p *provider) error {
	if isBuiltin(p.source) {
		p.alias = ""
		return nil
	}
	c.requireProvider(p.local, providerRequirement(p.value, p.source))
	body, err := c.compileBlock(p.value, &p.schema.Config.Block, "", "$version")
	if err != nil {
		return err
	}
	config, _ := body.toJSON().(map[string]any)
	if p.alias != "" {
		config["alias"] = p.alias
	}
	if c.out.Providers == nil {
		c.out.Providers = map[string][]any{}
	}
	c.out.Providers[p.local] = append(c.out.Providers[p.local], config)
	return nil
}

// providerRequirement returns the required_providers entry for a provider's struct.
func providerRequirement(v cue.Value, source string) map[string]any {
	all := map[string]any{"source": source}
	if version, err := v.LookupPath(cue.MakePath(cue.Str("$version"))).String(); err == nil {
		all["version"] = version
	}
	return all
}

// requireProvider adds a required provider. If it has several structs, a version in any of them applies.
func (c *compiler) requireProvider(local string, required map[string]any) {
	all, _ := c.out.Terraform["required_providers"].(map[string]any)
	if all == nil {
		all = map[string]any{}
		c.setTerraformBlock("required_providers", all)
	}
	if old, ok := all[local].(map[string]any); ok && required["version"] == nil {
		required = old
	}
	all[local] = required
}

// addItem notes an item at its address.
func (c *compiler) addItem(t entity) error {
	if err := t.value.Err(); err != nil {
		return c.src.convertError(err)
	}
	i := &item{kind: t.kind, typ: t.typ, path: definitionText(t.value, "path"), at: definitionText(t.value, "at"), field: t.String(), value: t.value}
	if i.at == "" {
		return c.src.valueError(t.value, "the existence of this resource depends on a value known only after apply").
			WithHint("use only values set in the specification in conditions and loops that declare resources")
	}
	if i.path == "" {
		return c.src.valueError(t.value, "invalid resource name: must not be empty").WithHint("name the field; its name becomes part of the resource address")
	}
	i.provider = c.providers[definitionText(t.value, "provider")]
	if i.provider == nil {
		return c.src.valueError(t.value, "the resource's provider is not declared in a field of the specification").
			WithHint("write: $%s: <package>.#Provider, and build the resource from $%s.#Resource", strings.SplitN(i.typ, "_", 2)[0], strings.SplitN(i.typ, "_", 2)[0])
	}
	if other := c.items[i.at]; other != nil {
		hint := "derive both from a hidden field or a definition"
		if other.field == i.field {
			hint = "a dot in a field name acts as a path separator; rename one of the two resources"
		}
		return c.src.valueError(t.value, "duplicate resource address: also used by %s", other.path).WithHint("%s", hint)
	}
	c.items[i.at] = i
	return nil
}

// resolveAddress splits an address into the item and the remaining path.
func (c *compiler) resolveAddress(ref string) (*item, []cue.Selector) {
	ref = strings.NewReplacer("one(", "", ")", "[0]").Replace(ref)
	words := strings.SplitN(ref, ".", 4)
	for n := 2; n <= 3 && n <= len(words); n++ {
		if i := c.items[strings.Join(words[:n], ".")]; i != nil {
			return i, parseSelectors(strings.TrimPrefix(ref, strings.Join(words[:n], ".")), i)
		}
	}
	return nil, nil
}

// parseSelectors converts the rest of an address, such as .disk[0].tags["a"], to CUE selectors. An
// object that a specification writes as a struct has no index in CUE.
func parseSelectors(rest string, i *item) []cue.Selector {
	var way []cue.Selector
	if i.kind == "call" {
		way = append(way, cue.Str("result"))
	}
	for rest != "" {
		switch {
		case rest[0] == '.':
			end := strings.IndexAny(rest[1:]+".", ".[") + 1
			way, rest = append(way, cue.Str(rest[1:end])), rest[end:]
		case strings.HasPrefix(rest, `["`):
			key, err := strconv.QuotedPrefix(rest[1:])
			if err != nil {
				return nil
			}
			name, _ := strconv.Unquote(key)
			way, rest = append(way, cue.Str(name)), rest[1+len(key)+1:]
		default:
			end := strings.IndexByte(rest, ']')
			n, err := strconv.Atoi(rest[1:max(end, 1)])
			if err != nil {
				return nil
			}
			at := append(slices.Clone(way), cue.Index(n))
			if lookupChosen(i.value, at).Exists() {
				way = at
			}
			rest = rest[end+1:]
		}
	}
	return way
}
