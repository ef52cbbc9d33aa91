package run

import (
	"fmt"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/gate"
)

// IsSavedByCLI reports whether the run is a plan that tofu or terraform has saved to a file.
func (r *Remote) IsSavedByCLI() bool { return r.Request.SavePlan && r.Request.Source == FromCLI }

// IsRequested reports whether the run's creator wants the run applied. A plan that the CLI has saved to a file may be
// meant only for inspection, so it counts as requested only once its creator applies or approves it.
func (r *Remote) IsRequested() bool {
	return !r.IsSavedByCLI() || slices.ContainsFunc(r.Approvals, func(a gate.Approval) bool { return a.By.ID == r.Creator.ID })
}

// Title returns the first line of the run's message, or else its source; "" if nothing is known.
// The tools send no message, so assize plan names the branch and commit in the run's first comment.
func (r *Remote) Title() string {
	text := r.Request.Message
	isOwnComment := func(e Event) bool { return e.Action == "commented" && e.By.ID == r.Creator.ID }
	if i := slices.IndexFunc(r.Events, isOwnComment); text == "" && i >= 0 && r.IsSavedByCLI() {
		text = r.Events[i].Comment
	}
	if text == "" && r.Request.Commit != "" {
		text = fmt.Sprintf("Commit %.8s", r.Request.Commit)
	}
	title, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return title
}
