package comment_test

import (
	"strings"
	"testing"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/report/comment"
)

func TestCostAndHookSections(t *testing.T) {
	app := &api.Cost{Currency: "USD", CostEstimate: api.CostEstimate{Prior: "10.00", Proposed: "30.10", Delta: "20.10"}, Unpriced: []string{"bucket.b"}, UnpricedCount: 3}
	db := &api.Cost{Currency: "USD", CostEstimate: api.CostEstimate{Prior: "25.20", Proposed: "0.00", Delta: "-25.20"}}
	text := comment.PullRequest(v1.Rollout{Cost: api.TotalCost([]*api.Cost{app, db, nil}), Stacks: []v1.RolloutStack{
		{Key: "app", Cost: app, Sections: []api.HookSection{{Hook: "post-plan", Text: "```\n@all <img>"}}}, {Key: "db", Cost: db}, {Key: "dns"}}})
	for _, want := range []string{
		"**Monthly cost:** -5.10 USD (35.20 → 30.10), without 3 unpriced resources and 1 unestimated stack\n",
		"! +20.10 USD (10.00 → 30.10), without 3 unpriced resources\n  no price: bucket.b\n  no price: 2 more resources\n",
		"! -25.20 USD (25.20 → 0.00)\n",
		"@@ Notes from hooks @@\n# post-plan\n  ```\n  @all <img>\n````\n",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in:\n%s", want, text)
		}
	}
	if total := api.TotalCost([]*api.Cost{app, {Currency: "EUR"}}); total != nil {
		t.Errorf("two currencies add up to %v", total)
	}
}
