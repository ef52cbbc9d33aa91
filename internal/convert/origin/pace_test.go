package origin

import (
	"encoding/json"
	"fmt"
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestClientKeepsTheAnnouncedRate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer("localhost", "")
		s.observeRateLimit(http.Header{"X-Ratelimit-Limit": {"30"}})
		start := time.Now()
		var requests sync.WaitGroup
		for range 301 {
			requests.Go(func() { _ = s.pace.Wait(t.Context()) })
		}
		requests.Wait()
		if took := time.Since(start); took < 10*time.Second || took > 11*time.Second {
			t.Errorf("301 requests took %s", took)
		}
	})
}

func TestListThatShrinksIsRefused(t *testing.T) {
	t.Parallel()
	total := 102
	_, err := ReadList("workspaces", func(_ string, page any) error {
		total--
		return json.Unmarshal(fmt.Appendf(nil, `{"data":[{}],"meta":{"pagination":{"next-page":%d,"total-count":%d}}}`, 2*(total-100), total), page)
	})
	if err == nil || total != 100 {
		t.Errorf("%v after the total %d", err, total)
	}
}
