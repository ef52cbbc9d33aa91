package lfs_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/lfs"
	"github.com/assize-iac/assize/internal/support/problem"
)

type object = map[string]any

// startServer starts an LFS server whose objects behave as their IDs say. The content of each is
// the Authorization header that its download had.
func startServer(t *testing.T) (url string) {
	echo := func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Header.Get("Authorization")) }
	storage, mux := httptest.NewServer(http.HandlerFunc(echo)), http.NewServeMux()
	forge := httptest.NewServer(mux)
	t.Cleanup(storage.Close)
	t.Cleanup(forge.Close)
	mux.HandleFunc("GET /object", echo)
	mux.Handle("GET /redirect", http.RedirectHandler(storage.URL, http.StatusFound))
	mux.Handle("POST /moved/objects/batch", http.RedirectHandler("/lfs/objects/batch", http.StatusTemporaryRedirect))
	mux.HandleFunc("POST /lfs/objects/batch", func(w http.ResponseWriter, r *http.Request) {
		var batch struct{ Objects []object }
		if json.NewDecoder(r.Body).Decode(&batch) != nil || len(batch.Objects) > 100 || r.Header.Get("Authorization") != "secret" {
			http.Error(w, "refused", http.StatusForbidden)
			return
		}
		for _, o := range batch.Objects {
			action := object{"href": forge.URL + "/object"}
			switch o["oid"] {
			case "external":
				action = object{"href": storage.URL}
			case "repeated":
				action = object{"href": storage.URL, "header": object{"authorization": "secret"}}
			case "signed":
				action = object{"href": storage.URL, "header": object{"Authorization": "signature"}}
			case "redirected":
				action = object{"href": forge.URL + "/redirect"}
			case "expired":
				action = object{"href": forge.URL + "/expired?signature"}
			case "absent":
				o["error"] = object{"code": 404}
				continue
			}
			o["actions"] = object{"download": action}
		}
		_ = json.NewEncoder(w).Encode(object{"objects": batch.Objects}) // the client reports a failure
	})
	return forge.URL
}

func TestCredentialsStayOnTheForge(t *testing.T) {
	want := map[string]string{"external": "", "repeated": "", "redirected": "", "signed": "signature"}
	for i := range 101 {
		want[fmt.Sprint(i)] = "secret"
	}
	sizes := map[string]int64{}
	for id := range want {
		sizes[id] = 1
	}
	var got sync.Map
	err := lfs.Client{Endpoint: startServer(t) + "/lfs", Authorization: "secret"}.Download(t.Context(), sizes, func(id string, content io.Reader) error {
		text, err := io.ReadAll(content)
		got.Store(id, string(text))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for id, header := range want {
		if sent, _ := got.Load(id); sent != header {
			t.Errorf("%s: sent %q, want %q", id, sent, header)
		}
	}
}

func TestFailures(t *testing.T) {
	url := startServer(t)
	for _, c := range []struct {
		path, authorization, id, message string
		code                             api.Code
	}{
		{"/lfs", "secret", "absent", "object absent is not on", api.NotFound},
		{"/lfs", "secret", "expired", "404", api.Refused},
		{"/lfs", "", "a", "403", api.Refused},
		{"/moved", "secret", "a", "307", api.Refused},
	} {
		client := lfs.Client{Endpoint: url + c.path, Authorization: c.authorization}
		err := client.Download(t.Context(), map[string]int64{c.id: 1}, func(string, io.Reader) error { return nil })
		if err == nil || problem.Code(err) != c.code || !strings.Contains(err.Error(), c.message) || strings.Contains(err.Error(), "signature") {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
