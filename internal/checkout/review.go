package checkout

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/report"
	"github.com/assize-iac/assize/internal/report/group"
	"github.com/assize-iac/assize/internal/report/review"
	"github.com/assize-iac/assize/internal/runner/disk"
	"github.com/assize-iac/assize/internal/runner/privatedir"
)

// DescribePlan returns a plan of the stack as the readers of a pull request may see it, and adds its changes to diffs.
func (j *Job) DescribePlan(p *plan.Plan, verdicts []api.Verdict, diffs group.Diffs) v1.RolloutStack {
	secrets := p.ExceptClearText(j.Stack.Secrets.Given())
	masked := p.WithSecrets(secrets)
	items := review.Items(masked, nil, review.Options{Folds: true, Scrub: plan.Scrubber(secrets, masked)})

	s := v1.RolloutStack{Key: j.Key.String(), Status: api.StackPlanned, Summary: new(p.Summary()), Moves: p.Flags.Moves, Cost: api.CostOf(verdicts)}
	s.Review = &v1.StackReview{Changes: diffs.Add(items, j.SummaryOnly())}
	if len(items) == 0 {
		s.Status = api.StackUnchanged
	}
	report.StoreFindings(&s, report.FindingLines(verdicts))
	return s
}

// A DeniedReview is all that is kept of a plan that a policy has denied. It has no secrets.
type DeniedReview struct {
	Stack v1.RolloutStack `json:"stack"`
	Diffs group.Diffs     `json:"diffs"`
}

func (j *Job) deniedReviewName() string {
	return j.Config.PlanOwner.FileName(fmt.Sprintf("denied-%.8x.json", sha256.Sum256([]byte(j.Key.String()))))
}

// forgetDeniedReview removes the review of the stack's former plan. There is usually none, so errors are ignored.
func (j *Job) forgetDeniedReview() {
	_ = os.Remove(filepath.Join(privatedir.Of(j.Config.Root), j.deniedReviewName()))
}

// storeDeniedReview keeps the review of a denied plan, which is not saved itself.
func (j *Job) storeDeniedReview(p *plan.Plan, verdicts []api.Verdict) {
	denied := DeniedReview{Diffs: group.Diffs{}}
	denied.Stack = j.DescribePlan(p, verdicts, denied.Diffs)
	denied.Stack.Status = api.StackRefused
	data, err := json.Marshal(denied)
	if err == nil {
		_, err = privatedir.Create(j.Config.Root)
	}
	if err == nil {
		err = disk.WriteFile(filepath.Join(privatedir.Of(j.Config.Root), j.deniedReviewName()), data)
	}
	if err != nil {
		j.warn("assize show will not have the denied plan's review: " + err.Error())
	}
}

// ReadDeniedReview returns the review of the stack's last plan, if a policy has denied that plan.
func (j *Job) ReadDeniedReview() (denied DeniedReview, found bool) {
	data, err := privatedir.ReadFile(j.Config.Root, j.deniedReviewName())
	if err != nil {
		return denied, false
	}
	err = json.Unmarshal(data, &denied)
	return denied, err == nil && denied.Stack.Review != nil
}
