package runner

import (
	"encoding/json"
	"path/filepath"

	"github.com/assize-iac/assize/internal/runner/disk"
)

// SavedRunID returns the run that the warrant beside [PlanFile] names, or "". It verifies nothing,
// so it serves only to list plans.
func SavedRunID(dir, instance string) string {
	var warrant struct{ Run string }
	data, err := disk.ReadRegular(filepath.Join(filepath.Dir(PlanFile(dir, instance)), "plan.warrant.json"))
	if err != nil || json.Unmarshal(data, &warrant) != nil {
		return ""
	}
	return warrant.Run
}
