package unitrun

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// This file finds the features of a unit that behave differently under Assize than under plain Terragrunt.

// UnplannedArguments returns the names of the options and variables that extra_arguments give to
// command but not to plan.
func (u *Unit) UnplannedArguments(command string) (names []string) {
	for _, argument := range u.Evaluated.Arguments[command] {
		if !slices.Contains(u.Evaluated.Arguments[cmp.Or(u.standIn, "plan")], argument) {
			name, _, _ := strings.Cut(argument, "=")
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// HasErrorHooks reports whether the unit may have an error_hook.
func (u *Unit) HasErrorHooks() bool {
	hasHook := func(terraform *hclsyntax.Block) bool {
		return slices.ContainsFunc(terraform.Body.Blocks, func(b *hclsyntax.Block) bool { return b.Type == "error_hook" })
	}
	return u.Incomplete != "" || slices.Contains(u.bodies, nil) || slices.ContainsFunc(u.findBlocks("terraform"), hasHook)
}

// HandlesErrors reports whether the unit has an errors block.
func (u *Unit) HandlesErrors() bool { return len(u.findBlocks("errors")) > 0 }
