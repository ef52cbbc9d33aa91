package plan

import (
	"strconv"

	"github.com/assize-iac/assize/internal/plan/planjson"
)

// A Configuration holds a plan's resource blocks by address without instance keys.
type Configuration map[string]block

// A block is the configuration of a resource.
type block struct {
	expressions []byte
	public      map[string]bool // the module's variables that cannot hold a copy of a secret
	publicKeys  bool            // no instance key of the resource or its modules can hold a copy of a secret
	provisions  bool
}

// Configuration indexes the plan's configuration section.
func (p *Plan) Configuration() Configuration {
	blocks := Configuration{}
	blocks.addModule("", &p.config, nil, nil, true)
	return blocks
}

func (blocks Configuration) addModule(prefix string, m *planjson.Module, arguments map[string]any, outer map[string]bool, publicKeys bool) {
	public := map[string]bool{}
	for name, v := range m.Variables {
		public[name] = !v.Sensitive && !v.Ephemeral && isPublic(arguments[name], outer)
	}
	for _, r := range m.Resources {
		blocks[prefix+r.Address] = block{r.Expressions, public, publicKeys && isPublic(r.ForEach, public), len(r.Provisioners) > 0}
	}
	for name, call := range m.Calls {
		blocks.addModule(prefix+"module."+name+".", &call.Module, call.Arguments, public, publicKeys && isPublic(call.ForEach, public))
	}
}

// BlockAddress returns the address without instance keys.
func (c *Change) BlockAddress() string { return planjson.WithoutKeys(c.Address) }

// InstanceKeys returns the string keys in the address, those of its modules first.
func (c *Change) InstanceKeys() (keys []string) {
	for _, found := range planjson.InstanceKeys().FindAllStringSubmatch(c.Address, -1) {
		if key, err := strconv.Unquote(found[1]); err == nil {
			keys = append(keys, key)
		}
	}
	return keys
}

func (blocks Configuration) blockOf(c *Change) (block, bool) {
	b, found := blocks[c.BlockAddress()]
	return b, found
}

func (b block) findExpression(attribute string) (any, bool) {
	expressions, _ := planjson.Parse(string(b.expressions)) // nil if the plan has no configuration
	return stepInto(expressions, Step{Key: attribute})
}

// Sets reports whether the block of c sets an attribute, and whether that block was found.
func (blocks Configuration) Sets(c *Change, attribute string) (set, found bool) {
	b, found := blocks.blockOf(c)
	_, set = b.findExpression(attribute)
	return set, found
}

// IsSecretVariable reports whether a variable of the root module is sensitive or ephemeral.
func (p *Plan) IsSecretVariable(name string) bool {
	v := p.config.Variables[name]
	return v.Sensitive || v.Ephemeral
}

// HasProvisioners reports whether the block of c has a provisioner, whose command no plan shows.
func (blocks Configuration) HasProvisioners(c *Change) bool {
	return blocks[c.BlockAddress()].provisions
}
