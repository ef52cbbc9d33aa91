//go:build integration

package main

import "testing"

// TestScenarioScript runs the scripts that make test leaves to make scenarios.
func TestScenarioScript(t *testing.T) {
	t.Parallel()
	runScripts(t, findScripts(t, scenarioScript))
}
