package terragrunt

import (
	"io/fs"
	"slices"

	"github.com/zclconf/go-cty/cty"

	"github.com/assize-iac/assize/internal/repo/scan/partial"
)

// PreviewInputs returns the inputs of the unit in dir, given the outputs of its dependencies by [Dependency.Name]. The
// outputs may have [partial.Pending] parts, and then the result may too.
func PreviewInputs(files fs.FS, dir string, o Options, outputs map[string]cty.Value) cty.Value {
	l := NewLoader(files, o)
	generated, _ := l.locateUnit(dir)
	e := &evaluation{Loader: l, unit: &Unit{Dir: dir}, outputs: outputs, budget: partial.Budget{Previews: true}}
	if generated != nil {
		e.enterGenerated(generated)
	}
	e.unit.Config = e.configIn(dir)
	if generated != nil && !e.canRead(generated) {
		return partial.Entangled
	}
	e.top = e.openConfig(e.unit.Config, null)
	inputs := e.top.mergedInputs()
	if !e.budget.Dropped() {
		return inputs
	}
	return partial.Entangled
}

// dependencyValue returns the value of the dependency variable.
func (c *config) dependencyValue() cty.Value {
	if !c.budget.Previews {
		return unknown
	}
	return nestBlocks(c.visibleDependencies(), func(b block) cty.Value {
		if outputs, planned := c.outputs[c.dependencyName(b.name())]; planned {
			return partial.Merge(unknown, cty.ObjectVal(map[string]cty.Value{"outputs": outputs}))
		}
		return unknown
	})
}

// mergePendingInputs is [config.mergedInputs] for a preview, which must follow a deep merge.
func (c *config) mergePendingInputs() cty.Value {
	merged := cty.EmptyObjectVal
	for _, layer := range c.mergedLayers() {
		v := layer.evalSection("inputs")
		switch {
		case partial.MayBePending(v):
			return partial.Entangled
		case v.IsNull():
			continue
		case layer.maybe:
			v = partial.OneOf(v, null)
		}
		if layer.strategy == "deep" {
			merged = mergeAttributes(v, merged)
		} else {
			merged = partial.Merge(v, merged)
		}
	}
	return merged
}

func mergeAttributes(weaker, stronger cty.Value) cty.Value {
	both := map[string]cty.Value{}
	for _, item := range slices.Concat(partial.Elements(weaker), partial.Elements(stronger)) {
		name, known := partial.Text(item.Key)
		if a, b := partial.Attr(weaker, name), partial.Attr(stronger, name); known && !a.IsNull() && !b.IsNull() {
			both[name] = mergeDeeply(a, b)
		}
	}
	return partial.Merge(weaker, stronger, cty.ObjectVal(both))
}

func mergeDeeply(weaker, stronger cty.Value) cty.Value {
	isMap := func(v cty.Value) bool { return v.Type().IsObjectType() || v.Type().IsMapType() }
	isList := func(v cty.Value) bool { return v.Type().IsTupleType() || v.Type().IsListType() }
	switch {
	case weaker.Type().IsPrimitiveType(), stronger.Type().IsPrimitiveType():
		return stronger
	case isMap(weaker) && isMap(stronger):
		return mergeAttributes(weaker, stronger)
	case isList(weaker) && isList(stronger):
		return cty.TupleVal(append(weaker.AsValueSlice(), stronger.AsValueSlice()...))
	case partial.MayBePending(weaker) && weaker.RawEquals(stronger):
		return stronger
	case partial.HasPending(weaker), partial.HasPending(stronger):
		return partial.Entangled
	}
	return unknown
}
