package setup

import (
	"bytes"
	"path"
	"slices"

	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/tfconfig"
)

// discardFlag matches Atlantis's discard-approval-on-plan option as a server flag, a configuration key or a variable,
// in lower case. The group captures the value false, which a list of variables puts under a separate "value" key.
var discardFlag = lazy.Regexp(`discard[-_]approval[-_]on[-_]plan(\W+(?:value\W+)?false)?`)

// keepApprovals sets apply.keep_approvals, unless the repository deploys an Atlantis that discards approvals.
func (d *draft) keepApprovals(root *pullRequestKeys) {
	// Leave an existing assize.yaml alone: keeping approvals would weaken the team's current reviews.
	if d.exists(repo.ConfigName) {
		return
	}
	if i := slices.IndexFunc(d.files, d.discardsApprovals); i >= 0 {
		d.review.add("makes Atlantis discard approvals with each plan, so apply.keep_approvals stays off", d.files[i])
		return
	}
	setKey(&root.Apply, "keep_approvals", true)
}

func (d *draft) discardsApprovals(name string) bool {
	if !tfconfig.IsNative(name) && !slices.Contains([]string{"", ".env", ".hcl", ".json", ".service", ".sh", ".tfvars", ".yaml", ".yml"}, path.Ext(name)) {
		return false
	}
	data, _ := d.readFile(name) // an unreadable file sets nothing
	matches := discardFlag().FindAllSubmatch(bytes.ToLower(data), -1)
	return slices.ContainsFunc(matches, func(m [][]byte) bool { return m[1] == nil })
}
