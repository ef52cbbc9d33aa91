//go:build e2e

package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/compare"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/tools/moto"
)

// TestReviewCoversAWSPlan compares plans from before and after a colleague applies another tag,
// rule, policy statement and resource. The cases share plans, because the provider starts slowly.
func TestReviewCoversAWSPlan(t *testing.T) {
	t.Parallel()
	d := &deployment{t: t, dir: t.TempDir(), env: testEnvironment(t, tofu)}
	d.check(os.CopyFS(d.dir, os.DirFS("testdata/cover")))
	aws, err := moto.Start(installedPath(t, "../.bin/e2e/moto"))
	d.check(err)
	t.Cleanup(aws.Stop)
	d.setenv(aws.Env()...)
	d.setenv("HOME=" + d.dir)
	d.run(tofu.path, "init")
	d.run(tofu.path, "apply", "-auto-approve", `-var=authors=["base"]`)
	reviewed := d.decodeNewPlan(`-var=authors=["base","author"]`)
	d.run(tofu.path, "apply", "-auto-approve", `-var=authors=["base","colleague"]`)

	const everyone = `-var=authors=["base","colleague","author"]`
	merged := d.decodeNewPlan(everyone)
	if compare.Replan(reviewed, merged).Equal {
		t.Fatal("the colleague's edits did not change the plan")
	}
	checkUncovered(t, reviewed, merged)

	edited := d.decodeNewPlan(everyone, "-var=password=canary-edited", "-var=setting_name=renamed")
	checkUncovered(t, reviewed, edited, "update aws_ssm_parameter.password", "replace aws_ssm_parameter.setting")
}

func (d *deployment) decodeNewPlan(flags ...string) *plan.Plan {
	d.run(tofu.path, append([]string{"plan", "-out=saved.tfplan"}, flags...)...)
	p, err := plan.Decode([]byte(d.run(tofu.path, "show", "-json", "saved.tfplan")))
	d.check(err)
	return p
}

func checkUncovered(t *testing.T, reviewed, current *plan.Plan, want ...string) {
	t.Helper()
	found := compare.Uncovered(reviewed, current)
	items := review.Compare(found, "reviewed", "now", review.Options{})
	var got []string
	for _, item := range items {
		got = append(got, item.Label+" "+item.Address)
	}
	if !slices.Equal(got, want) || found.Equal != (len(want) == 0) {
		t.Errorf("got uncovered changes %q, want %q:\n%s", got, want, plan.Quote(found))
	}
	if shown := plan.Quote(found) + plan.Quote(items); strings.Contains(shown, "canary") {
		t.Errorf("the result has a secret:\n%s", shown)
	}
}
