package web

import (
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) rolloutApplyRoutes() []route {
	const one = orgRoute + "/rollouts/{rollout}"
	return []route{
		postRoute(one+"/apply", s.applyRollout, s.showRollout),
		postRoute(one+"/approve", s.approveRollout, s.showRollout),
	}
}

// AwaitsApply reports whether the rollout is of a default branch and has plans to apply. A pull
// request's rollout is applied on the forge.
func (v rolloutView) AwaitsApply() bool {
	return v.Kind == v1.RolloutPush && (v.Status == v1.RolloutPlanned || v.Status == v1.RolloutFailed) && len(v.PlannedKeys())+len(v.Releases) > 0
}

// PlannedKeys returns the stacks with changes to apply that are not held.
func (v rolloutView) PlannedKeys() (keys []string) {
	for _, k := range v.Stacks {
		if k.Skip == nil && (k.Status == api.StackPlanned || k.Status == api.StackConditional) {
			keys = append(keys, k.Key)
		}
	}
	return keys
}

// DestroyedKeys returns the text that confirms the destroy of whole stacks, or "".
func (v rolloutView) DestroyedKeys() string {
	var keys []string
	for _, k := range v.Stacks {
		if k.Operation != nil && k.Operation.Destroy && k.Status != api.StackApplied {
			keys = append(keys, k.Key)
		}
	}
	return strings.Join(keys, ", ")
}

// ApprovedBy reports whether a user has approved the rollout's plans.
func (v rolloutView) ApprovedBy(user string) bool {
	return slices.ContainsFunc(v.Approvers, func(a v1.Approver) bool { return a.ID == user })
}

func (s *server) applyRollout(r *request) error {
	x, err := s.control.Rollout(r.ctx, r.who, r.PathValue("rollout"))
	if err != nil {
		return err
	}
	in := v1.ApplyRollout{Rollout: x.ID}
	if release := r.formField("release"); release != "" {
		number, err := strconv.Atoi(release)
		if err != nil {
			return problem.New(api.Invalid, "invalid release %.20q: must be the number of a pull request", release)
		}
		in.Releases = []int{number}
	}
	if environment := r.formField("environment"); environment != "" {
		in.Environments = []string{environment}
	}
	if keys := (rolloutView{Rollout: x}).DestroyedKeys(); keys != "" && r.formField("destroyed") != keys {
		return problem.New(api.Invalid, "this rollout destroys the resources of %s", keys).WithHint("type %s to confirm", keys)
	}
	return r.finishForm(s.control.ApplyRollout(r.ctx, r.who, in), "/rollouts/"+x.ID, "Apply requested.")
}

func (s *server) approveRollout(r *request) error {
	id := r.PathValue("rollout")
	return r.finishForm(s.control.ApproveRollout(r.ctx, r.who, id), "/rollouts/"+id, "Approval sent.")
}
