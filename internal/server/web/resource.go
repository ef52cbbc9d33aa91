package web

import (
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/state/statediff"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A resourceRow is one resource instance of the current state. If the state's attributes cannot be read, it is a whole
// resource block instead.
type resourceRow struct {
	Address, Provider string
	ID                string
	Attributes        []statediff.Attribute
	Instances         int            // the number of instances, if the row is a whole resource block
	Observed          v1.Observation // set only if the row comes from the Explorer's resource index
}

// searchText returns the address and the values that identify the object, which are already masked.
func (row resourceRow) searchText() string {
	text := row.Address
	for _, a := range row.Attributes {
		if slices.Contains([]string{"id", "arn", "name", "self_link"}, a.Path) {
			text += " " + a.After
		}
	}
	return text
}

func (s *server) listResources(r *request, k stackPage) error {
	read := s.readResources
	if k.State == nil {
		read = s.readIndexedResources
	}
	rows, err := read(r, k)
	if err != nil {
		return err
	}
	return k.renderTab("resources", "Resources", searchRows(r, rows, resourceRow.searchText))
}

func (s *server) readResources(r *request, k stackPage) ([]resourceRow, error) {
	resources, _, err := s.control.Resources(r.ctx, r.who, k.ID)
	if err != nil {
		return nil, err
	}
	var blocks []resourceRow
	providers := map[string]string{}
	for _, x := range resources {
		row := resourceRow{Address: statediff.Address(x), Provider: strings.NewReplacer(`provider["`, "", `"]`, "").Replace(x.Provider), Instances: x.Count}
		blocks, providers[row.Address] = append(blocks, row), row.Provider
	}
	contents, err := s.control.DiffStates(r.ctx, r.who, k.ID, "", k.State.ID)
	// The state is too large, encrypted or in an old format, so list only its resource blocks.
	if err != nil && problem.Code(err) == api.Invalid {
		return blocks, nil
	}
	var rows []resourceRow
	for _, c := range contents {
		if strings.HasPrefix(c.Address, "output.") {
			continue
		}
		row := resourceRow{Address: c.Address, Provider: providers[c.Address], Attributes: c.Attributes}
		if i := strings.LastIndex(c.Address, "["); row.Provider == "" && i >= 0 {
			row.Provider = providers[c.Address[:i]]
		}
		if i := slices.IndexFunc(c.Attributes, func(a statediff.Attribute) bool { return a.Path == "id" }); i >= 0 {
			row.ID = strings.Trim(c.Attributes[i].After, `"`)
		}
		rows = append(rows, row)
	}
	return rows, err
}
