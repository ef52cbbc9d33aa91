package state

import (
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ParseReservation parses the duration of a reservation (docs/reference/state.md#reservations).
func ParseReservation(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if err != nil || d < time.Second || d > 168*time.Hour {
		return 0, problem.New(api.Invalid, "invalid reservation %.40q: must be a duration from 1s to 168h", text).WithHint("for example 30m or 2h")
	}
	return d, nil
}
