package web

import (
	"strconv"
	"strings"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/inventory"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// An exportFormat turns the entries of one of the Explorer's lists into CSV.
type exportFormat[T any] struct {
	header string // the column names, separated by commas
	rows   func(T) [][]string
}

func (e exportFormat[T]) writeCSV(r *request, name string, found []postgres.Found[T]) error {
	var rows [][]string
	for _, f := range found {
		rows = append(rows, e.rows(f.Item)...)
	}
	return r.writeCSV(name, strings.Split(e.header, ","), rows)
}

var resourceExport = exportFormat[v1.IndexedResource]{"Stack,Address,Type,ID,ARN,Name,Tags,As of", func(r v1.IndexedResource) [][]string {
	return [][]string{{r.Stack.Label(), r.Address, r.Type, r.ID, r.ARN, r.Name, strings.Join(inventory.TagList(r.Tags), "\n"), csvTime(r.Observed.At)}}
}}

var versionCountExport = exportFormat[postgres.VersionCount]{"Kind,Name,Version,Stacks", func(c postgres.VersionCount) [][]string {
	return [][]string{{c.Kind, c.Name, c.Version, strconv.Itoa(c.Stacks)}}
}}

var versionUseExport = exportFormat[v1.VersionUse]{"Stack,Kind,Name,Version,As of", func(u v1.VersionUse) [][]string {
	return [][]string{{u.Stack.Label(), u.Kind, u.Name, u.Version, csvTime(u.Observed.At)}}
}}

var changeExport = exportFormat[v1.ResourceChange]{"Time,Stack,Address,Action,Result,ID,By,Approved by,Pull request,Source,Moved from", func(c v1.ResourceChange) [][]string {
	return [][]string{{csvTime(c.Observed.At), c.Stack.Label(), c.Address, c.Actions(), c.Result, c.ID, c.By, strings.Join(c.ApprovedBy, "\n"),
		c.PullRequestURL, c.Observed.ID, c.MovedFrom}}
}}

var duplicateExport = exportFormat[v1.Duplicate]{"Type,ID,Stack,Address,As of,Stacks not listed", func(d v1.Duplicate) (rows [][]string) {
	for _, r := range d.Resources {
		rows = append(rows, []string{d.Type, d.ID, r.Stack.Label(), r.Address, csvTime(r.Observed.At), strconv.Itoa(d.OtherStacks)})
	}
	return rows
}}
