package main

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdForge starts a forge with the pull requests and comments of both GitHub's and GitLab's API, and sets $FORGE.
// The file $WORK/head-N has the head of request N, and $WORK/comments-N gets its last written comment.
// On GitLab, $WORK/merged-COMMIT has the number of the request that has added a commit. $FORGE/state is a [stateFile].
func cmdForge(ts *testscript.TestScript, _ bool, _ []string) {
	type comment struct {
		ID           int
		Body         string
		User, Author map[string]string
	}
	var mu sync.Mutex
	comments := map[string][]comment{}
	work := ts.Getenv("WORK")
	user := map[string]string{"login": "pipeline", "username": "pipeline"}

	mux := http.NewServeMux()
	mux.HandleFunc("/user", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(user) })
	for _, pattern := range []string{"/repos/a/b", "/projects/{project}"} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprint(w, `{"private": true, "visibility": "private"}`)
		})
	}
	for _, pattern := range []string{"/repos/a/b/pulls/{n}", "/projects/{project}/merge_requests/{n}"} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			head, _ := os.ReadFile(filepath.Join(work, "head-"+r.PathValue("n")))
			fmt.Fprintf(w, `{"sha": %q, "head": {"sha": %[1]q}}`, strings.TrimSpace(string(head)))
		})
	}
	for _, pattern := range []string{"/repos/a/b/issues/{n}/comments", "/projects/{project}/merge_requests/{n}/notes", "/projects/{project}/merge_requests/{n}/notes/{id}"} {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			n := r.PathValue("n")
			if r.Method == http.MethodGet {
				_ = json.NewEncoder(w).Encode(comments[n])
				return
			}
			sent := comment{ID: len(comments[n]) + 1, User: user, Author: user}
			_ = json.NewDecoder(r.Body).Decode(&sent)
			if id, err := strconv.Atoi(r.PathValue("id")); err == nil {
				comments[n][id-1].Body = sent.Body
			} else {
				comments[n] = append(comments[n], sent)
			}
			_ = os.WriteFile(filepath.Join(work, "comments-"+n), []byte(sent.Body), 0o600)
			fmt.Fprint(w, "{}")
		})
	}
	mux.HandleFunc("/projects/{project}/repository/commits/{commit}/merge_requests", func(w http.ResponseWriter, r *http.Request) {
		number, err := os.ReadFile(filepath.Join(work, "merged-"+r.PathValue("commit")))
		if err != nil {
			http.NotFound(w, r)
			return
		}
		fmt.Fprintf(w, `[{"iid": %s, "state": "merged"}]`, number)
	})
	mux.HandleFunc("/repos/a/b/actions/runs/{run}/approvals", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "[]") })
	mux.Handle("/state", stateFile(filepath.Join(work, "state")))
	mux.Handle("/api/v4/", http.StripPrefix("/api/v4", mux))
	server := httptest.NewServer(mux)
	ts.Defer(server.Close)
	ts.Setenv("FORGE", server.URL)
}

// A stateFile is an HTTP backend. Its lock is the file whose name adds .lock.
type stateFile string

func (f stateFile) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the tool reports a failure
	lockFile := string(f) + ".lock"
	lock, errLock := os.ReadFile(lockFile)
	var held, sent struct{ ID string }
	_, _ = json.Unmarshal(lock, &held), json.Unmarshal(body, &sent) // either may be missing

	switch {
	case r.Method == http.MethodGet:
		http.ServeFile(w, r, string(f))
	case r.Method == http.MethodPost:
		_ = os.WriteFile(string(f), body, 0o600)
	case errLock == nil && held.ID != sent.ID:
		w.WriteHeader(http.StatusLocked)
		_, _ = w.Write(lock)
	case r.Method == "LOCK":
		_ = os.WriteFile(lockFile, body, 0o600)
	default:
		_ = os.Remove(lockFile)
	}
}
