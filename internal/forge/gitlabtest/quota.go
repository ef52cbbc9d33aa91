package gitlabtest

import (
	"net/http"
	"slices"
	"strconv"
	"time"
)

// A Limit is a number of requests that one user may send in each period, to the API and to Git together.
type Limit struct {
	Requests int
	Period   time.Duration
}

// FreePlan returns the limits of GitLab.com's Free plan.
func FreePlan() []Limit { return []Limit{{100, time.Minute}, {5000, time.Hour}} }

// defaultLimits returns the limit that GitLab.com has on every plan.
func defaultLimits() []Limit { return []Limit{{2000, time.Minute}} }

// A Request is one request of a user.
type Request struct {
	Method, Path string
	Time         time.Time
	Refused      bool // for a rate limit
}

// SetLimits replaces the rate limits.
func (s *Server) SetLimits(limits []Limit) {
	defer s.lock()()
	s.limits = limits
}

// Requests returns all requests of a user.
func (s *Server) Requests(login string) []Request {
	defer s.lock()()
	return slices.Clone(s.requests[login])
}

func (s *Server) serveWithinLimits(w http.ResponseWriter, r *http.Request) {
	if !s.admitRequest(r, w.Header()) {
		http.Error(w, "Retry later", http.StatusTooManyRequests)
		return
	}
	s.mux.ServeHTTP(w, r)
}

// admitRequest counts a request in fixed windows, and describes the limit with the fewest requests left. As on GitLab,
// a refused request and a 304 response count too.
func (s *Server) admitRequest(r *http.Request, header http.Header) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	u := s.authenticate(r)
	if u == nil {
		return true
	}

	now := time.Now()
	earlier := s.requests[u.Username]
	var nearest Limit
	var left int
	for i, limit := range s.limits {
		first, _ := slices.BinarySearchFunc(earlier, now.Truncate(limit.Period), func(r Request, start time.Time) int { return r.Time.Compare(start) })
		if remaining := limit.Requests - len(earlier[first:]) - 1; i == 0 || remaining < left {
			nearest, left = limit, remaining
		}
	}
	s.requests[u.Username] = append(earlier, Request{Method: r.Method, Path: r.URL.Path, Time: now, Refused: left < 0})
	if len(s.limits) == 0 {
		return true
	}

	reset := now.Truncate(nearest.Period).Add(nearest.Period)
	header.Set("RateLimit-Limit", strconv.Itoa(nearest.Requests))
	header.Set("RateLimit-Remaining", strconv.Itoa(max(left, 0)))
	header.Set("RateLimit-Reset", strconv.FormatInt(reset.Unix(), 10))
	if left < 0 {
		header.Set("Retry-After", strconv.FormatInt(reset.Unix()-now.Unix(), 10))
	}
	return left >= 0
}
