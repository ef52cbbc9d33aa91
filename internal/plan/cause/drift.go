package cause

import (
	"slices"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
)

// A drift is the outside change of one resource.
type drift struct {
	*plan.Change
	paths []plan.Path // of the changed values; none for a deleted object
}

// indexDrift returns the outside changes that [plan.Plan.OutsideChanges] counts as drift, by address.
func indexDrift(p *plan.Plan) map[string]drift {
	attributes := map[string][]string{}
	for _, d := range p.OutsideChanges() {
		attributes[d.Address] = append(attributes[d.Address], d.Attributes...)
	}
	byAddress := map[string]drift{}
	for i := range p.Drifted {
		c := &p.Drifted[i]
		named, isDrift := attributes[p.RedactAddress(c.Address)]
		if !isDrift {
			continue
		}
		d := drift{Change: c}
		if c.Action != plan.Delete {
			d.paths = listDriftedPaths(p, c, named)
		}
		byAddress[c.Address] = d
	}
	return byAddress
}

// listDriftedPaths returns the smallest values that have changed in the named attributes.
func listDriftedPaths(p *plan.Plan, c *plan.Change, attributes []string) (paths []plan.Path) {
	for _, e := range compare.ListEdits(p, c) {
		isNamed := slices.ContainsFunc(attributes, func(text string) bool {
			at, err := plan.ParsePath(text) // a masked path may be invalid
			return err != nil || overlaps(at[:1], e.Path)
		})
		if isNamed {
			paths = append(paths, e.Path)
		}
	}
	return paths
}

// overwritesDrift reports whether an edit changes a value that was changed outside, or creates an object that was deleted there.
func (f *finder) overwritesDrift(c *plan.Change, at plan.Path) bool {
	d, drifted := f.drift[c.Address]
	switch {
	case !drifted || c.Deposed != "":
		return false
	case d.Action == plan.Delete:
		return c.Has("create")
	}
	return len(at) > 0 && slices.ContainsFunc(d.paths, func(changed plan.Path) bool { return overlaps(changed, at) })
}

// restoresDrifted reports whether a change gives an attribute the value that it had before the outside change.
func (f *finder) restoresDrifted(c *plan.Change, attribute string) bool {
	stored := plan.Change{After: f.drift[c.Address].Before}
	return compare.HasSameResult(f.plan, c, &stored, plan.Path{{Key: attribute}})
}
