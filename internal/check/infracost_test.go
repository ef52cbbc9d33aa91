package check_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/check"
	"github.com/assize-iac/assize/internal/policy"
)

// estimate follows Infracost's schema/infracost.schema.json: amounts are strings or null, a
// resource may lack monthlyCost, and unsupported resources are only counted by type.
const estimate = `{"version": "0.2", "currency": "EUR", "metadata": {"infracostCommand": "breakdown"}, "projects": [{
	"name": "plan.json", "metadata": {"path": "plan.json", "type": "terraform_plan_json"},
	"pastBreakdown": {"resources": [], "totalHourlyCost": null, "totalMonthlyCost": "10.104"},
	"breakdown": {"totalHourlyCost": "0.1", "totalMonthlyCost": "72.9950000000000001", "resources": [
		{"name": "aws_instance.a[0]", "metadata": {}, "monthlyCost": "72", "costComponents": [{"monthlyCost": null, "priceNotFound": false}]},
		{"name": "aws_instance.a[1]", "metadata": {}, "monthlyCost": "0", "subresources": [{"costComponents": [{"priceNotFound": true}]}]},
		{"name": "aws_s3_bucket.null", "metadata": {}, "monthlyCost": null},
		{"name": "aws_s3_bucket.absent", "metadata": {}}]},
	"summary": {"unsupportedResourceCounts": {"aws_new": 2}, "noPriceResourceCounts": {"aws_vpc": 1}}}]}`

func TestInfracost(t *testing.T) {
	p := planOf(t, "", createJSON("aws_instance.a[0]"), createJSON("aws_instance.a[1]"), createJSON("aws_s3_bucket.null"), createJSON("aws_s3_bucket.absent"),
		createJSON("aws_new.x"), changeJSON("aws_new.old", "no-op", "{}", "{}"), createJSON("aws_vpc.free"), createJSON("random_id.local"), createJSON("other_cloud.x"))
	want := &api.Cost{Currency: "EUR", CostEstimate: api.CostEstimate{Prior: "10.10", Proposed: "72.99", Delta: "62.89"}, UnpricedCount: 5,
		Exact:    &api.CostEstimate{Prior: "10.104", Proposed: "72.995", Delta: "62.891"},
		Unpriced: []string{"aws_instance.a[1]", "aws_s3_bucket.null", "aws_s3_bucket.absent", "aws_new.x", "other_cloud.x"}}
	for variant, text := range encodingVariants(estimate) {
		v := check.Verdict(policy.Source{Path: "cost"}, mustParse(t, check.Infracost, text), check.Subject{Plan: p})
		if diff := cmp.Diff(want, v.Cost); diff != "" || v.Outcome != api.Passed {
			t.Error(variant, v.Outcome, diff)
		}
	}
}

func TestInfracostWithoutResources(t *testing.T) {
	got := mustParse(t, check.Infracost, strings.Replace(estimate, `"10.104"`, "null", 1)).Cost
	if got.Prior != "0.00" || got.Delta != "73.00" {
		t.Errorf("got %+v", got)
	}
}

func TestInfracostWarnings(t *testing.T) {
	report := mustParse(t, check.Infracost, strings.Replace(estimate, `"path": "plan.json"`, `"warnings": [{"code": 105, "message": "Missing vars"}]`, 1))
	v := check.Verdict(policy.Source{Path: "cost"}, report, check.Subject{Plan: planOf(t, "")})
	if len(v.Notes) != 1 || !strings.HasSuffix(v.Notes[0], "1 warning: Missing vars") {
		t.Errorf("got %q", v.Notes)
	}
}

func TestUnusableInfracost(t *testing.T) {
	for _, tc := range []struct{ old, new, want string }{
		{`"72.9950000000000001"`, "null", "must be a decimal number"},
		{`"72.9950000000000001"`, `"1e999999999"`, "must be a decimal number"},
		{`"72.9950000000000001"`, "73", "has the wrong type"},
		{`"pastBreakdown"`, `"pastBreakdown": null, "x"`, "no prior cost"},
		{"terraform_plan_json", "terraform_dir", "no prior cost"},
		{`"breakdown": {`, `"x": {`, "no breakdown"},
		{`"path": "plan.json"`, `"errors": [{"code": 102, "message": "cannot parse"}]`, "could not finish: cannot parse"},
		{`"EUR"`, `"<b>"`, "three-letter code"},
		{`"projects": [`, `"projects": [], "x": [`, "no projects"},
		{`"projects"`, `"runs"`, "no JSON object with projects"},
		{estimate, estimate + "\n" + estimate, "more than one estimate"},
	} {
		_, err := check.Parse(check.Infracost, strings.NewReader(strings.Replace(estimate, tc.old, tc.new, 1)))
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%.50s: got %v, want %q", tc.new, err, tc.want)
		}
	}
}

func TestAmountsAddUp(t *testing.T) {
	for _, tc := range []struct{ prior, proposed, want string }{
		{"0", "200.004", "0.00 200.00 200.00 200.004"},
		{"0", "107.98479999999", "0.00 107.98 107.98 107.9848"},
		{"0", "200.0000001", "0.00 200.00 200.00 200.00"},
		{"10.006", "0", "10.01 -10.01 0.00 -10.006"},
		{"1.006", "1.004", "1.00 0.00 1.00 -0.002"},
	} {
		got := mustParse(t, check.Infracost, strings.NewReplacer("10.104", tc.prior, "72.9950000000000001", tc.proposed).Replace(estimate)).Cost
		if got.Prior+" "+got.Delta+" "+got.Proposed+" "+got.Estimate(planOf(t, "")).Amounts().Delta != tc.want {
			t.Errorf("got %+v, want %s", got, tc.want)
		}
	}
}
