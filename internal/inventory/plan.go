package inventory

import (
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tofu/diagnostic/ansi"
)

// The results of a [Change].
const (
	Done    = "done"
	Failed  = "failed"
	Unknown = "unknown"
)

// A Change is the effect of an apply or a state write on one resource.
type Change struct {
	Resource                // the object after the change, or before it if it was destroyed or forgotten
	Replaced       Resource // the earlier object of a replacement
	MovedFrom      string
	Action, Result string
	Imported       bool // the object was imported in addition to Action, such as an update
	Forgotten      bool // a replacement left the earlier object in place
}

// AddressText returns the searchable form of the addresses, which a reader of runs may see.
func (c Change) AddressText() string { return SearchText(c.Address, c.MovedFrom) }

// Text returns the searchable form of all of c.
func (c Change) Text() string { return c.Resource.Text() + c.Replaced.Text() + SearchText(c.MovedFrom) }

// An Apply describes the execution of a plan.
type Apply struct {
	Succeeded bool
	Result    *api.ApplyResult  // nil if the runner sent none
	IDs       map[string]string // of the created objects, by address
}

var (
	created = lazy.Regexp(`(?m)^(\S.*?): Creation complete after \S+ \[id=(.+)\]\r?$`)
)

// CreatedIDs returns the IDs in an apply's log by address. The plan cannot have them, and the
// server never sees a state in the stack's own backend.
func CreatedIDs(log string) map[string]string {
	ids := map[string]string{}
	for _, m := range created().FindAllStringSubmatch(ansi.Strip(log), -1) {
		if !strings.Contains(m[2], "(sensitive") {
			ids[m[1]] = m[2]
		}
	}
	return ids
}

// resultOf returns the result of a change, or "" if it never started.
func (a Apply) resultOf(c *plan.Change) string {
	switch {
	case a.Succeeded:
		return Done
	case a.Result == nil:
		return Unknown
	}
	// In the apply's result, an address can be followed by a remark, for example that its replacement is tainted.
	entry := c.Address
	if c.Deposed != "" {
		entry += " (deposed object " + c.Deposed + ")"
	}
	matches := func(listed string) bool {
		note, found := strings.CutPrefix(listed, entry)
		return found && (note == "" || strings.HasPrefix(note, " (") && !strings.HasPrefix(note, " (deposed object "))
	}
	switch {
	case slices.ContainsFunc(a.Result.Failed.Addresses, matches):
		return Failed
	case c.Deposed == "" && a.IDs[c.Address] != "" || slices.Contains(a.Result.Done.Addresses, entry):
		return Done
	case slices.Contains(a.Result.NotStarted.Addresses, entry):
		return ""
	}
	return Unknown // the result's address lists may be truncated, and mask secret keys
}

// actionOf names a change, or returns "" if it leaves the resource as it is.
func actionOf(c *plan.Change) string {
	switch {
	case c.Mode != "managed":
		return ""
	case c.Action == plan.Delete:
		return "destroy"
	case c.Action == plan.Forget:
		return "forget"
	case c.Has("create") && len(c.Actions) > 1:
		return "replace"
	case c.Action == plan.Create || c.Action == plan.Update:
		return string(c.Action)
	case c.Importing != nil:
		return "import"
	case c.PreviousAddress != "" && c.PreviousAddress != c.Address:
		return "move"
	}
	return ""
}

func objectBefore(c *plan.Change) object {
	return newObject(deposedAddress(c.Address, c.Deposed), c.Type, c.Before, c.BeforeSensitive)
}

func (a Apply) objectAfter(c *plan.Change) object {
	o := newObject(c.Address, c.Type, c.After, c.AfterSensitive)
	marks, _ := c.AfterSensitive.(map[string]any)
	if id := a.IDs[c.Address]; id != "" && o.attributes != nil && marks["id"] != true && c.AfterSensitive != true {
		o.attributes = maps.Clone(o.attributes)
		o.attributes["id"] = id
	}
	return o
}

// Changes returns what the apply of p did. f must include the secrets of p.
func (a Apply) Changes(p *plan.Plan, f Filter) []Change {
	var changes []Change
	for i := range p.Changes {
		c := &p.Changes[i]
		change := Change{Action: actionOf(c)}
		if change.Action == "" {
			continue
		}
		if change.Result = a.resultOf(c); change.Result == "" {
			continue
		}
		change.Imported = c.Importing != nil && change.Action != "import"
		change.Forgotten = c.Action == plan.CreateForget || c.Action == plan.ForgetCreate
		if c.PreviousAddress != c.Address {
			change.MovedFrom = f.MaskAddress(c.PreviousAddress)
		}
		if c.Action == plan.Delete || c.Action == plan.Forget {
			change.Resource = f.describeResource(objectBefore(c))
		} else {
			change.Resource = f.describeResource(a.objectAfter(c))
		}
		if change.Action == "replace" {
			change.Replaced = f.describeResource(objectBefore(c))
		}
		changes = append(changes, change)
	}
	return changes
}

// StateOfPlan returns the state that p starts from or, if a is not nil, the state that the apply left.
func StateOfPlan(p *plan.Plan, a *Apply) (State, error) {
	var doc struct {
		Prior shownState `json:"prior_state"`
	}
	if err := decodeJSON(p.Raw, &doc); err != nil {
		return State{}, err
	}
	s := newState()
	s.addModule(doc.Prior.Values.Root)
	// The plan's prior state already shows its imports and moves, although only an apply stores them in the real state.
	unmoved := map[string]object{}
	for i := range p.Changes {
		c := &p.Changes[i]
		if actionOf(c) == "" {
			continue
		}
		address := deposedAddress(c.Address, c.Deposed)
		o, exists := s.objects[address]
		switch done := a != nil && a.resultOf(c) == Done; {
		case done && (c.Action == plan.Delete || c.Action == plan.Forget), !done && c.Importing != nil:
			delete(s.objects, address)
		case done:
			s.addObject(a.objectAfter(c), true)
		case a == nil && exists && c.PreviousAddress != "":
			delete(s.objects, address)
			o.address = deposedAddress(c.PreviousAddress, c.Deposed)
			unmoved[o.address] = o
		}
	}
	maps.Copy(s.objects, unmoved)
	return s, nil
}
