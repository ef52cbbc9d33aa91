package cause

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
)

// A Reach says which arguments of a stack's resources the edits of a pull request can change. [Trace] finds it. Its JSON is stored.
type Reach struct {
	// Opaque means that there are further edits, such as that of a provider's version, which can change anything.
	Opaque bool `json:"opaque,omitempty"`
	// Refactors means that a moved, import or removed block is edited.
	Refactors bool `json:"refactors,omitempty"`
	// DefaultLabels means that a provider's default tags are edited.
	DefaultLabels bool `json:"default_labels,omitempty"`
	// Blocks has the links of the arguments of resources and module calls, by address without instance keys.
	Blocks map[string]map[string]Link `json:"blocks,omitempty"`
	// Keys has the keys that lead to each edited member of a literal, for the arguments that have the link [Keyed].
	// Each is stored as its [digestKey], because a string in a list may be a secret.
	Keys [][]string `json:"keys,omitempty"`
	// OnlyKeyed means that no argument has the link [Edited], so that Keys also limit the link [Follows].
	OnlyKeyed bool `json:"only_keyed,omitempty"`
}

// A Link is the set of ways in which an argument depends on a pull request.
type Link uint8

// The links. Their values are stored.
const (
	Edited     Link = 1 << iota // an edit feeds the argument
	Keyed                       // an edit of single members of a literal feeds it, such as one tag or one entry of for_each
	Follows                     // it can become unknown because of an edit of another resource
	ReadsState                  // it uses the outputs of another stack
)

// The arguments in [Reach.Blocks] that stand for more than themselves.
const (
	wholeBlock = "*"     // the block is added or removed, or the module has another source or version
	instances  = "count" // count or for_each
)

// linkOf returns the link of an attribute of a change. The attribute "" stands for the object's existence.
func (r *Reach) linkOf(c *plan.Change, attribute string) (link Link) {
	address := c.BlockAddress()
	for _, block := range append(listCalls(address), address) {
		link |= r.Blocks[block][wholeBlock]
		if attribute == "" {
			link |= r.Blocks[block][instances]
		}
	}
	for argument, own := range r.Blocks[address] {
		if feeds(argument, attribute) {
			link |= own
		}
	}
	if r.DefaultLabels && plan.IsLabelAttribute(attribute) {
		link |= Edited
	}
	return link
}

// feeds reports whether an argument sets an attribute. Providers copy tags into further attributes.
func feeds(argument, attribute string) bool {
	return argument == attribute || plan.IsLabelAttribute(argument) && plan.IsLabelAttribute(attribute)
}

// linkOfAny returns the links of all arguments of a change together.
func (r *Reach) linkOfAny(c *plan.Change) Link {
	link := r.linkOf(c, wholeBlock)
	for argument, own := range r.Blocks[c.BlockAddress()] {
		if argument != instances {
			link |= own
		}
	}
	return link
}

// listCalls returns the addresses of the module calls that lead to a block, the outermost first.
func listCalls(address string) (calls []string) {
	words := strings.Split(address, ".")
	for i := 0; i+2 < len(words) && words[i] == "module"; i += 2 {
		calls = append(calls, strings.Join(words[:i+2], "."))
	}
	return calls
}

// digestKey returns a digest that is just long enough to tell the keys of one plan apart.
func digestKey(key string) string { return fmt.Sprintf("%.3x", sha256.Sum256([]byte(key))) }

// A keyIndex has the keys by which the edits of a plan differ from their siblings.
type keyIndex struct{ instances, members map[string]bool }

func (k keyIndex) add(c *plan.Change, at plan.Path) {
	for _, key := range c.InstanceKeys() {
		k.instances[digestKey(key)] = true
	}
	for _, key := range listMembers(at) {
		k.members[digestKey(key)] = true
	}
}

// listMembers returns the keys of a path inside its attribute.
func listMembers(at plan.Path) (keys []string) {
	for i, step := range at {
		if i > 0 && step.Kind == plan.Key {
			keys = append(keys, step.Key)
		}
	}
	return keys
}

// namesOther reports whether the plan shows that an edited member of a literal belongs to another instance, or to
// another member of the attribute, than the edit at a path does.
func (k keyIndex) namesOther(keys []string, c *plan.Change, at plan.Path) bool {
	for _, key := range keys {
		isKey := func(text string) bool { return digestKey(text) == key }
		if own := c.InstanceKeys(); k.instances[key] && len(own) > 0 {
			return !slices.ContainsFunc(own, isKey)
		}
		if own := listMembers(at); k.members[key] && len(own) > 0 {
			return !slices.ContainsFunc(own, isKey)
		}
	}
	return false
}
