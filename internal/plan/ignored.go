package plan

import (
	"maps"
	"reflect"
	"slices"
	"strconv"
)

// IgnoreAll stands for ignore_changes = all in a [Supplement].
const IgnoreAll = "*"

// listCopies returns the attributes in which providers repeat a resource's tags, merged with their default tags.
func listCopies(attribute string) []string {
	switch attribute {
	case "tags":
		return []string{"tags_all"}
	case "labels":
		return []string{"effective_labels", "terraform_labels"}
	}
	return nil
}

// listIgnoredPaths returns the paths of a drifted resource that its ignore_changes covers. A deleted object has none.
func (p *Plan) listIgnoredPaths(c *Change) (paths []Path) {
	if len(p.Supplement.Ignored) == 0 || c.Before == nil || c.After == nil {
		return nil
	}
	for _, entry := range p.Supplement.Ignored[c.BlockAddress()] {
		if entry == IgnoreAll {
			for _, name := range unionKeys(c.Before, c.After) {
				paths = append(paths, Path{{Key: name}})
			}
			return paths
		}
		path, err := ParsePath(entry)
		if err != nil {
			continue // its changes stay drift
		}
		paths = append(paths, path)
		paths = append(paths, listCopiedPaths(c, path)...)
	}
	return paths
}

// listCopiedPaths returns the paths at which a provider repeats the ignored tags at path. If all tags are ignored, it
// returns only those that have changed, because a default tag that was removed outside is in the copy alone.
func listCopiedPaths(c *Change, path Path) (copied []Path) {
	name := path[0].Key
	for _, attribute := range listCopies(name) {
		if len(path) > 1 {
			copied = append(copied, append(Path{{Key: attribute}}, path[1:]...))
			continue
		}
		for _, key := range unionKeys(objectField(c.Before, name), objectField(c.After, name)) {
			if differsAt(c, Path{path[0], {Key: key}}) {
				copied = append(copied, Path{{Key: attribute}, {Key: key}})
			}
		}
	}
	return copied
}

// withoutIgnored returns a drifted resource without the values that its ignore_changes covers.
func (p *Plan) withoutIgnored(c *Change) *Change {
	out := *c
	for _, path := range p.listIgnoredPaths(c) {
		out.Before = withoutValue(out.Before, path)
		out.After = withoutValue(out.After, path)
	}
	return &out
}

// listIgnoredChanges returns the changed paths of a drifted resource that [Plan.withoutIgnored] removes.
func (p *Plan) listIgnoredChanges(c *Change) (paths []Path) {
	ignored := p.listIgnoredPaths(c)
	if len(ignored) == 0 {
		return nil
	}
	add := func(path Path) {
		if !slices.ContainsFunc(paths, func(listed Path) bool { return slices.Equal(listed, path) }) {
			paths = append(paths, path)
		}
	}
	for _, changed := range changedPaths(c) {
		for _, path := range ignored {
			switch {
			case hasPrefix(changed, path):
				add(changed)
			case hasPrefix(path, changed) && differsAt(c, path):
				add(path)
			}
		}
	}
	return paths
}

func hasPrefix(path, prefix Path) bool {
	return len(prefix) <= len(path) && slices.Equal(path[:len(prefix)], prefix)
}

// differsAt reports whether c changes the value at a path. A missing value counts as null.
func differsAt(c *Change, path Path) bool {
	before := c.Before
	after := c.After
	for _, step := range path {
		before, _ = stepInto(before, step)
		after, _ = stepInto(after, step)
	}
	return !reflect.DeepEqual(before, after)
}

// withoutValue copies v without the value at a path. An element of a list becomes null, so that the others keep their
// indices, and a list that has changed its length still differs.
func withoutValue(v any, path Path) any {
	if len(path) == 0 {
		return nil
	}
	step := path[0]
	inner, found := stepInto(v, step)
	if !found {
		return v
	}

	if list, isList := v.([]any); isList {
		index := step.Index
		if step.Kind == Key {
			index, _ = strconv.Atoi(step.Key) // stepInto has accepted it
		}
		list = slices.Clone(list)
		list[index] = withoutValue(inner, path[1:])
		return list
	}
	object := maps.Clone(v.(map[string]any))
	if len(path) == 1 {
		delete(object, step.Key)
	} else {
		object[step.Key] = withoutValue(inner, path[1:])
	}
	return object
}
