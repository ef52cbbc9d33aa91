package convert

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/spec"
	"github.com/assize-iac/assize/internal/spec/convert/native"
)

// A provider is one configuration of a provider, as a field of the specification.
type provider struct {
	key    string // the provider's key in the configuration section of the plan JSON
	source string
	name   string // the name of the provider's CUE field, including the leading $
	pkg    string // the import's name
	config *native.ProviderConfig
	at     scope // the module instance in which its references are resolved
	block  *native.Body
}

// defaultName returns the name of a provider's default configuration (docs/reference/spec.md#providers).
func defaultName(source string) string { return strings.TrimSuffix(spec.PackageName(source), "_") }

// collectProviders finds the configurations that the items are built from.
func (c *converter) collectProviders() {
	byKey := map[string]*provider{}
	for _, i := range c.items {
		p := c.providerConfiguration(i)
		if byKey[p.key] == nil {
			byKey[p.key] = p
		}
		i.provider = byKey[p.key]
	}
	for _, k := range slices.Sorted(maps.Keys(byKey)) {
		c.providers = append(c.providers, byKey[k])
	}
	packages, fields := map[string]string{}, map[string]bool{}
	for _, p := range c.providers {
		if packages[p.source] == "" {
			name := spec.PackageName(p.source)
			for c.isNameTaken(name) || slices.Contains(slices.Collect(maps.Values(packages)), name) {
				name += "_"
			}
			packages[p.source] = name
		}
		p.pkg = packages[p.source]
		p.name = "$" + strings.ReplaceAll(cmp.Or(p.config.Alias, defaultName(p.source)), "-", "_")
		if fields[p.name] {
			p.name = "$" + defaultName(p.source) + "_" + strings.TrimPrefix(p.name, "$")
		}
		fields[p.name] = true
	}
}

// providerConfiguration returns an item's provider configuration: its module's own, or the one inherited
// from the root.
func (c *converter) providerConfiguration(i *item) *provider {
	k := i.config.Provider
	config := c.doc.Configuration.Providers[k]
	p := &provider{key: k, source: i.Provider, config: config, at: i.at}
	if module, own, ok := strings.Cut(k, ":"); ok && (config == nil || len(config.Expressions) == 0 && config.Alias == "") {
		p.key, p.config = own, c.doc.Configuration.Providers[own]
	} else if ok {
		copied := *config
		copied.Alias = strings.NewReplacer("module.", "", ".", "_").Replace(module) + "_" + cmp.Or(config.Alias, path.Base(i.Provider))
		p.config = &copied
	}
	if p.config == nil {
		p.config = &native.ProviderConfig{}
	}
	// A provider configuration is inherited by called modules, so walk up to the module that declares it.
	module, name, inModule := strings.Cut(p.key, ":")
	if !inModule {
		module, name = "", p.key
	}
	for p.at.up != nil && p.at.address() != module && p.at.staticAddress() != module {
		p.at = *p.at.up
	}
	p.block = c.sources[p.at.staticAddress()].Body("provider." + name)
	p.key = i.Provider + " " + p.key // two modules may use one name for different providers
	return p
}

// providerText formats a provider's field.
func (c *converter) providerText(p *provider) string {
	var fields []string
	if p.config.Version != "" {
		fields = append(fields, "$version: "+cueQuoted(p.config.Version))
	}
	b := &c.stack.Providers[p.source].Config.Block
	fields = append(fields, c.providerFields(p, []step{{name: p.name}}, p.block, b)...)
	for name := range p.config.Expressions {
		isDefined := b.Attributes[name] != nil || b.Blocks[name] != nil
		isWritten := p.block.Attribute(name) != nil || p.block.Blocks(name) != nil
		if !isDefined || !isWritten {
			c.recordOmission(p.address(), "set it by hand: "+p.name+": "+cueField(name)+": ...", "%s omitted: it was not found in the source and the provider schema", name)
		}
	}
	text := p.name + ": " + p.pkg + ".#Provider"
	if len(fields) > 0 {
		text += " & " + cueStruct(fields)
	}
	return text
}

// address returns the address of a provider's configuration in the list of omissions.
func (p *provider) address() string { return "provider." + path.Base(p.source) + p.aliasSuffix() }

func (p *provider) aliasSuffix() string {
	if p.config.Alias == "" {
		return ""
	}
	return "." + p.config.Alias
}

// recordUnusedProviders lists the provider configurations that have settings but no item.
func (c *converter) recordUnusedProviders() {
	for key, config := range c.doc.Configuration.Providers {
		isUsed := slices.ContainsFunc(c.providers, func(p *provider) bool { return strings.HasSuffix(p.key, " "+key) })
		if !isUsed && len(config.Expressions) > 0 {
			c.recordOmission("provider."+key, "", "omitted: no resource in the state uses it")
		}
	}
}
