package inventory

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
)

// This file identifies the objects whose ID is a plain name, which many accounts or clusters can have.

// accountAttributes are the attributes that make a resource identity unique across accounts. A Kubernetes identity has
// none of them, so it does not identify its cluster.
var accountAttributes = []string{"account_id", "project", "subscription_id"}

// findUID returns the UID of a Kubernetes object, or "".
func findUID(kind string, attributes map[string]any) string {
	if kind == "kubectl_manifest" {
		return textAt(attributes, "uid")
	}
	if !strings.HasPrefix(kind, "kubernetes_") {
		return ""
	}
	return cmp.Or(textAt(attributes, "metadata", "uid"), textAt(attributes, "object", "metadata", "uid"))
}

// textAt follows a path of attributes, also through blocks that are lists of one.
func textAt(value any, names ...string) string {
	for _, name := range names {
		if list, _ := value.([]any); len(list) == 1 {
			value = list[0]
		}
		object, _ := value.(map[string]any)
		value = object[name]
	}
	text, _ := value.(string)
	return text
}

// findUniqueKey returns the key that an object's UID or resource identity gives it, or "".
func findUniqueKey(kind string, attributes map[string]any, identity any) string {
	if uid := findUID(kind, attributes); uid != "" {
		return digestOf("kubernetes\n" + uid)
	}
	if !slices.ContainsFunc(accountAttributes, func(name string) bool { return textAt(identity, name) != "" }) {
		return ""
	}
	text, _ := json.Marshal(identity) // decoded JSON always encodes
	return digestOf(typeAliases.Replace(kind) + "\n" + string(text))
}

func digestOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

// A Name describes an object that a plan imports or destroys, and whose ID is only a name, which other accounts can
// also have.
type Name struct {
	Key      string            `json:"key"`               // a digest of its type and ID
	Address  string            `json:"address,omitempty"` // masked; only if it is destroyed
	Imported bool              `json:"imported,omitempty"`
	Marks    map[string]string `json:"marks,omitempty"` // digests of values that distinguish objects with the same name
}

// MayDestroy reports whether n is destroyed, other is imported, and nothing shows that they are two objects.
func (n Name) MayDestroy(other Name) bool {
	if n.Address == "" || !other.Imported || n.Key != other.Key {
		return false
	}
	for name, mark := range n.Marks {
		if theirs, known := other.Marks[name]; known && theirs != mark {
			return false
		}
	}
	return true
}

func listNames(p *plan.Plan) (names []Name) {
	for i := range p.Changes {
		c := &p.Changes[i]
		if c.Mode != "managed" || !destroysObject(c) && c.Importing == nil || localType().MatchString(c.Type) {
			continue
		}
		id := textAt(c.Before, "id")
		if id == "" && c.Identity != nil {
			id = fmt.Sprint(c.Identity) // fmt sorts map keys, so the text is stable
		}
		if id == "" || (Resource{Type: c.Type, ID: id}).Object() != "" {
			continue
		}

		n := Name{Key: digestOf(typeAliases.Replace(c.Type) + "\n" + id), Imported: c.Importing != nil, Marks: listMarks(c)}
		if destroysObject(c) {
			n.Address = p.RedactAddress(c.Address)
		}
		names = append(names, n)
	}
	return names
}

func listMarks(c *plan.Change) map[string]string {
	before, _ := c.Before.(map[string]any)
	marks := map[string]string{}
	for _, name := range append([]string{"arn", "location", "namespace", "region", "zone"}, accountAttributes...) {
		if text := cmp.Or(textAt(c.Identity, name), textAt(before, name)); text != "" {
			marks[name] = digestOf(strings.ToLower(text)) // an import may change the value's case
		}
	}
	if uid := findUID(c.Type, before); uid != "" {
		marks["uid"] = digestOf(uid)
	}
	return marks
}
