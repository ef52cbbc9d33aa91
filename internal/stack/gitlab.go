package stack

import "strings"

// A gitLabState is a GitLab-managed state without its project, which an address names by ID or by path.
type gitLabState struct {
	server, name string
	byID         bool
}

func parseGitLabState(s State) (_ gitLabState, ok bool) {
	server, rest, _ := strings.Cut(s.ID, "/api/v4/projects/")
	project, name, ok := strings.Cut(rest, "/terraform/state/")
	return gitLabState{server, name, strings.Trim(project, "0123456789") == ""}, ok && s.Type == "http"
}

// findOtherSpellings returns the stacks whose state has the same name, in a project that is named the
// other way. Only GitLab could tell that it is another project.
func (g Graph) findOtherSpellings(s State) []int {
	other, ok := parseGitLabState(s)
	if !ok {
		return nil
	}
	other.byID = !other.byID
	return g.onGitLab[other]
}
