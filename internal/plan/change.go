package plan

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan/planjson"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

func decodeAll(all []planjson.Change) ([]Change, error) {
	out := make([]Change, 0, len(all))
	for i := range all {
		c, err := decodeChange(&all[i])
		if err != nil {
			return nil, err
		}
		out = append(out, c)
	}
	return out, nil
}

// decodeChange reads one element of resource_changes, or of a list with the same format.
func decodeChange(e *planjson.Change) (Change, error) {
	if e.Address == "" {
		return Change{}, problem.New(api.Invalid, "the plan is malformed: a change without an address").WithHint(planjson.Hint)
	}
	d := &e.Change
	c := Change{
		Address: e.Address, PreviousAddress: e.PreviousAddress, Deposed: e.Deposed, Module: e.ModuleAddress,
		Mode: e.Mode, Type: e.Type, Name: e.Name, Index: e.Index, Provider: e.ProviderName,
		Actions: d.Actions, Reason: e.ActionReason, Importing: d.Importing, Identity: d.BeforeIdentity,
		Before: d.Before, After: d.After, AfterUnknown: d.AfterUnknown,
		BeforeSensitive: d.BeforeSensitive, AfterSensitive: d.AfterSensitive,
	}
	for _, steps := range d.ReplacePaths {
		c.ReplacePaths = append(c.ReplacePaths, pathOf(steps).String())
	}
	c.fillIn()
	if !slices.Contains([]string{"managed", "data", "ephemeral"}, c.Mode) {
		// Reject an unknown mode, because a rule that selects by mode would silently skip this change.
		return Change{}, problem.New(api.Invalid, "%s has invalid mode %q: must be managed, data or ephemeral", nameOf(c.Address, c.Deposed), c.Mode).
			WithHint(planjson.Hint)
	}
	var err error
	if c.Action, err = parseAction(d.Actions, c.Mode, nameOf(c.Address, c.Deposed)); err != nil {
		return Change{}, err
	}
	return c, c.wellShaped()
}

// deriveAddress builds the address that Terraform 1.0.0 omits from drift entries.
func deriveAddress(e *planjson.Change) {
	if e.Address != "" || e.Type == "" || e.Name == "" {
		return
	}
	e.Address = e.Type + "." + e.Name
	if e.Mode == "data" {
		e.Address = "data." + e.Address
	}
	if e.ModuleAddress != "" {
		e.Address = e.ModuleAddress + "." + e.Address
	}
	if e.Index != nil {
		e.Address += "[" + Quote(e.Index) + "]"
	}
}

// wellShaped rejects attributes that are not an object. Every path would be missing in them, and
// rules ignore missing values.
func (c *Change) wellShaped() error {
	for i, v := range []any{c.Before, c.After} {
		if _, isObject := v.(map[string]any); v != nil && !isObject {
			return problem.New(api.Invalid, "%s has an invalid %s value: must be an object or null",
				nameOf(c.Address, c.Deposed), []string{"before", "after"}[i]).WithHint("the file may have been edited; %s", planjson.Hint)
		}
	}
	return nil
}

func decodeOutput(name string, d *planjson.Delta) (Output, error) {
	act, err := parseAction(d.Actions, "", "output "+name)
	return Output{
		Name: name, Action: act, Before: d.Before, After: d.After, AfterUnknown: d.AfterUnknown,
		BeforeSensitive: d.BeforeSensitive, AfterSensitive: d.AfterSensitive,
	}, err
}

// parseAction maps the action tuples of both tools. There is no default, because no rule could evaluate
// an unknown tuple (docs/reference/plans.md#accepted-files).
func parseAction(tuple []string, mode, of string) (Action, error) {
	words := strings.Join(tuple, ",")
	switch words {
	case "no-op", "create", "read", "update", "delete", "forget":
		if len(tuple) == 1 {
			return Action(words), nil
		}
	case "create,forget", "forget,create":
		if len(tuple) == 2 {
			return Action(words), nil
		}
	case "delete,create", "create,delete":
		if len(tuple) == 2 {
			return Replace, nil
		}
	case "open", "Open": // OpenTofu 1.11 lists the ephemeral resources that it opens
		if mode == "ephemeral" {
			return Read, nil
		}
	}
	return "", problem.New(api.Invalid, "the plan has unknown action %q for %s", tuple, of).
		WithHint("Assize supports the actions of OpenTofu up to 1.12 and of Terraform up to 1.15")
}

// addressForm splits an address into module, mode, type and name. An instance key may hold dots,
// brackets and escaped quotes, which is why splitting at dots would identify the wrong resource.
var addressForm = lazy.Regexp(`^((?:module\.[^.\[]+(?:\[(?:"(?:[^"\\]|\\.)*"|\d+)\])?\.)*)(?:(data|ephemeral)\.)?([^.\[]+)\.([^.\[]+)`)

// fillIn derives from the address the fields that old or redacted plans omit: a rule that selects by
// mode or type must not skip a change that lacks them.
func (c *Change) fillIn() {
	if c.Mode != "" && c.Type != "" && c.Name != "" {
		return
	}
	found := addressForm().FindStringSubmatch(c.Address)
	if found == nil {
		found = make([]string, 5)
	}
	for i, field := range []*string{&c.Module, &c.Mode, &c.Type, &c.Name} {
		if *field == "" {
			*field = strings.TrimSuffix(found[i+1], ".")
		}
	}
	if c.Mode == "" {
		c.Mode = "managed"
	}
}

// pathOf converts a plan JSON path, a list of names and indices, to a [Path].
func pathOf(steps []any) Path {
	var path Path
	for _, s := range steps {
		switch s := s.(type) {
		case string:
			path = append(path, Step{Key: s})
		case json.Number:
			i, _ := s.Int64()
			path = append(path, Step{Index: int(i), Kind: Index})
		}
	}
	return path
}

// nameOf returns a change's name for error messages.
func nameOf(address, deposed string) string {
	if deposed == "" {
		return address
	}
	return fmt.Sprintf("%s (deposed %s)", address, deposed)
}
