package ci

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/assize-iac/assize/internal/ci/shown"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/stack"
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
				_ = json.NewEncoder(w).Encode([]map[string]any{{"body": c.body, "user": map[string]string{"login": c.author}}}) // the client reports a failure
			default:
				w.WriteHeader(http.StatusForbidden)
			}
		}))
		j := Job{Branch: "main", Dir: ".", Forge: connectForge(t, forge.GitHub, server.URL)}
		records, err := j.readRecords(t.Context(), 7)
		server.Close()
		if counts := len(records) > 0 && len(records[0].Stacks) > 0; err != nil || counts != c.counts {
			t.Errorf("%s: got %v (%v)", name, records, err)
		}
	}
}

func TestOnlyLaterEditsOfTheStackOutdateARecord(t *testing.T) {
	db, app := stack.Key{Path: "db"}, stack.Key{Path: "app"}
	commits := []string{"merge", "push", "older"}
	for name, c := range map[string]struct {
		base   string
		edited stack.Key
		want   bool
	}{
		"planned before the push":           {base: "older", edited: db, want: true},
		"planned before the last apply":     {base: "oldest", edited: db, want: true},
		"planned with the push":             {base: "push", edited: db},
		"the push has edited another stack": {base: "older", edited: app},
	} {
		r := Reviews{edited: map[string][]stack.Key{"push": {c.edited}}}
		record := shown.Record{Base: c.base, Stacks: map[string][]shown.Change{"db": {{Address: "null_resource.build", Kind: "replace"}}}}
		if got := r.listShown(record, db, commits)[0].PrecedesUnreviewedEdit; got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
