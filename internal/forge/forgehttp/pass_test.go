package forgehttp

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

func TestReuseOfReads(t *testing.T) {
	for name, c := range map[string]struct {
		status        int
		between       string
		acceptExpired bool
		isReused      bool
	}{
		"in one pass":              {200, "", false, true},
		"a missing object":         {404, "", false, true},
		"an error":                 {500, "", false, false},
		"after a query":            {200, "query", false, true},
		"after a write":            {200, "write", false, false},
		"after an expiry":          {200, "expire", false, false},
		"after a wait":             {200, "wait", false, false},
		"in the next pass":         {200, "next", true, false},
		"after the pass":           {200, "end", true, false},
		"with another token":       {200, "token", true, false},
		"an accepted expiry":       {200, "expire", true, true},
		"an accepted, but old one": {200, "wait", true, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			version := 0
			transport := &Transport{Next: handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
				version++
				http.Error(w, strconv.Itoa(version), c.status)
			})}
			ctx, end := BeginPass(context.Background(), "repository")
			token := "first"
			send := func(method, path string) string {
				r := httptest.NewRequestWithContext(ctx, method, path, nil)
				r.Header.Set("Authorization", token)
				res, err := transport.RoundTrip(r)
				if err != nil {
					t.Fatal(err)
				}
				body, _ := io.ReadAll(res.Body)
				return res.Status + string(body)
			}

			first := send("GET", "/approvals")
			switch c.between {
			case "query":
				send("POST", "/graphql")
			case "write":
				send("PUT", "/notes/1")
			case "expire":
				ExpireReads(ctx)
			case "wait":
				time.Sleep(reuseMax)
			case "next":
				ctx, _ = BeginPass(ctx, "repository")
			case "end":
				end()
			case "token":
				token = "second"
			}
			if c.acceptExpired {
				ctx = AcceptExpired(ctx)
			}
			if second := send("GET", "/approvals"); (second == first) != c.isReused {
				t.Errorf("%s: read %q, and then %q", name, first, second)
			}
		})
	}
}
