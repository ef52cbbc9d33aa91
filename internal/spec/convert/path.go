package convert

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue/literal"

	"github.com/assize-iac/assize/internal/spec/convert/native"
	"github.com/assize-iac/assize/internal/spec/naming"
	"github.com/assize-iac/assize/internal/spec/schema"
)

// An item is an instance of a resource, or of a data source.
type item struct {
	native.ResourceState
	at       scope
	config   *native.ResourceConfig
	schema   *schema.Schema
	provider *provider
	path     []step // the resource's CUE path in the specification
	used     []*item

	fromSource  [][]string          // the references in blocks that the plan does not describe
	taken       map[string][]string // by attribute path, the source of each reference that was written
	omitted     map[string]bool     // the attribute paths that are recorded as omitted
	hasComments bool                // comments about its omitted parts are written inside the resource, not at the top of the file
}

// A scope is an instance of a module.
type scope struct {
	module *native.Module
	steps  []step // module names and keys; none for the root
	up     *scope
	call   *native.Call // nil for the root
}

func (s *scope) address() string {
	var b strings.Builder
	for _, step := range s.steps {
		if step.key == nil {
			b.WriteString(".module." + step.name)
		} else {
			b.WriteString(native.Bracket(step.key))
		}
	}
	return strings.TrimPrefix(b.String(), ".")
}

// staticAddress returns the module without its keys: net.subnet.
func (s *scope) staticAddress() string {
	var names []string
	for _, step := range s.steps {
		if step.key == nil {
			names = append(names, step.name)
		}
	}
	return strings.Join(names, ".")
}

// collectItems finds the items that are in both the state and the configuration.
func (c *converter) collectItems() {
	c.enterModule(scope{module: c.doc.Configuration.Root}, c.doc.State.Values.Root)
}

func (c *converter) enterModule(at scope, state native.ModuleState) {
	for _, r := range state.Resources {
		i := &item{ResourceState: r, at: at}
		i.Index = indexKey(r.Index)
		for _, config := range at.module.Resources {
			if config.Mode == r.Mode && config.Type == r.Type && config.Name == r.Name {
				i.config, c.instantiated[config] = config, true
			}
		}
		switch {
		case r.Deposed != "":
			c.recordOmission(r.Address, "apply the stack to destroy the deposed object", "deposed object omitted")
		case i.config == nil:
			c.recordOmission(r.Address, "", "omitted: in the state but not in the configuration")
		default:
			c.items = append(c.items, i)
		}
	}
	for _, child := range state.Children {
		all := parseSteps(child.Address)[2*len(nameSteps(at.steps))+countKeys(at.steps):]
		if len(all) < 2 {
			continue
		}
		of := at.module.Calls[all[1].name]
		if of == nil || of.Module == nil {
			c.recordOmission(child.Address, "", "omitted: in the state but not in the configuration")
			continue
		}
		up := at
		c.enterModule(scope{module: of.Module, steps: append(slices.Clone(at.steps), all[1:]...), up: &up, call: of}, child)
	}
}

// nameSteps returns the steps that are names rather than keys.
func nameSteps(all []step) []step {
	return slices.DeleteFunc(slices.Clone(all), func(s step) bool { return s.key != nil })
}

func countKeys(all []step) int { return len(all) - len(nameSteps(all)) }

// assignPaths gives every item its path: modules and keys are nested structs, and a name is the
// resource's own unless something else in its module has it too.
func (c *converter) assignPaths() {
	claims := map[string]map[string]bool{}
	for _, i := range c.items {
		name := i.at.staticAddress() + "/" + i.Name
		if claims[name] == nil {
			claims[name] = map[string]bool{}
		}
		claims[name][i.Mode+"."+i.Type] = true
	}
	for _, i := range c.items {
		i.path = slices.Clone(i.at.steps)
		name := i.Name
		if len(claims[i.at.staticAddress()+"/"+name]) > 1 || i.at.module.Calls[name] != nil {
			name = i.Type + "_" + name
			if i.Mode == native.Data && claims[i.at.staticAddress()+"/"+i.Name][native.Managed+"."+i.Type] {
				name = "data_" + name
			}
		}
		i.path = append(i.path, step{name: name})
		if i.Index != nil {
			i.path = append(i.path, step{key: i.Index})
		}
	}
	c.convertSparseIndices()
	c.findSchemas()
}

