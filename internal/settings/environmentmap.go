package settings

import (
	"fmt"
	"path"
	"strings"

	"github.com/assize-iac/assize/internal/support/strict"
)

// An Environment is one entry of the environments setting as a map, which only names environments.
type Environment struct {
	Prefix   string // a path prefix made of whole segments; "" matches every path
	Instance string // "" matches every instance
	Name     Text   // may be a template
}

// readEnvironments reads the environments setting, which is a list or a map.
func (r *reader) readEnvironments(root *Root) {
	if r.shape != nil {
		names := map[string]any{"type": "object", "additionalProperties": map[string]any{"type": "string", "minLength": 1}}
		r.shape.Set("environments", map[string]any{"oneOf": []any{r.stagesSchema(), names}})
	}
	if v, ok := r.Got["environments"]; ok && v.Kind == strict.List {
		root.Stages = r.readStages()
	} else {
		root.Environments = r.readEnvironmentMap()
	}
}

// readEnvironmentMap reads the map. Its keys are prefix, prefix:instance and
// :instance (docs/reference/configuration.md#deployment-environments).
func (r *reader) readEnvironmentMap() []Environment {
	var out []Environment
	seen := map[string]string{}
	for _, m := range r.readMembers("environments") {
		written := m.Key.Text
		e, wrong := parseEnvironment(written)
		if wrong != "" {
			r.Fault(m.Key, "environments: %s", wrong)
			continue
		}
		id := e.Prefix + ":" + e.Instance
		// Report only keys that are spelled differently, because identical keys are already reported as duplicates.
		if before, dup := seen[id]; dup && before != written {
			r.Fault(m.Key, "environments: %q and %q select the same stacks", strict.Cut(before), strict.Cut(written))
		}
		seen[id] = written
		if m.Value.Kind == strict.Object {
			r.Fault(m.Value, "environments: to give %q settings, write a list in the order of promotion, with entries such as - {name: dev, stacks: [envs/dev]}", strict.Cut(written))
			continue
		}
		called := fmt.Sprintf("environments: the name for %q", strict.Cut(written))
		e.Name = *r.readValue(called, m.Value)
		if m.Value.Kind == strict.Text && strings.TrimSpace(m.Value.Text) == "" {
			r.Fault(m.Value, "%s is empty", called)
		}
		out = append(out, e)
	}
	return out
}

func parseEnvironment(key string) (e Environment, wrong string) {
	prefix, instance, named := cutLast(key, ":")
	if strings.Contains(prefix, ":") {
		return e, fmt.Sprintf("%q has two colons; a key is prefix, prefix:instance or :instance", strict.Cut(key))
	}
	if named {
		if wrong := WrongInstance(instance); wrong != "" {
			return e, fmt.Sprintf("%q: %s", strict.Cut(key), strict.Cut(wrong))
		}
	}
	if escapesRoot(prefix) {
		return e, fmt.Sprintf("%q is outside the repository", strict.Cut(key))
	}
	prefix = path.Clean(prefix)
	if prefix == "." {
		prefix = ""
	}
	if prefix == "" && !named {
		return e, fmt.Sprintf("%q has neither a prefix nor an instance", key)
	}
	return Environment{Prefix: prefix, Instance: instance}, ""
}

func cutLast(s, sep string) (before, after string, found bool) {
	if i := strings.LastIndex(s, sep); i >= 0 {
		return s[:i], s[i+len(sep):], true
	}
	return s, "", false
}

// matchesStack reports whether the entry is about a stack.
func (e Environment) matchesStack(dir, instance string) bool {
	if e.Instance != "" && e.Instance != instance {
		return false
	}
	return e.Prefix == "" || dir == e.Prefix || strings.HasPrefix(dir, e.Prefix+"/")
}

// isMoreSpecific reports whether the entry is more specific than another.
func (e Environment) isMoreSpecific(other Environment) bool {
	if (e.Instance == "") != (other.Instance == "") {
		return e.Instance != ""
	}
	return len(e.Prefix) > len(other.Prefix)
}

// environmentFor returns the most specific entry for a stack, not rendered, or
// an empty text (docs/reference/configuration.md#deployment-environments).
func (r *Root) environmentFor(dir, instance string) Text {
	var best *Environment
	for i := range r.Environments {
		if e := &r.Environments[i]; e.matchesStack(dir, instance) && (best == nil || e.isMoreSpecific(*best)) {
			best = e
		}
	}
	if best == nil {
		return Text{}
	}
	return best.Name
}
