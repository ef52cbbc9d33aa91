package checkout

import (
	"fmt"
	"maps"
	"os/user"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/plan"
)

// Audit calls the function change between two entries in the stack's audit log: "begun", and then "done" or
// "failed". The change does not start unless the first entry is on disk. Empty details are left out of the entries.
func (j *Job) Audit(e identity.Entry, labels plan.Labels, change func() error) error {
	e.Principal = identity.Principal{Kind: identity.Person, Name: labels.Actor}
	if u, err := user.Current(); err == nil && labels.Actor == "" {
		e.Principal.Name = u.Username
	}
	e.Detail["reason"], e.Detail["trace"] = labels.Reason, labels.TraceID
	e.Detail["emergency"] = j.driver.Request.Emergency
	maps.DeleteFunc(e.Detail, func(_, value string) bool { return value == "" })
	e.Outcome = "begun"
	if err := j.Stack.Log(e); err != nil {
		return err
	}
	err := change()
	e.Outcome = "done"
	if err != nil {
		e.Outcome = "failed"
	}
	if err := j.Stack.Log(e); err != nil {
		j.notify(Warning(err.Error()))
	}
	return err
}

// describeVerdicts lists each policy with its digest and outcome.
func describeVerdicts(verdicts []api.Verdict) string {
	var all []string
	for _, v := range verdicts {
		all = append(all, fmt.Sprintf("%s (%s) %s", v.Path, v.Digest, v.Outcome))
	}
	return strings.Join(all, "; ")
}
