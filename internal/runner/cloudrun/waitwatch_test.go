package cloudrun

import (
	"slices"
	"strings"
	"testing"
)

func TestWaitWatcher(t *testing.T) {
	t.Parallel()
	const (
		url    = "https://assize.test/app/acme/prod/runs/run-1"
		header = "To view this run in a browser, visit:\n\x1b[33m" + url + "\x1b[0m\n\nWaiting for the apply to start...\n\n"
		asks   = "Waiting for approval. Send the run's URL above to a reviewer.\n\n"
		paused = "Waiting: user ann paused applies; ask ann"
		banner = "OpenTofu v1.12.0\n"
	)
	approval := Wait{ForApproval: true, Reason: "Waiting for approval", URL: url}
	for log, want := range map[string][]Wait{
		asks:                             {approval},
		asks + banner + asks:             {approval, {}},
		paused + "\r\n":                  {{Reason: paused, URL: url}},
		banner + asks:                    nil,
		strings.Repeat("x", 9000) + "\n": nil,
	} {
		var got []Wait
		w := waitWatcher{report: func(wait Wait) { got = append(got, wait) }}
		for chunk := range slices.Chunk([]byte(header+log), 7) {
			if n, err := w.Write(chunk); n != len(chunk) || err != nil {
				t.Fatal(n, err)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%.80q: got %v, want %v", log, got, want)
		}
	}
}
