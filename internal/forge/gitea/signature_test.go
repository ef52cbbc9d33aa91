package gitea

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestSignedMergeNeedsAPrecedent(t *testing.T) {
	type pull struct{ author, mergedBy, commit string }
	for name, tc := range map[string]struct {
		required bool
		closed   []pull // newest first
		holds    bool
	}{
		"not required":       {},
		"no merge yet":       {required: true, closed: []pull{{author: "bot"}}, holds: true},
		"signed":             {required: true, closed: []pull{{"bot", "ann", "plain"}, {"bot", "assize", "signed"}}},
		"no longer signed":   {required: true, closed: []pull{{"bot", "assize", "plain"}, {"bot", "assize", "signed"}}, holds: true},
		"merged by a person": {required: true, closed: []pull{{"bot", "ann", "signed"}}, holds: true},
		"of another author":  {required: true, closed: []pull{{"ann", "assize", "signed"}}, holds: true},
		"its commit is gone": {required: true, closed: []pull{{"bot", "assize", "gone"}}, holds: true},
	} {
		answers := map[string]string{
			"":                    `{}`,
			"/branches/main":      `{"protected": true, "user_can_merge": true, "effective_branch_protection_name": "main"}`,
			"/branch_protections": fmt.Sprintf(`[{"rule_name": "main", "require_signed_commits": %t}]`, tc.required),
			"/git/commits/signed": `{"commit": {"verification": {"verified": true}}}`,
			"/git/commits/plain":  `{"commit": {"verification": {"verified": false}}}`,
		}
		var listed []string
		for i, p := range tc.closed {
			listed = append(listed, fmt.Sprintf(`{"number": %d, "user": {"login": %q}, "merged": %t, "merged_by": null}`, i+1, p.author, p.mergedBy != ""))
			answers[fmt.Sprint("/pulls/", i+1)] = fmt.Sprintf(`{"merged_by": {"login": %q}, "merge_commit_sha": %q}`, p.mergedBy, p.commit)
		}
		answers["/pulls"] = "[" + strings.Join(listed, ",") + "]"
		mux := http.NewServeMux()
		for path, body := range answers {
			mux.HandleFunc("/api/v1/repos/acme/infra"+path, func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, body) })
		}
		server := httptest.NewServer(mux)
		h := newHost(forge.Connection{URL: server.URL, Account: "assize"}, forge.Credentials{Token: "token"}, server.Client().Transport)
		outlook, err := forge.ForeseeMerge(t.Context(), h.Client(forge.Repository{Name: "acme/infra"}), forge.PullRequest{Base: "main", Author: "bot"}, "squash", forge.MergeStatus{})
		server.Close()
		if err != nil || slices.Contains(outlook.Unmet, unknownSignature) != tc.holds {
			t.Errorf("%s: got %v, %v", name, outlook.Unmet, err)
		}
	}
}
