package tfc

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/testkit"
)

// TestReleasedRoutes checks that no released route is removed. -update adds the current ones to the list.
func TestReleasedRoutes(t *testing.T) {
	t.Parallel()
	const path = "testdata/released-routes.txt"
	parameter := regexp.MustCompile(`\{\w+`)
	var current []string
	for _, r := range allRoutes() {
		current = append(current, parameter.ReplaceAllString(r.pattern, "{")+"\n")
	}
	slices.Sort(current)
	released, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for route := range strings.Lines(string(released)) {
		if !slices.Contains(current, route) {
			t.Errorf("removed route: %s", route)
		}
	}
	if testkit.IsUpdating() && !t.Failed() {
		if err := os.WriteFile(path, []byte(strings.Join(current, "")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
