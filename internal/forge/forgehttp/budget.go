package forgehttp

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"time"
)

const (
	// passRequests is what a pass sets aside before it starts, so that an ordinary one is not stopped halfway. A longer
	// pass does so repeatedly.
	passRequests = 15
	// gitRequests is kept free for Git, whose requests GitLab counts too.
	gitRequests = 5
)

// hasShare is the rule that keeps one repository from stalling the others: it may use twice as much as it leaves.
func hasShare(used, left int) bool { return used <= 2*left }

// A budget divides a quota among repositories. The forge's headers describe the quota, so it follows the account's plan,
// and includes the requests of other replicas.
type budget struct {
	window    string // the forge's own name for the end of the window
	reset     time.Time
	limit     int // 0 until the forge has reported a quota
	remaining int // the lowest number that the forge has reported in the window
	sending   int // requests without a response
	used      map[string]int
	reserved  map[*pass]int
	seen      map[string]time.Time // the last request of each repository
}

// admit reports whether a request may be sent, or else returns the time at which to try again.
func (b *budget) admit(p *pass, now time.Time) (retry time.Time, ok bool) {
	if p == nil { // a job or a person is waiting, and a forge may only delay such a request
		return now, true
	}
	isCurrent := now.Before(b.reset)
	if !isCurrent {
		b.remaining = b.limit
		clear(b.used)
	}
	if isCurrent && b.remaining <= b.sending {
		return b.reset, false
	}

	if b.seen == nil {
		b.seen = map[string]time.Time{}
		b.reserved = map[*pass]int{}
	}
	b.seen[p.repository] = now
	maps.DeleteFunc(b.reserved, func(p *pass, n int) bool { return n == 0 || p.ended.Load() })
	if b.reserved[p] == 0 {
		if isCurrent && !b.canReserve(p.repository, now, nil) {
			return b.reset, false
		}
		if b.limit > 0 && len(b.reserved) > 0 && !b.canReserve(p.repository, now, b.reserved) {
			return now.Add(time.Second), false // the running passes may need less than they have set aside
		}
		b.reserved[p] = passRequests
	}
	b.reserved[p]--
	return now, true
}

func (b *budget) canReserve(repository string, now time.Time, reserved map[*pass]int) bool {
	used := b.used[repository]
	left := b.remaining - b.sending - gitRequests - passRequests
	for p, n := range reserved {
		left -= n
		if p.repository == repository {
			used += n
		}
	}
	return left >= 0 && (hasShare(used, left) || !b.isShared(now))
}

// isShared reports whether several repositories have used the quota in the last day.
func (b *budget) isShared(now time.Time) bool {
	maps.DeleteFunc(b.seen, func(_ string, last time.Time) bool { return now.Sub(last) > 24*time.Hour })
	return len(b.seen) > 1
}

// observe reads the quota from a response's header, with GitHub's or GitLab's names.
func (b *budget) observe(p *pass, h http.Header, now time.Time) {
	window := cmp.Or(h.Get("X-RateLimit-Reset"), h.Get("RateLimit-Reset"))
	reset, errReset := strconv.ParseInt(window, 10, 64)
	remaining, errRemaining := strconv.Atoi(cmp.Or(h.Get("X-RateLimit-Remaining"), h.Get("RateLimit-Remaining")))
	if errReset != nil || errRemaining != nil {
		return
	}

	if window != b.window || !now.Before(b.reset) {
		forgeTime, err := http.ParseTime(h.Get("Date")) // the forge's clock may differ
		if err != nil {
			forgeTime = now
		}
		b.window = window
		b.reset = now.Add(min(time.Unix(reset, 0).Sub(forgeTime), time.Hour))
		b.remaining = remaining + 1
		b.limit, _ = strconv.Atoi(cmp.Or(h.Get("X-RateLimit-Limit"), h.Get("RateLimit-Limit"))) // a missing limit is unknown
		b.used = map[string]int{}
	}
	if p != nil && remaining != b.remaining { // GitHub does not count a 304 response
		b.used[p.repository]++
	}
	b.remaining = min(b.remaining, remaining)
}

// A creation is a request that has created content, such as a comment.
type creation struct {
	repository string
	time       time.Time
}

// creations keeps an hourly limit that the forge publishes, but does not report in its headers. The oldest is first.
type creations []creation

// admit counts a creation, or returns the time at which to try again.
func (all *creations) admit(repository string, limit int, isShared bool, now time.Time) (retry time.Time, ok bool) {
	*all = slices.DeleteFunc(*all, func(c creation) bool { return now.Sub(c.time) >= time.Hour })
	used := 0
	for _, c := range *all {
		if c.repository == repository {
			used++
		}
	}
	if left := limit - len(*all); left <= 0 || (isShared && !hasShare(used, left)) {
		return (*all)[0].time.Add(time.Hour), false
	}
	*all = append(*all, creation{repository, now})
	return now, true
}
