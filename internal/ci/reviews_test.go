package ci

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/assize-iac/assize/internal/ci/shown"
)

func TestOnlyTheJobsOwnRecordCounts(t *testing.T) {
	const job, marker = "github-actions[bot]", markerStart + "%3A. -->\n"
	record := func(head, target, dir string) string {
		line, _ := shown.Record{Head: head, Target: target, Dir: dir, Stacks: map[string][]shown.Change{"db": {{Address: "db.a", Kind: "destroy"}}}}.Encode()
		return line
	}
	valid := record("merged", "main", ".")

	for name, c := range map[string]struct {
		author, body string
		counts       bool
	}{
		"its own":           {author: job, body: marker + valid + "\ntext", counts: true},
		"another user's":    {author: "author", body: marker + valid},
		"another App's":     {author: "other[bot]", body: marker + valid},
		"a quotation":       {author: job, body: "You wrote:\n" + valid},
		"in a plan's text":  {author: job, body: marker + "text\n" + valid},
		"an earlier commit": {author: job, body: marker + record("earlier", "main", ".")},
		"another branch":    {author: job, body: marker + record("merged", "live", ".")},
		"another root":      {author: job, body: marker + record("merged", "main", "other")},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case "/repos/a/b/pulls/7":
				fmt.Fprint(w, `{"head":{"sha":"merged"}}`)
			case "/repos/a/b/issues/7/comments":
				_ = json.NewEncoder(w).Encode([]note{{Body: c.body, User: user{Login: c.author}}}) // the client reports a failure
			default:
				w.WriteHeader(http.StatusForbidden)
			}
		}))
		j := Job{Branch: "main", Dir: ".", Forge: Forge{Kind: gitHub, API: server.URL, Repository: "a/b", Token: "token"}}
		records, err := j.readRecords(t.Context(), 7)
		server.Close()
		if counts := len(records) > 0 && len(records[0].Stacks) > 0; err != nil || counts != c.counts {
			t.Errorf("%s: got %v (%v)", name, records, err)
		}
	}
}
