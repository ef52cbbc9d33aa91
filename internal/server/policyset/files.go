package policyset

import (
	"errors"
	"slices"

	"github.com/assize-iac/assize/internal/policy"
)

// The roles of a published version's files.
const (
	RoleRules      = "rules"
	RoleData       = "data"
	RoleExceptions = "exceptions"
)

// A File is one file of a published version.
type File struct {
	Name, Role string
	Content    []byte
}

// ListFiles returns the files that a bundle evaluates, each once. A bundle has no fixtures.
func ListFiles(content []byte) (all []File, err error) {
	b, ok := readBundle(content)
	if !ok {
		return nil, errors.New("the policy bundle has an unknown format")
	}
	seen := map[[2]string]bool{} // lists each file once, although policies share data files and libraries
	add := func(role string, files []file) {
		for _, f := range files {
			if key := [2]string{f.Name, string(f.Data)}; !seen[key] {
				seen[key] = true
				all = append(all, File{f.Name, role, f.Data})
			}
		}
	}
	for _, m := range b.Policies {
		add(RoleData, m.Data)
	}
	for _, m := range b.Policies {
		// Leave out Rego tests, because a test can contain a real plan as its input.
		add(RoleRules, slices.DeleteFunc(m.Files, func(f file) bool { return policy.IsRegoTest(f.Name) }))
	}
	add(RoleExceptions, b.Exceptions)
	order := []string{RoleRules, RoleExceptions, RoleData}
	slices.SortStableFunc(all, func(a, b File) int { return slices.Index(order, a.Role) - slices.Index(order, b.Role) })
	return all, nil
}
