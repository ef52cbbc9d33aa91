package simtest

import (
	"regexp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/rollout/flow"
)

// A closing is the comment with which an apply has ended.
type closing struct {
	pull *pull
	at   moment
	body string
}

// appliedRun finds the runs that a closing comment reports as applied or failed.
var appliedRun = regexp.MustCompile(`\[(?:applied|failed|was cancelled|was interrupted)\]\([^)]*\)`)

// noteClosing checks that a new closing comment repeats nothing. No lease reaches the forge, so a replica
// that was overtaken between its read and its write cannot avoid a duplicate; the next pass overwrites that.
func (w *world) noteClosing(p *pull, body string, overtaken bool) {
	if !strings.HasPrefix(body, flow.NotificationPrefix+"apply ") {
		return
	}
	w.count("outcome", "closing comment")
	if !strings.Contains(body, "**Next:** ") || strings.Contains(body, "**Next:** \n") {
		w.violate("truth: closing comment", "a closing comment of #%d has no next step:\n%s", p.number, body)
	}
	for _, earlier := range w.closings {
		sameRun := slices.ContainsFunc(appliedRun.FindAllString(body, -1), func(link string) bool { return strings.Contains(earlier.body, link) })
		repeats := earlier.pull == p && (sameRun || earlier.body == body)
		if repeats && !w.exempt(commentLags, overtaken) && !w.exempt(lostInRestore, w.resumed() >= earlier.at) {
			w.violate("once: closing comment", "#%d gets a second closing comment for one apply:\n%s", p.number, body)
		}
	}
	w.closings = append(w.closings, closing{p, w.moment, body})
}

// checkClosings checks, once all work has ended, that each apply of a pull request was followed by a comment on its stack.
func (w *world) checkClosings() {
	for _, a := range w.applies {
		reports := func(c closing) bool {
			// The plan that releases moved objects replaces the run of their source.
			namesRun := strings.Contains(c.body, "/runs/"+a.runID+")") || (len(a.moves) > 0 && strings.Contains(c.body, "- `"+a.key+"` "))
			return c.pull == a.pull && c.at >= a.at && namesRun
		}
		if a.pull != nil && !slices.ContainsFunc(w.closings, reports) && !w.exempt(lostInRestore, w.resumed() >= a.at) {
			w.violate("truth: closing comment", "#%d has no closing comment for the apply of %s", a.pull.number, a.key)
		}
	}
}

func reportsState(c forge.Comment) bool {
	return strings.HasPrefix(c.Body, flow.NotificationPrefix+"state ")
}

// lastComment returns the newest comment that is not a notification of a state, or the zero value.
func (p *pull) lastComment() forge.Comment {
	for _, c := range slices.Backward(p.comments) {
		if !reportsState(c) {
			return c
		}
	}
	return forge.Comment{}
}
