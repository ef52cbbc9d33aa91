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

// findOtherSpellings returns the stacks whose GitLab state has the same name as s, but whose project is given by path
// where s has an ID, or the reverse. Only GitLab could tell whether the projects differ.
func (g Graph) findOtherSpellings(s State) []int {
	other, ok := parseGitLabState(s)
	if !ok {
		return nil
	}
	other.byID = !other.byID
	return g.onGitLab[other]
}
