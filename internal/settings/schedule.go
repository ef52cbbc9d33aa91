package settings

import (
	"strings"
	"time"
	_ "time/tzdata" // so that the same time zones are valid on every machine that reads the file

	"github.com/robfig/cron/v3"

	"github.com/assize-iac/assize/internal/support/strict"
)

// readSchedule reads a cron expression. An empty one never fires.
func (r *reader) readSchedule(name string) Text {
	t := r.readOptional(name)
	if t.Value != "" && parseSchedule(t.Value) == nil {
		r.Fault(r.Got[name], "invalid %s %q: must be a five-field cron expression, such as 0 6 * * 1-5", name, strict.Cut(t.Value))
	}
	return t
}

// parseSchedule parses a cron expression, and returns nil if it is invalid. It checks the time zone prefix itself,
// because the cron library also accepts TZ=, and panics if nothing follows the prefix.
func parseSchedule(text string) cron.Schedule {
	zone := "UTC"
	if rest, ok := strings.CutPrefix(text, "CRON_TZ="); ok {
		zone, text, _ = strings.Cut(rest, " ")
	}
	if zone == "" || zone == "Local" || strings.Contains(text, "=") {
		return nil
	}
	s, _ := cron.NewParser(cron.Minute | cron.Hour | cron.Dom | cron.Month | cron.Dow).Parse("CRON_TZ=" + zone + " " + text)
	return s
}

// NextDrift returns the first time of a drift.schedule after t, or the zero time.
func NextDrift(schedule string, t time.Time) time.Time {
	if s := parseSchedule(schedule); s != nil {
		return s.Next(t)
	}
	return time.Time{}
}
