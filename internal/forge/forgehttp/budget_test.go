package forgehttp

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A limitedForge allows a number of requests in each window. Its clock is wrong.
type limitedForge struct {
	prefix string // of the headers
	limit  int
	window time.Duration

	mu      sync.Mutex
	counts  map[time.Time]int
	refused int
}

func (f *limitedForge) serve(w http.ResponseWriter, _ *http.Request) {
	f.mu.Lock()
	now := time.Now().Add(-90 * time.Second)
	reset := now.Truncate(f.window).Add(f.window)
	f.counts[reset]++
	left := f.limit - f.counts[reset]
	if left < 0 {
		f.refused++
	}
	f.mu.Unlock()

	time.Sleep(20 * time.Millisecond)
	w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
	w.Header().Set(f.prefix+"RateLimit-Limit", strconv.Itoa(f.limit))
	w.Header().Set(f.prefix+"RateLimit-Remaining", strconv.Itoa(max(left, 0)))
	w.Header().Set(f.prefix+"RateLimit-Reset", strconv.FormatInt(reset.Unix(), 10))
	if left < 0 {
		w.WriteHeader(http.StatusTooManyRequests)
	}
}

// sendPass sends up to n requests in one pass, and returns how many were answered.
func sendPass(transport *Transport, repository, method string, n int) (int, error) {
	ctx, end := BeginPass(context.Background(), repository)
	defer end()
	for i := range n {
		if _, err := transport.RoundTrip(httptest.NewRequestWithContext(ctx, method, fmt.Sprint("/", i), nil)); err != nil {
			return i, err
		}
	}
	return n, nil
}

func TestBusyRepositoryLeavesRoomForAnother(t *testing.T) {
	for seed := range uint64(6) {
		synctest.Test(t, func(t *testing.T) {
			forge := &limitedForge{prefix: []string{"", "X-"}[seed%2], limit: 100 * int(1+seed/2), window: time.Minute, counts: map[time.Time]int{}}
			transport := &Transport{Next: handlerTransport(forge.serve)}
			end := time.Now().Add(5 * time.Minute)
			var group sync.WaitGroup
			defer group.Wait()
			if _, err := sendPass(transport, "quiet", "GET", 1); err != nil {
				t.Fatal(err)
			}

			for worker := range uint64(8) {
				random := rand.New(rand.NewPCG(seed, worker))
				group.Go(func() {
					for time.Now().Before(end) {
						n := 1 + random.IntN(2*passRequests)
						sent, err := sendPass(transport, "busy", "GET", n)
						if err != nil && sent%passRequests != 0 {
							t.Errorf("seed %d: a pass was stopped after %d requests: %v", seed, sent, err)
						}
						resume, _ := ResumeTime(err)
						time.Sleep(time.Until(resume))
					}
				})
			}

			random := rand.New(rand.NewPCG(seed, 8))
			for time.Now().Before(end) {
				time.Sleep(time.Minute + time.Duration(random.IntN(20))*time.Second)
				if _, err := sendPass(transport, "quiet", "GET", passRequests); err != nil {
					t.Errorf("seed %d: the quiet repository had to wait: %v", seed, err)
				}
			}
			group.Wait()
			sent := 0
			for _, n := range forge.counts {
				sent += n
			}
			if forge.refused > 0 || sent < 5*forge.limit/2 {
				t.Errorf("seed %d: %d of %d requests were refused, with %d allowed a minute", seed, forge.refused, sent, forge.limit)
			}
		})
	}
}

func TestOnlyRepositoryGetsTheWholeQuota(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		forge := &limitedForge{prefix: "X-", limit: 500, window: 24 * time.Hour, counts: map[time.Time]int{}}
		sent, err := sendPass(&Transport{Next: handlerTransport(forge.serve)}, "only", "GET", 600)
		if _, isLimited := ResumeTime(err); !isLimited || forge.refused > 0 || sent < forge.limit-passRequests-gitRequests {
			t.Errorf("sent %d requests, of which %d were refused: %v", sent, forge.refused, err)
		}
	})
}

func TestHourlyPosts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		transport := &Transport{HourlyPosts: 90, Next: handlerTransport(func(http.ResponseWriter, *http.Request) {})}
		for i, step := range []struct {
			after              time.Duration
			repository, method string
			want               int
		}{
			{0, "quiet", "GET", 100},
			{0, "busy", "POST", 61},
			{time.Minute, "busy", "PATCH", 100},
			{0, "quiet", "POST", 20},
			{59 * time.Minute, "busy", "POST", 47},
		} {
			time.Sleep(step.after)
			if sent, _ := sendPass(transport, step.repository, step.method, 100); sent != step.want {
				t.Errorf("step %d sent %d requests, want %d", i, sent, step.want)
			}
		}
	})
}
