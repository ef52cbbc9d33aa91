// Package statediff compares two state files for display, masking sensitive values. It does no I/O.
package statediff

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan/secret"
)

const masked = "(sensitive)"

// A Change is a resource instance or output that differs.
type Change struct {
	Address    string
	Action     string // create, update or delete
	Attributes []Attribute
}

// An Attribute is a changed value as JSON text, or "" where it is absent.
type Attribute struct{ Path, Before, After string }

// Compare returns the differences by address. Besides the given secrets, it masks every
// value that either state marks, wherever that value appears.
func Compare(before, after []byte, secrets secret.Collector) ([]Change, error) {
	found := secret.Collector{}.With(secrets)
	old, oldErr := decodeObjects(before, found)
	current, err := decodeObjects(after, found)
	if err = cmp.Or(oldErr, err); err != nil {
		return nil, err
	}
	set := found.Index()
	var changes []Change
	for _, address := range unionKeys(old, current) {
		c := Change{Address: set.Address(address), Action: "update", Attributes: compareAttributes(old[address], current[address], &set)}
		switch {
		case old[address] == nil:
			c.Action = "create"
		case current[address] == nil:
			c.Action = "delete"
		case len(c.Attributes) == 0:
			continue
		}
		changes = append(changes, c)
	}
	return changes, nil
}

func compareAttributes(before, after object, set *secret.Set) (changed []Attribute) {
	for _, path := range unionKeys(before, after) {
		if a, b := before[path], after[path]; encodeValue(a) != encodeValue(b) {
			hide := isSecret(a, set) || isSecret(b, set)
			show := func(v any) string {
				if hide && v != nil {
					return masked
				}
				return encodeValue(v)
			}
			changed = append(changed, Attribute{set.Redact(path), show(a), show(b)})
		}
	}
	return changed
}

func isSecret(v any, set *secret.Set) bool {
	_, marked := v.(sensitive)
	return marked || len(set.Find(v)) > 0
}

func encodeValue(v any) string {
	if s, ok := v.(sensitive); ok {
		v = s.Value
	}
	if v == nil {
		return ""
	}
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(v) // it was decoded from JSON
	return strings.TrimSpace(b.String())
}

func unionKeys[T any](a, b map[string]T) []string {
	keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
	slices.Sort(keys)
	return slices.Compact(keys)
}
