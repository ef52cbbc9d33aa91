package estatetest

import (
	"encoding/json"
	"path/filepath"
	"regexp"
	"testing"
)

var machineDetail = regexp.MustCompile(`/tmp/|/home/|/root/|127\.0\.0\.1:`)

// TestRecordings fails if the sources, the list of plans and the recorded files no longer fit together.
func TestRecordings(t *testing.T) {
	files, err := filepath.Glob(PlanFile(t, "*"))
	if err != nil || len(files) != len(Recordings()) {
		t.Errorf("%d files for %d recordings (%v)", len(files), len(Recordings()), err)
	}

	for _, r := range Recordings() {
		t.Run(r.Name, func(t *testing.T) {
			Checkout(t, r.Edits...)

			var schema struct {
				Providers map[string]struct {
					Resources map[string]json.RawMessage `json:"resource_schemas"`
				} `json:"provider_schemas"`
			}
			if err := json.Unmarshal(r.Schema(t), &schema); err != nil {
				t.Fatal(err)
			}

			text := Plan(t, r.Name)
			if found := machineDetail.Find(text); found != nil {
				t.Errorf("the plan contains %s", found)
			}
			var plan struct {
				Changes []struct {
					Mode     string `json:"mode"`
					Type     string `json:"type"`
					Provider string `json:"provider_name"`
				} `json:"resource_changes"`
			}
			if err := json.Unmarshal(text, &plan); err != nil || len(plan.Changes) == 0 {
				t.Fatalf("the plan has no resources (%v)", err)
			}
			for _, c := range plan.Changes {
				if c.Mode == "managed" && schema.Providers[c.Provider].Resources[c.Type] == nil {
					t.Errorf("no schema for %s", c.Type)
				}
			}
		})
	}
}
