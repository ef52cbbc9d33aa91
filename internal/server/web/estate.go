package web

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/internal/server/postgres"
)

// estateRowsMax limits the components of one repository in the overview.
const estateRowsMax = 20

// An estate is one repository's table of components and environments.
type estate struct {
	Repository   string
	Environments []string
	Rows         []estateRow
	Components   int // including those beyond the limit
}

type estateRow struct {
	Component string
	Cells     [][]postgres.Deployment // for each environment

	urgency int
}

// urgencyOf ranks a deployment by how much it needs attention.
func urgencyOf(d postgres.Deployment) int {
	switch {
	case d.Failed:
		return 4
	case d.Behind:
		return 3
	case d.Drifted:
		return 2
	case d.Locked:
		return 1
	}
	return 0
}

// buildEstates arranges deployments that are sorted by repository and component.
func buildEstates(all []postgres.Deployment) (estates []estate) {
	for len(all) > 0 {
		end := slices.IndexFunc(all, func(d postgres.Deployment) bool { return d.Repository != all[0].Repository })
		if end < 0 {
			end = len(all)
		}
		estates = append(estates, buildEstate(all[:end]))
		all = all[end:]
	}
	return estates
}

// buildEstate keeps the rows that need attention most, if there are too many.
func buildEstate(deployments []postgres.Deployment) estate {
	e := estate{Repository: deployments[0].Repository}
	byPosition := func(a, b postgres.Deployment) int { return cmp.Compare(a.Position, b.Position) }
	for _, d := range slices.SortedFunc(slices.Values(deployments), byPosition) {
		e.Environments = append(e.Environments, d.Environment)
	}
	e.Environments = slices.Compact(e.Environments)

	for i, d := range deployments {
		if i == 0 || d.Component != deployments[i-1].Component {
			e.Rows = append(e.Rows, estateRow{Component: d.Component, Cells: make([][]postgres.Deployment, len(e.Environments))})
		}
		row := &e.Rows[len(e.Rows)-1]
		column := slices.Index(e.Environments, d.Environment)
		row.Cells[column] = append(row.Cells[column], d)
		row.urgency = max(row.urgency, urgencyOf(d))
	}

	e.Components = len(e.Rows)
	if e.Components > estateRowsMax {
		slices.SortStableFunc(e.Rows, func(a, b estateRow) int { return cmp.Compare(b.urgency, a.urgency) })
		e.Rows = e.Rows[:estateRowsMax]
	}
	return e
}

// readEstates returns the overview's tables, and the applied commit of each stack in them.
func (s *server) readEstates(r *request) (estates []estate, commits map[string]string, err error) {
	err = s.control.View(r.ctx, func(v *postgres.View) error {
		deployments, err := v.Deployments(r.ctx, r.who, r.org.ID)
		if err != nil {
			return err
		}
		estates = buildEstates(deployments)
		var shown []string
		for _, e := range estates {
			for _, row := range e.Rows {
				for _, d := range slices.Concat(row.Cells...) {
					shown = append(shown, d.Stack)
				}
			}
		}
		if len(shown) > 0 {
			commits, err = v.AppliedCommits(r.ctx, r.who, r.org.ID, shown)
		}
		return err
	})
	return estates, commits, err
}
