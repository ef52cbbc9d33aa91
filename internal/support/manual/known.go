package manual

import (
	"slices"
	"strings"
)

// knownPages lists, by folder, the pages that a message can refer to. Most packages that write messages do not have
// the manual's files. A test in tidy checks that every reference in the source is listed, and that every entry exists.
var knownPages = map[string]string{
	"concepts":    `differences execution guarantees policy preview provider-host review scan stacks warrant`,
	"get-started": `comparison first-pull-request install tutorial`,
	"guides": `adopt-a-monorepo adopt-terragrunt azure azure-pipelines bitbucket-pipelines checks ci cloud-credentials drift environments forges google-cloud inputs kubernetes
		move-from-atlantis move-from-conftest move-from-terraform-cloud move-resources policy-sets pull-requests rename-or-remove repair
		rollouts runs secrets spec state troubleshoot vault web write-policies`,
	"operations": `agents alerts artifacts audit aws backup canary database daytona docker evidence github-actions identity kubernetes leave
		operate-a-server sandbox server sizing upgrade`,
	"reference": `api bundle checkout checks ci cli cloud-credentials comment-commands comparison compile configuration conformance cost
		decision default-branch exceptions exit-codes explorer forges init large-stacks limits mcp migrate moves notifications plans
		policy-input policy-sets protocol pull-request-settings pull-requests refusals rego report rollouts rules runs scanners
		secrets selection settings spec state terragrunt testing tool-options tools unsupported vcs web`,
}

func isKnownPage(page string) bool {
	dir, name, _ := strings.Cut(strings.TrimSuffix(page, ".md"), "/")
	return slices.Contains(strings.Fields(knownPages[dir]), name)
}

// KnownPages returns the pages that [Find] recognises.
func KnownPages() (pages []string) {
	for dir, names := range knownPages {
		for name := range strings.FieldsSeq(names) {
			pages = append(pages, dir+"/"+name+".md")
		}
	}
	slices.Sort(pages)
	return pages
}
