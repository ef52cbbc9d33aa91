//go:build integration

package pullrequest_test

import "testing"

func TestCommentShowsHiddenCode(t *testing.T) {
	w := newWorld(t, setDNS("former"))
	p := w.openPull("change", setDNS("computed"))
	p.awaitComment("(known after apply) # its code is edited\n#     (code at main.tf:4)\n-     input = \"former\"\n#     (7 more edited lines of code")
	if causes := p.latestRollout().Stacks[0].Causes; causes == nil || causes.Own != 1 {
		t.Errorf("the causes are %+v, want the pull request's own change", causes)
	}
}
