package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
)

// A StageTime is the time that a run spent in one stage.
type StageTime struct {
	Name    string
	Seconds float64
}

// Text returns the time with its unit.
func (s StageTime) Text() string {
	if whole := int(s.Seconds + 0.5); whole >= 60 {
		return fmt.Sprintf("%dm%02ds", whole/60, whole%60)
	}
	if s.Seconds < 1 {
		return fmt.Sprintf("%.0fms", s.Seconds*1000)
	}
	return fmt.Sprintf("%.1fs", s.Seconds)
}

// StageTimes returns the observed stages in the order of a run. t may be nil.
func StageTimes(t *api.Timings) []StageTime {
	if t == nil {
		return nil
	}
	all := []StageTime{{"download", t.Download}, {"init", t.Init}, {"refresh", t.Refresh}, {"plan", t.Plan}, {"policy", t.Policy}, {"apply", t.Apply}}
	return slices.DeleteFunc(all, func(s StageTime) bool { return s.Seconds == 0 })
}

// TimingsLine returns the observed stages on one line, or "".
func TimingsLine(t *api.Timings) string {
	var parts []string
	for _, s := range StageTimes(t) {
		parts = append(parts, s.Name+" "+s.Text())
	}
	return strings.Join(parts, ", ")
}