// convertSparseIndices turns numeric indexes with gaps into keys, since no list could have them.
func (c *converter) convertSparseIndices() {
	there := map[string]map[any]bool{}
	each := func(do func(i *item, n int, before string)) {
		for _, i := range c.items {
			for n, s := range i.path {
				if _, number := s.key.(int); number {
					do(i, n, dottedPath(i.path[:n]))
				}
			}
		}
	}
	each(func(i *item, n int, before string) {
		if there[before] == nil {
			there[before] = map[any]bool{}
		}
		there[before][i.path[n].key] = true
	})
	each(func(i *item, n int, before string) {
		for k := range len(there[before]) {
			if !there[before][k] {
				i.path[n].key = strconv.Itoa(i.path[n].key.(int))
				return
			}
		}
	})
}

// findSchemas looks up the items' provider schemas. Items without one are not converted.
func (c *converter) findSchemas() {
	c.items = slices.DeleteFunc(c.items, func(i *item) bool {
		if p := c.stack.Providers[i.Provider]; p != nil {
			i.schema = p.Resources[i.Type]
			if i.Mode == native.Data {
				i.schema = p.Data[i.Type]
			}
		}
		if i.schema == nil {
			c.recordOmission(i.Address, "", "omitted: the provider schema does not define this type")
		}
		return i.schema == nil
	})
}

// dottedPath joins the field names and keys of a path in a specification with dots.
func dottedPath(path []step) string {
	var words []string
	for _, s := range path {
		words = append(words, s.label())
	}
	return strings.Join(words, ".")
}

func (s step) label() string {
	if s.key == nil {
		return s.name
	}
	return fmt.Sprint(s.key)
}

// previousAddress returns a resource's previous address, or "" if it is unchanged.
func (i *item) previousAddress() string {
	if i.Mode != native.Managed || i.Type+"."+naming.Tool(dottedPath(i.path)) == i.Address {
		return ""
	}
	return i.Address
}

// referenceTo formats a path as an expression that is valid anywhere in the specification.
func (c *converter) referenceTo(path []step) string {
	top := path[0].label()
	c.tops[top] = true
	var b strings.Builder
	b.WriteString(top)
	if alias := c.aliases[top]; alias != "" {
		b.Reset()
		b.WriteString(alias)
	}
	for _, s := range path[1:] {
		b.WriteString(stepSelector(s))
	}
	return b.String()
}

func stepSelector(s step) string {
	if n, ok := s.key.(int); ok {
		return fmt.Sprintf("[%d]", n)
	}
	if text := cueField(s.label()); text[0] != '"' {
		return "." + text
	}
	return "[" + literal.String.Quote(s.label()) + "]"
}

// assignAliases aliases each referenced field whose name is not an identifier or is shadowed by an inner
// field.
func (c *converter) assignAliases() {
	taken := func(name string) bool { return c.nested[name] || c.tops[name] }
	for _, i := range c.items {
		top := i.path[0].label()
		if !c.tops[top] || c.aliases[top] != "" || cueField(top)[0] != '"' && !c.nested[top] {
			continue
		}
		name := strings.Map(func(r rune) rune {
			if r == '-' {
				return '_'
			}
			return r
		}, strings.TrimLeft(top, "_")) + "_"
		for taken(name) || c.isNameTaken(name) {
			name += "_"
		}
		c.aliases[top] = name
	}
}

// isNameTaken reports whether a name is that of a field of the package or of an alias.
func (c *converter) isNameTaken(name string) bool {
	for _, alias := range c.aliases {
		if alias == name {
			return true
		}
	}
	return slices.ContainsFunc(c.items, func(i *item) bool { return i.path[0].label() == name })
}
