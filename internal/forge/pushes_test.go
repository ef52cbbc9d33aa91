package forge

import (
	"fmt"
	"testing"
)

func TestTracePushes(t *testing.T) {
	created := Push{Login: "bot", After: "a", Created: true}
	for want, pushes := range map[string][]Push{
		"[bot] true":     {{Login: "bot", Before: "a", After: "head"}, created, {Login: "earlier", After: "x"}},
		"[bot eve] true": {{Login: "bot", Before: "b", After: "head"}, {Login: "eve", Before: "a", After: "b"}, created},
		"[bot] false":    {{Login: "bot", Before: "hidden", After: "head"}, created},
		"[ann] false":    {{Login: "ann", Before: "a", After: "head"}},
		"[] false":       {created},
	} {
		if got := fmt.Sprintln(TracePushes(pushes, "head")); got != want+"\n" {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
