package specdir

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/settings"
	"github.com/assize-iac/assize/internal/spec"
)

// refreshedName is the file in a specification's private directory that records the last refresh
// without changes.
const refreshedName = "refreshed.json"

// A refreshRecord records that a plan refreshed the whole state and found no changes.
type refreshRecord struct {
	State api.State `json:"state"`
	At    time.Time `json:"at"`
}

// NeedsRefresh reports whether a plan must refresh the state. A CUE specification can turn the refresh off, or set
// how long a refresh stays valid (docs/reference/spec.md#refresh). Refresh-only and drift plans always refresh.
func (s *Source) NeedsRefresh(f plan.Flags, state api.State) bool {
	limitsRefresh := s.work.Specified() && s.refresh != (spec.Refresh{})
	looksForDrift := f.RefreshOnly || s.work.Mode == settings.Drift
	if !limitsRefresh || looksForDrift {
		return true
	}
	if s.refresh.Never {
		return false
	}
	since := time.Since(s.lastRefreshed(state))
	if since < 0 || since >= s.refresh.Age {
		return true
	}
	fmt.Fprintf(s.work.Session().Err(), "assize: note: skipping refresh: a plan found no drift %s ago, and $settings.refresh is %s\n",
		since.Round(time.Second), s.refresh.Age)
	return false
}

// lastRefreshed returns when a refresh last found this state current, or the zero time.
func (s *Source) lastRefreshed(state api.State) time.Time {
	var was refreshRecord
	data, err := os.ReadFile(s.refreshedFile())
	if err != nil || json.Unmarshal(data, &was) != nil || was.State != state {
		return time.Time{}
	}
	return was.At
}

// NoteRefreshed records that a full refresh found no drift, so that later plans may skip their refresh. If the plan
// found drift, it removes the earlier record. Failures are ignored, because the next plan then refreshes again.
func (s *Source) NoteRefreshed(p *plan.Plan, state api.State, began time.Time) {
	if !s.work.Specified() {
		return
	}
	if len(p.OutsideChanges()) > 0 {
		_ = os.Remove(s.refreshedFile())
		return
	}
	if s.refresh.Age == 0 || len(p.Flags.Targets)+len(p.Flags.Exclude) > 0 || p.Flags.Invoke != "" {
		return
	}
	data, err := json.Marshal(refreshRecord{State: state, At: began})
	if err == nil {
		_ = disk.WriteFrom(bytes.NewReader(data), s.refreshedFile())
	}
}

func (s *Source) refreshedFile() string {
	return filepath.Join(s.work.Own(), disk.PrivateName, refreshedName)
}
