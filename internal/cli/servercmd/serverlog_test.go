package servercmd

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/server/daemon"
)

func TestServerLogLevel(t *testing.T) {
	for level, want := range map[string]int{"debug": 3, "": 2, "WARN": 1, "error": 0} {
		environment := func(name string) string { return map[string]string{"ASSIZE_LOG_LEVEL": level}[name] }
		settings := daemon.Defaults(environment)
		err := settings.ReadEnvironment(environment, func(string) bool { return false })
		var out strings.Builder
		log := serverLog(&out, "json", settings.LogLevel)
		log.Debug("a")
		log.Info("b")
		log.Warn("c")
		if got := strings.Count(out.String(), "\n"); err != nil || got != want {
			t.Errorf("level %q: got %d lines and %v, want %d", level, got, err, want)
		}
	}
}
