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
		"another server's is newer": {bodies: []string{own, other}, known: 1, want: 1},
		"only another server's":     {bodies: []string{other}, known: 0, want: 0},
		"shared until an upgrade":   {bodies: []string{other}, known: 1, want: 0},
		"its ID was not stored":     {bodies: []string{own, other, "a reply"}, known: 0, want: 1},
		"of earlier releases":       {bodies: []string{earlier, earlier}, known: 1, want: 1},
		"deleted":                   {bodies: nil, known: 1, want: 0},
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
