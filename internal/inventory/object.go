package inventory

import (
	"encoding/json"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Takeover is an import or a destroy, which affects every stack that manages the object.
type Takeover struct {
	Address string // not masked
	Action  string // import, destroy or replace
	Object  string // see [Resource.Object]
}

// Takeovers returns the changes of p that import or destroy an identifiable cloud object.
func Takeovers(p *plan.Plan) []Takeover {
	var all []Takeover
	for i := range p.Changes {
		c := &p.Changes[i]
		if c.Mode != "managed" || !destroysObject(c) && c.Importing == nil {
			continue
		}
		if key := objectOf(c); key != "" {
			t := Takeover{c.Address, "import", key}
			if destroysObject(c) {
				t.Action = actionOf(c)
			}
			all = append(all, t)
		}
	}
	return all
}

// destroysObject is false for a delete that only removes a resource from its state. Many stacks adopt
// an account's default VPC, which the AWS provider deletes only with force_destroy.
func destroysObject(c *plan.Change) bool {
	before, _ := c.Before.(map[string]any)
	return c.Has("delete") && (!strings.HasPrefix(c.Type, "aws_default_") || before["force_destroy"] == true)
}

func objectOf(c *plan.Change) string {
	before, _ := c.Before.(map[string]any)
	return objectKey(c.Type, before, c.Identity)
}

func objectKey(kind string, attributes map[string]any, identity any) string {
	return Resource{Type: kind, ID: textAt(attributes, "id"), ARN: textAt(attributes, "arn"), UniqueKey: findUniqueKey(kind, attributes, identity)}.Object()
}

// Objects groups the identifiable cloud objects of a plan by what the plan does to them. Each is named by
// [Resource.Object].
type Objects struct {
	Kept      []string          `json:"kept,omitempty"`
	Imported  []string          `json:"imported,omitempty"`
	Forgotten []string          `json:"forgotten,omitempty"` // they leave the state and still exist
	Destroyed map[string]string `json:"destroyed,omitempty"` // masked addresses by object; includes replacements
	Names     []Name            `json:"names,omitempty"`
}

// ObjectsOfPlan returns the existing objects that p mentions.
func ObjectsOfPlan(p *plan.Plan) Objects {
	objects := Objects{Destroyed: map[string]string{}, Names: listNames(p)}
	for i := range p.Changes {
		c := &p.Changes[i]
		switch key := objectOf(c); {
		case c.Mode != "managed" || key == "":
		case destroysObject(c):
			objects.Destroyed[key] = p.RedactAddress(c.Address)
			if c.Importing != nil {
				objects.Imported = append(objects.Imported, key)
			}
		case c.Has("delete") || c.Has("forget"):
			objects.Forgotten = append(objects.Forgotten, key)
		case c.Importing != nil:
			objects.Imported = append(objects.Imported, key)
		default:
			objects.Kept = append(objects.Kept, key)
		}
	}
	return objects
}

// Contents summarises a state without keeping its values.
type Contents struct {
	Objects            []string // see [Resource.Object]
	Resources, Outputs int      // managed instances, identifiable or not, and root outputs
}

// ReadContents reads a state file. Empty data is an empty state, and an encrypted one is an error.
func ReadContents(data []byte) (Contents, error) {
	if len(data) == 0 {
		return Contents{}, nil
	}

	var state struct {
		Version   int
		Outputs   map[string]struct{}
		Resources []struct {
			Mode, Type string
			Instances  []struct {
				Attributes map[string]any
				Identity   any
			}
		}
	}
	if json.Unmarshal(data, &state) != nil || state.Version != 4 {
		return Contents{}, problem.New(api.Invalid, "the state is not in format version 4")
	}

	contents := Contents{Outputs: len(state.Outputs)}
	for _, r := range state.Resources {
		if r.Mode == "data" {
			continue
		}
		contents.Resources += len(r.Instances)
		for _, i := range r.Instances {
			if key := objectKey(r.Type, i.Attributes, i.Identity); key != "" {
				contents.Objects = append(contents.Objects, key)
			}
		}
	}
	return contents, nil
}
