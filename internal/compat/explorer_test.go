//go:build integration

package compat

import "strings"

// awaitIndex waits until every state and run is indexed in the background.
func (s *session) awaitIndex() {
	s.t.Helper()
	s.waitUntil("the Explorer's index", func() (any, bool) {
		_, notes := s.exec(0, binary, "search")
		if strings.Contains(notes, "indexing failed") {
			s.t.Fatalf("assize search: %s", notes)
		}
		return notes, !strings.Contains(notes, "Still being indexed")
	})
}

// checkExplorer finds the release's states and runs, even if the release had no index.
func checkExplorer(s *session) {
	s.awaitIndex()
	s.expectOutput(0, "search --stack app", "terraform_data.r")
	s.expectOutput(0, "search versions --stack app --kind tool", "tofu")
	s.expectOutput(0, "search changes --stack app", s.run("applied"))
}
