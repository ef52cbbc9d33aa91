package tfc

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/assize-iac/assize/internal/support/testkit"
)

// A suite lists the relevant go-tfe tests, from the files in testdata/gotfe.
type suite struct {
	tiers   [2][]string         // test names: needed by clients, and needed by teams
	failing map[string]string   // the reason for each failing test
	runs    []string            // need sandboxes, so TestClientRuns in cmd/assize runs them
	skipped map[string][]string // the subtests that a test leaves out here
}

func readSuite(t *testing.T) suite {
	t.Helper()
	s := suite{failing: map[string]string{}, runs: readLines(t, "runs.txt"), skipped: map[string][]string{}}
	s.tiers = [2][]string{readLines(t, "tier1.txt"), readLines(t, "tier2.txt")}
	for _, line := range readLines(t, "failing.txt") {
		name, reason, _ := strings.Cut(line, ": ")
		if (reason == "" || s.failing[name] != "") && !testkit.IsUpdating() {
			t.Errorf("failing.txt: %s has no reason, or two", name)
		}
		s.failing[name] = cmp.Or(s.failing[name], reason)
	}
	for _, line := range readLines(t, "skipped.txt") {
		name, sub, _ := strings.Cut(line, "/")
		s.skipped[name] = append(s.skipped[name], sub)
	}
	for name := range s.failing {
		if !slices.Contains(s.names(), name) {
			t.Errorf("%s is in no tier", name)
		}
	}
	return s
}

// readLines returns the lines of a file in testdata/gotfe.
func readLines(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("testdata", "gotfe", file))
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return line == "" })
}

func (s suite) names() []string { return slices.Concat(s.tiers[0], s.tiers[1]) }

const pagePath = "../../../docs/reference/conformance.md"

// conformancePage renders docs/reference/conformance.md from the lists.
func conformancePage(t *testing.T) []byte {
	t.Helper()
	text := template.Must(template.ParseFiles(filepath.Join("testdata", "gotfe", "page.md")))
	var b bytes.Buffer
	if err := text.Execute(&b, newConformance(readSuite(t))); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func writePage(t *testing.T) {
	t.Helper()
	if err := os.WriteFile(filepath.FromSlash(pagePath), conformancePage(t), 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestConformancePage checks that docs/reference/conformance.md matches the lists. -update rewrites
// it.
func TestConformancePage(t *testing.T) {
	if testkit.IsUpdating() {
		writePage(t)
	}
	got, err := os.ReadFile(filepath.FromSlash(pagePath))
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, conformancePage(t)) {
		t.Error("docs/reference/conformance.md does not say what the lists say; run: go test ./internal/server/tfc -run TestConformancePage -update")
	}
}

// A conformance is the page's data.
type conformance struct {
	Tiers   []tierCount
	Failing []failure
	Runs    []string
	Skipped []string
}

// A tierCount is a row of the table.
type tierCount struct {
	Number, Tests, Working, Stored, Failing int
}

// A failure is a test and why it fails.
type failure struct{ Name, Reason string }

// storedOnly matches the tests of features that have no effect (docs/reference/unsupported.md).
var storedOnly = regexp.MustCompile(`^Test(AgentPools|AgentTokens|OAuthClients|PolicySetParameters|WorkspacesUpdateWithDefaultExecutionMode|` +
	`TeamsUpdate(ManageManageMembership|ManageTeams|ManageOrganizationAccess|AccessSecretTeams|ManageAgentPools))`)

func newConformance(s suite) conformance {
	c := conformance{Runs: s.runs}
	for i, names := range s.tiers {
		row := tierCount{Number: i + 1, Tests: len(names)}
		for _, name := range names {
			reason := s.failing[name]
			switch {
			case reason != "":
				row.Failing++
				c.Failing = append(c.Failing, failure{name, reason})
			case storedOnly.MatchString(name):
				row.Stored++
			default:
				row.Working++
			}
			c.Skipped = append(c.Skipped, s.skipped[name]...)
		}
		c.Tiers = append(c.Tiers, row)
	}
	return c
}
