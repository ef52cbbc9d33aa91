// Package refresh decides which objects a minimal refresh may leave unread: the objects that a plan does not
// change, and that no change refers to (docs/reference/large-stacks.md).
package refresh

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/tfconfig"
)

// Key identifies an object both in a plan and in a provider call, which carries no resource address. The key covers only the
// type and the top-level string attributes, which are the same in every encoding. Objects that share a key are read together.
func Key(resourceType string, attributes map[string]any) string {
	h := sha256.New()
	fmt.Fprintf(h, "%q", resourceType)
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		if text, ok := attributes[name].(string); ok {
			fmt.Fprintf(h, "%s=%d:%s", name, len(text), text)
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:16])
}

type actions []string

func (a actions) isNoOp() bool { return slices.Equal(a, actions{"no-op"}) }

type resourceChange struct {
	Module           string `json:"module_address"`
	Previous         string `json:"previous_address"`
	Mode, Type, Name string
	Change           struct {
		Actions   actions
		Before    map[string]any
		Importing any
	}
}

func (c resourceChange) isChange() bool {
	return !c.Change.Actions.isNoOp() || c.Previous != "" || c.Change.Importing != nil
}

// referenceName returns the name by which its module refers to the resource.
func (c resourceChange) referenceName() string {
	return strings.TrimPrefix(c.Mode+"."+c.Type+"."+c.Name, "managed.")
}

// Unneeded returns the keys of the objects on which no change in a plan's JSON depends.
//
// The plan's own relevant_attributes are not enough for this. They stop following references at a data source,
// and at an unchanged object that a refresh of its own dependencies would replace.
func Unneeded(g *tfconfig.Graph, document []byte) ([]string, error) {
	if name := g.InvalidFile(); name != "" {
		return nil, fmt.Errorf("cannot read the references in %s", name)
	}
	var planned struct {
		Resources []resourceChange                     `json:"resource_changes"`
		Outputs   map[string]struct{ Actions actions } `json:"output_changes"`
	}
	if err := json.Unmarshal(document, &planned); err != nil {
		return nil, errors.New("the plan's JSON is invalid") // do not return the JSON decoder's error, which can quote a secret
	}

	w := &walk{graph: g, reached: map[visit]bool{}}
	paths := make([]modulePath, len(planned.Resources))
	for i, c := range planned.Resources {
		var err error
		if paths[i], err = parseModulePath(c.Module); err != nil {
			return nil, err
		}
		if c.isChange() {
			w.followBlock(paths[i], c.referenceName())
		}
	}
	for name, output := range planned.Outputs {
		if !output.Actions.isNoOp() {
			w.reach(modulePath{}, "output."+name)
		}
	}

	needed := map[string]bool{}
	for i, c := range planned.Resources {
		if c.Mode == "managed" && c.Change.Before != nil {
			key := Key(c.Type, c.Change.Before)
			needed[key] = needed[key] || c.isChange() || w.hasReached(paths[i], c.referenceName())
		}
	}
	maps.DeleteFunc(needed, func(_ string, isNeeded bool) bool { return isNeeded })
	return slices.Sorted(maps.Keys(needed)), nil
}
