package flow

import (
	"testing"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/report"
)

func TestFindSticky(t *testing.T) {
	const own, other, earlier = ownerPrefix + "a -->", ownerPrefix + "b -->", report.StickyMarker + "\n### Planning"
	for name, c := range map[string]struct {
		bodies      []string
		known, want int64
	}{
		"another server's is newer": {[]string{own, other}, 1, 1},
		"only another server's":     {[]string{other}, 0, 0},
		"shared until an upgrade":   {[]string{other}, 1, 0},
		"its ID was not stored":     {[]string{own, other, "a reply"}, 0, 1},
		"of earlier releases":       {[]string{earlier, earlier}, 1, 1},
		"deleted":                   {nil, 1, 0},
	} {
		var comments []forge.Comment
		for i, body := range c.bodies {
			comments = append(comments, forge.Comment{ID: int64(i + 1), Own: true, Body: body})
		}
		if got := findSticky(comments, c.known, own); got != c.want {
			t.Errorf("%s: comment %d, want %d", name, got, c.want)
		}
	}
}
