package graph

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/report/page"
)

// Stacks lists stacks, one per line: the key, the workspace, and the state's location, if the code
// determines it. It ends with the directories that have resources but are not stacks
// (docs/concepts/scan.md#unsupported-code).
func Stacks(w io.Writer, stacks []api.Stack, stateless []string, o page.Options) error {
	p := page.New(o)
	wide := 0
	for _, s := range stacks {
		wide = max(wide, utf8.RuneCountInString(page.Visible(s.Key)))
	}
	grouped := slices.ContainsFunc(stacks, func(s api.Stack) bool { return s.EnvironmentOrder > 0 })
	stacks = slices.SortedStableFunc(slices.Values(stacks), func(a, b api.Stack) int { return a.EnvironmentOrder - b.EnvironmentOrder })
	indent := 0
	for i, s := range stacks {
		if grouped && (i == 0 || s.EnvironmentOrder != stacks[i-1].EnvironmentOrder) {
			p.Line(0, nameEnvironment(s)+":")
			indent = 2
		}
		key := page.Visible(s.Key)
		state := "state unknown"
		if s.State != nil {
			state = s.State.Type + " " + page.Visible(s.State.ID)
		}
		if s.Workspace != "" {
			state += ", workspace " + page.Visible(s.Workspace)
		}
		p.Line(indent, key+strings.Repeat(" ", wide-utf8.RuneCountInString(key))+"  "+p.Paint(page.Dim, state))
	}
	if len(stacks) == 0 {
		p.Line(0, "No stacks found.")
	}
	if len(stateless) > 0 {
		p.Line(0, p.Paint(page.Dim, listSkippedDirs(stateless)))
	}
	_, err := p.WriteTo(w)
	return err
}

func nameEnvironment(s api.Stack) string {
	if s.EnvironmentOrder == 0 {
		return "No environment"
	}
	return page.Visible(s.Environment)
}

// namesMax is how many directories a line names.
const namesMax = 5

// listSkippedDirs lists the directories that users might expect among the stacks.
func listSkippedDirs(dirs []string) string {
	if len(dirs) == 1 {
		return "Skipped 1 directory with resources but no backend: " + page.Visible(dirs[0]) + "; add it to stacks.include to make it a stack"
	}
	var names []string
	for _, dir := range dirs[:min(len(dirs), namesMax)] {
		names = append(names, page.Visible(dir))
	}
	list := strings.Join(names, ", ")
	if more := len(dirs) - len(names); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("Skipped %d directories with resources but no backend: %s; add them to stacks.include to make them stacks", len(dirs), list)
}
