package servercmd

import (
	"strings"
	"testing"

	v1 "github.com/assize-iac/assize/api/v1"
)

func TestRolloutHeadlineNamesBothParents(t *testing.T) {
	for base, want := range map[string]string{"": " at aaaaaaaa: Ready.", "bbbbbbbbbb": " at aaaaaaaa merged with base bbbbbbbb: Ready."} {
		got := rolloutHeadline(v1.Rollout{Commit: "aaaaaaaaaa", MergedWith: base, Verdict: "Ready"})
		if !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
