package gitea

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"

	"github.com/assize-iac/assize/internal/forge"
)

func TestListCounted(t *testing.T) {
	for name, tc := range map[string]struct {
		items, perPage int
		count          string // the header
		requests       int
	}{
		"none":                  {0, 50, "0", 1},
		"one page":              {3, 50, "3", 1},
		"short pages":           {25, 10, "25", 3},
		"items that are hidden": {3, 50, "4", 2},
		"no count":              {25, 10, "", 4},
		"the count of one page": {70, 50, "50", 3},
	} {
		requests := 0
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests++
			page, _ := strconv.Atoi(r.FormValue("page"))
			w.Header().Set("X-Total-Count", tc.count)
			json.NewEncoder(w).Encode(make([]int, max(0, min(tc.perPage, tc.items-(page-1)*tc.perPage))))
		}))
		h := newHost(forge.Connection{URL: server.URL}, forge.Credentials{Token: "token"}, server.Client().Transport)
		items, err := listCounted[int](t.Context(), h, "/list?")
		server.Close()
		if err != nil || len(items) != tc.items || requests != tc.requests {
			t.Errorf("%s: got %d items in %d requests (%v), want %d in %d", name, len(items), requests, err, tc.items, tc.requests)
		}
	}
}
