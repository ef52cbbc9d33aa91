package statemove

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/plan"
)

// A Turnover has the objects that a stack's plan creates and destroys, not counting replacements. It holds their values,
// including secrets, so it must never be stored.
type Turnover struct {
	Stack       string
	Environment string // the stack's environment, as the settings resolve it
	Encrypted   bool   // the stack's state is encrypted, so no moved entry can name the stack

	created, destroyed []*profile
}

// A profile describes an object that a plan creates or destroys.
type profile struct {
	Address
	shown        string // the address with secrets masked
	provider     string
	instances    int  // how many instances of the object's resource the plan creates, or destroys
	leavesOthers bool // the plan may keep other instances of the object's resource
	hasID        bool

	values      map[string]string // the non-empty values by dotted path; nil if only the address is known
	unknown     map[string]bool   // the paths of unknown values
	identifying []trait           // the values whose role is not editable, with the names first
	description map[string]string // the values that can stand in for a name, by attribute
}

// A trait is one attribute value of an object, with its dotted path and its role in identifying the object.
type trait struct {
	at, value string
	role      role
}

// TurnoverOf returns the objects that a stack's plan creates and destroys.
func TurnoverOf(key string, p *plan.Plan) Turnover {
	changes := currentChanges(p)
	kept := map[Address]bool{}
	for _, c := range changes {
		if c.Action != plan.Delete {
			kept[addressOf(c).resource()] = true
		}
	}

	t := Turnover{Stack: key}
	tables := map[string]*roleTable{}
	for _, address := range slices.Sorted(maps.Keys(changes)) {
		c := changes[address]
		if c.Action != plan.Create && c.Action != plan.Delete {
			continue
		}
		if tables[c.Type] == nil {
			tables[c.Type] = newRoleTable(c.Type)
		}
		o := newProfile(c, tables[c.Type])
		o.shown = p.RedactAddress(address)
		o.leavesOthers = kept[o.resource()]
		if c.Action == plan.Create {
			t.created = append(t.created, o)
		} else {
			t.destroyed = append(t.destroyed, o)
		}
	}
	t.countInstances()
	return t
}

// TurnoverOfAddresses is [TurnoverOf] for a plan of which only the masked addresses are still known. Without attribute values,
// no difference between two objects can rule out a move.
func TurnoverOfAddresses(key string, created, destroyed []string) Turnover {
	describe := func(addresses []string) (objects []*profile) {
		for _, text := range addresses {
			if a, valid := ParseAddress(text); valid {
				objects = append(objects, &profile{Address: a, shown: text, leavesOthers: true})
			}
		}
		return objects
	}
	t := Turnover{Stack: key, created: describe(created), destroyed: describe(destroyed)}
	t.countInstances()
	return t
}

func (t Turnover) countInstances() {
	for _, objects := range [][]*profile{t.created, t.destroyed} {
		counts := map[Address]int{}
		for _, o := range objects {
			counts[o.resource()]++
		}
		for _, o := range objects {
			o.instances = counts[o.resource()]
		}
	}
}

func newProfile(c *plan.Change, roles *roleTable) *profile {
	attributes, _ := c.After.(map[string]any)
	if c.Action == plan.Delete {
		attributes, _ = c.Before.(map[string]any)
	}
	o := &profile{
		Address: addressOf(c), provider: c.Provider, hasID: hasID(attributes),
		values: map[string]string{}, unknown: map[string]bool{}, description: map[string]string{},
	}
	visitLeaves("", c.AfterUnknown, func(at string, mark any) {
		if mark == true {
			o.unknown[at] = true
		}
	})
	visitLeaves("", attributes, func(at string, value any) {
		if value != nil && value != "" {
			o.values[at] = abridge(fmt.Sprint(value))
		}
	})

	var others []trait
	for _, at := range slices.Sorted(maps.Keys(o.values)) {
		t := trait{at, o.values[at], roles.findRole(at)}
		if t.role == naming {
			o.identifying = append(o.identifying, t)
		} else if t.role != editable {
			others = append(others, t)
		}
		if t.role == trigger {
			o.description["triggers"] += fmt.Sprintf("%q=%q ", at, t.value)
		} else if slices.Contains(describingAttributes, at) && !strings.EqualFold(t.value, defaultDescription) {
			o.description[at] = t.value
		}
	}
	o.identifying = append(o.identifying, others...)
	return o
}

// defaultDescription is the description that the AWS provider gives to many resource types, so it identifies no object.
const defaultDescription = "Managed by Terraform"

func visitLeaves(at string, value any, visit func(at string, leaf any)) {
	below := func(step string) string { return strings.TrimPrefix(at+"."+step, ".") }
	switch value := value.(type) {
	case map[string]any:
		for key, member := range value {
			visitLeaves(below(key), member, visit)
		}
	case []any:
		for i, element := range value {
			visitLeaves(below(strconv.Itoa(i)), element, visit)
		}
	default:
		visit(at, value)
	}
}

// valueMax is the length in bytes above which a value, usually a document, is replaced by its digest to save memory.
const valueMax = 512

func abridge(value string) string {
	if len(value) <= valueMax {
		return value
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(value)))
}

// showResource returns the masked address without its instance key.
func (o *profile) showResource() string {
	if a, valid := ParseAddress(o.shown); valid {
		return a.resource().String()
	}
	return o.shown
}

// isUnknown reports whether the value at a dotted path, or a value that contains it, is known only after the apply.
func (o *profile) isUnknown(at string) bool {
	for end := len(at); end > 0; end = strings.LastIndex(at[:end], ".") {
		if o.unknown[at[:end]] {
			return true
		}
	}
	return false
}

// listHandles returns the values by which other objects can refer to this object, such as its ID and ARN. It leaves out a
// value that belongs to another object, because a part such as a bucket policy often has its owner's ID.
func (o *profile) listHandles() (handles []string) {
	for _, attribute := range []string{"arn", "id", "name", "self_link", "url"} {
		value := o.values[attribute]
		isBorrowed := func(t trait) bool { return t.role != naming && t.role != exact && t.value == value }
		if value != "" && !slices.ContainsFunc(o.identifying, isBorrowed) {
			handles = append(handles, value)
		}
	}
	return handles
}
