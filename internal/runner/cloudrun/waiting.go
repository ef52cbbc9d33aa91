package cloudrun

import (
	"encoding/json"
	"os"

	"github.com/assize-iac/assize/internal/runner/disk"
)

// WaitingName is the file in a stack's private directory that remembers a run which waits on its server although
// the checkout has no saved plan for it: a soft-mandatory policy has stopped the plan, or an apply has used up the
// plan and was interrupted. The stack's next plan ends that run.
const WaitingName = "waiting-run.json"

// RememberWaiting records a run that may still wait on its server.
func RememberWaiting(file string, b Bookmark) error {
	text, _ := json.Marshal(b) // a bookmark has only strings, so it always encodes
	return disk.WriteFile(file, text)
}

// TakeWaiting returns the run that [RememberWaiting] has recorded, or the zero Bookmark, and removes the record.
func TakeWaiting(file string) Bookmark {
	b := ReadBookmark(file)
	_ = os.Remove(file) // a leftover record is harmless, because discarding a run twice does nothing
	return b
}

// FindOverridable returns the run of a plan that a soft-mandatory policy has stopped, or else the zero Bookmark.
func FindOverridable(output *OutputHead) Bookmark {
	failure := cloudPolicyFailure().FindStringSubmatch(output.lastLines())
	link := cloudRunLink().FindStringSubmatch(output.String())
	if failure == nil || failure[1] != "soft failed" || link == nil {
		return Bookmark{}
	}
	return Bookmark{Host: link[1], Run: link[2]}
}
