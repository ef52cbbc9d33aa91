package forgehttp

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h(w, r)
	return w.Result(), nil
}

func TestWaiting(t *testing.T) {
	reset := fmt.Sprint(time.Date(2000, 1, 1, 0, 5, 0, 0, time.UTC).Unix()) // synctest starts at midnight
	for name, c := range map[string]struct {
		status  int
		body    string
		header  map[string]string
		seconds []int // at which writes reach the forge
	}{
		"pace":        {201, "", nil, []int{0, 1, 2}},
		"forbidden":   {403, "not accessible", nil, []int{0, 1}},
		"retry-after": {429, "", map[string]string{"Retry-After": "7", "X-RateLimit-Remaining": "0", "X-RateLimit-Reset": reset}, []int{0, 7, 14}},
		"primary":     {403, "API rate limit exceeded", map[string]string{"X-RateLimit-Remaining": "0", "X-RateLimit-Reset": reset}, []int{0, 300}},
		"secondary":   {403, "secondary rate limit", map[string]string{"X-RateLimit-Remaining": "9", "X-RateLimit-Reset": reset}, []int{0, 60, 180}},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, got := time.Now(), []int{}
			transport := &Transport{Pace: time.Second, Next: handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
				got = append(got, int(time.Since(start).Seconds()))
				for key, value := range c.header {
					w.Header().Set(key, value)
				}
				http.Error(w, c.body, c.status)
			})}
			for len(got) < len(c.seconds) {
				if _, err := transport.RoundTrip(httptest.NewRequest("POST", "/", nil)); err != nil {
					time.Sleep(time.Second)
				}
			}
			if !slices.Equal(got, c.seconds) {
				t.Errorf("%s: sent at %v, want %v", name, got, c.seconds)
			}
		})
	}
}

func TestQueriesAreNotPaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		transport := &Transport{Pace: time.Second, Next: handlerTransport(func(http.ResponseWriter, *http.Request) {})}
		write := []string{"/repos/acme/graphql/issues"}
		for _, path := range slices.Concat(write, slices.Repeat([]string{"/graphql", "/api/graphql"}, 50), write) {
			if _, err := transport.RoundTrip(httptest.NewRequest("POST", path, nil)); err != nil {
				t.Fatal(err)
			}
		}
		if took := time.Since(start); took != time.Second {
			t.Errorf("two writes and 100 queries took %v, want 1s", took)
		}
	})
}
