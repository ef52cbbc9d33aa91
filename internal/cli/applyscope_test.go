package cli

import (
	"testing"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/checkout"
)

func TestDecideScope(t *testing.T) {
	update := checkout.OlderPlan{Key: "dns", Changes: api.Summary{Update: 1}}
	replacement := checkout.OlderPlan{Key: "prod", Changes: api.Summary{Replace: 1, Destroy: 1}}
	harmless := []checkout.OlderPlan{update}
	harmful := []checkout.OlderPlan{update, replacement}
	for _, tc := range []struct {
		name   string
		scope  checkout.ApplyScope
		canAsk bool
		want   scopeDecision
	}{
		{name: "only the last plan", scope: checkout.ApplyScope{Pending: true}, canAsk: true, want: applyLast},
		{name: "the last plan finishes the rollout", scope: checkout.ApplyScope{Pending: true, Member: true}, canAsk: true, want: applyRollout},
		{name: "the rollout was confirmed", scope: checkout.ApplyScope{Pending: true, Resuming: true}, canAsk: true, want: applyRollout},
		{name: "the apply of the last plan has failed", scope: checkout.ApplyScope{LaterPlan: checkout.LaterPlan{Unfinished: true}}, want: applyLast},
		{name: "nothing is saved", want: applyRollout},
		{name: "an update at a terminal", scope: checkout.ApplyScope{Pending: true, Older: harmless}, canAsk: true, want: askOlder},
		{name: "an update in a script", scope: checkout.ApplyScope{Pending: true, Older: harmless}, want: applyRollout},
		{name: "a replacement at a terminal", scope: checkout.ApplyScope{Older: harmful}, canAsk: true, want: askOlder},
		{name: "a replacement in a script", scope: checkout.ApplyScope{Pending: true, Member: true, Older: harmful}, want: refuseOlder},
	} {
		if got := decideScope(tc.scope, tc.canAsk); got != tc.want {
			t.Errorf("%s: got %d, want %d", tc.name, got, tc.want)
		}
	}
}
