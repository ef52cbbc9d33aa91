package control

import (
	"testing"

	"github.com/assize-iac/assize/internal/server/postgres"
)

func TestChooseClaimStep(t *testing.T) {
	const (
		behind   = `{"database":"a","generation":1,"renewals":4}`
		level    = `{"database":"a","generation":1,"renewals":5}`
		ahead    = `{"database":"a","generation":1,"renewals":6}`
		replaced = `{"database":"original","generation":0,"renewals":9}`
		original = `{"database":"original","generation":0,"renewals":10}`
		copied   = `{"database":"copy","generation":2,"renewals":3}`
	)
	for _, c := range []struct {
		name, stored, held string
		paused             bool
		want               claimStep
	}{
		{name: "first start", want: renewClaim},
		{name: "restart", stored: level, want: renewClaim},
		{name: "crash between the two writes, or a slower replica", stored: behind, want: renewClaim},
		{name: "restored snapshot", stored: ahead, want: succeedClaim},
		{name: "failover that lost commits", stored: ahead, held: "a", want: succeedClaim},
		{name: "snapshot from before an earlier restore", stored: copied, want: succeedClaim},
		{name: "such a snapshot under a running replica", stored: copied, held: "copy", want: succeedClaim},
		{name: "damaged claim", stored: "{", held: "a", want: succeedClaim},
		{name: "restored backup with the original's ID", stored: level, paused: true, want: succeedClaim},
		{name: "paused", stored: replaced, paused: true, want: awaitResume},
		{name: "paused with a new store", paused: true, want: awaitResume},
		{name: "resumed", stored: replaced, want: renewClaim},
		{name: "drill beside its original", stored: original, held: "a", want: succeedClaim},
		{name: "original beside a drill", stored: copied, held: "a", want: renewClaim},
	} {
		db := postgres.Claimant{StoreClaim: postgres.StoreClaim{Database: "a", Generation: 1, Renewals: 5}, Replaces: []byte(replaced), Paused: c.paused}
		if got, _ := chooseClaimStep([]byte(c.stored), db, c.held); got != c.want {
			t.Errorf("%s: step %d, want %d", c.name, got, c.want)
		}
	}
}
