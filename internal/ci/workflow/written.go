package workflow

import (
	"errors"
	"io/fs"
	"strings"

	"github.com/assize-iac/assize/internal/support/lazy"
)

// The paths of the generated files in a checkout.
const (
	gitHubPath = ".github/workflows/assize.yml"
	gitLabPath = ".gitlab-ci.yml"
)

// Written is what a generated file, which its team may have edited, still says of its [Pipeline]: the service, and each
// environment's name and whether it is unattended.
type Written struct {
	Pipeline
	Path     string
	Verified []string // the environments whose apply jobs check that a person has approved them
}

var (
	applyJob     = lazy.Regexp(`(?m)^ *apply-([a-z][a-z0-9-]*):\s*$`)
	approvalFlag = lazy.Regexp(`(?m)^[^#\n]*--require-approval[ =]([a-z][a-z0-9-]*)`)
)

// FindWritten reads the generated pipelines of a checkout.
func FindWritten(checkout fs.FS) (found []Written, _ error) {
	for _, w := range []Written{{Pipeline: Pipeline{Service: GitHub}, Path: gitHubPath}, {Pipeline: Pipeline{Service: GitLab}, Path: gitLabPath}} {
		content, err := fs.ReadFile(checkout, w.Path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return nil, err
		}
		text := string(content)
		for _, m := range applyJob().FindAllStringSubmatch(text, -1) {
			// An apply job that waits for an approval takes its plans from the plan job.
			waits := strings.Contains(text, "needs.plan-"+m[1]+".") || strings.Contains(text, "approve-"+m[1]+":")
			w.Environments = append(w.Environments, Environment{Name: m[1], Unattended: !waits})
		}
		for _, m := range approvalFlag().FindAllStringSubmatch(text, -1) {
			w.Verified = append(w.Verified, m[1])
		}
		if len(w.Environments) > 0 && strings.Contains(text, "assize ci ") {
			found = append(found, w)
		}
	}
	return found, nil
}
