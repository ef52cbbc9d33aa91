package hosted_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/rollout/hosted"
)

func TestOrderDestroys(t *testing.T) {
	// Each word is a key and then its dependencies. Capitals are destroyed.
	for stacks, want := range map[string]string{
		"A BA CB":  "0C[] 1B[C] 2A[B]",
		"A bA":     "0b[] 1A[b]",
		"a Ba":     "0B[] 1a[B]",
		"a Ba caB": "0a[] 1c[a] 2B[c]",
		"a ba C":   "0C[] 0a[] 1b[a]",
	} {
		r := &hosted.Rollout{}
		for _, s := range strings.Fields(stacks) {
			m := &hosted.Member{RolloutStack: v1.RolloutStack{Key: s[:1], After: strings.Split(s[1:], "")}}
			if m.Key == strings.ToUpper(m.Key) {
				m.Operation = &api.Operation{Destroy: true}
			}
			r.Members = append(r.Members, m)
		}
		r.OrderDestroys()
		var got []string
		for _, m := range r.Members {
			got = append(got, fmt.Sprintf("%d%s%v", m.Wave, m.Key, m.After))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %s, want %s", stacks, got, want)
		}
	}
}
