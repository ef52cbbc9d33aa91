package daytona

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/executor"
)

const (
	started   = "started"
	destroyed = "destroyed"

	attemptLabel = "assize-attempt"
	runLabel     = "assize-run"
)

type sandbox struct {
	ID, Name, Target    string
	Labels              map[string]string
	State, DesiredState string
	ToolboxProxyURL     string
}

func (box sandbox) isHalted() bool {
	return slices.Contains([]string{"stopped", "paused", "archiving", "archived", "error", "build_failed"}, box.State)
}

func (box sandbox) describeState() string {
	return fmt.Sprintf("the Daytona sandbox is in state %q; see Daytona's dashboard", box.State)
}

func sandboxName(s executor.Sandbox) string {
	return "assize-" + strings.ReplaceAll(s.Attempt, "_", "-")
}

func sandboxLabels(s executor.Sandbox) map[string]string {
	all := map[string]string{attemptLabel: s.Attempt, "assize-organisation": s.Organisation, "assize-phase": string(s.Phase)}
	if s.Run != "" {
		all[runLabel] = s.Run
	}
	return all
}

// belongsTo reports whether a Daytona sandbox has the ID, name and labels of an attempt's sandbox. The name is ignored
// during a deletion, because Daytona renames a sandbox that it is deleting.
func (box sandbox) belongsTo(s executor.Sandbox) bool {
	for key, value := range sandboxLabels(s) {
		if box.Labels[key] != value {
			return false
		}
	}
	return identifier().MatchString(box.ID) && (s.ID == "" || box.ID == s.ID) && (box.Name == sandboxName(s) || box.DesiredState == destroyed)
}

func mismatchError(s executor.Sandbox) error {
	return problem.New(api.Conflict, "the ID, name, labels or region of Daytona sandbox %s do not match its attempt", sandboxName(s)).
		WithHint("inspect and delete it in Daytona's dashboard")
}

// provisionSandbox creates the sandbox. Names are unique, so a repeated request cannot create a second one.
func (b *Backend) provisionSandbox(ctx context.Context, s executor.Sandbox) (box sandbox, err error) {
	// Daytona considers a sandbox idle even while a process runs in it, so auto-stop is set to a time after the kill time.
	// Auto-stop only limits the cost of a sandbox whose server was lost.
	in := object{"name": sandboxName(s), "labels": sandboxLabels(s), "target": b.options.Region, "snapshot": b.options.Snapshot, "public": false,
		"autoStopInterval": max(0, int(time.Until(killTime(s)).Minutes())) + 5, "autoDeleteInterval": -1}
	err = retryStep(ctx, func() error {
		// Do not cancel the request with ctx. An abandoned request could create the sandbox after Delete has found no
		// sandbox.
		uncanceled, cancel := context.WithTimeout(context.WithoutCancel(ctx), 2*time.Minute)
		defer cancel()
		err := b.callAPI(uncanceled, "POST", b.options.URL+"/sandbox", in, &box)
		if err == nil {
			return nil
		}
		// Creating the sandbox may have failed only because an earlier try succeeded, and took its name or the last of
		// the quota. So look for that sandbox.
		if found, failed := b.findSandbox(ctx, s); failed == nil && found.State != destroyed {
			box = found
			return nil
		}
		if hasStatus(err, http.StatusConflict) {
			return problem.New(api.Unavailable, "Daytona has created the sandbox but does not show it yet")
		}
		return err
	})
	if r, ok := errors.AsType[*refusal](err); ok {
		return box, problem.New(api.Refused, "Daytona refused to create a sandbox in region %s: %.300q", b.options.Region, r.Message).
			WithHint("ask the operator to check the API key, region, snapshot and quota")
	}
	if err == nil && !box.belongsTo(s) {
		err = mismatchError(s)
	}
	return box, err
}

func (b *Backend) awaitStart(ctx context.Context, s executor.Sandbox) (box sandbox, err error) {
	err = pollUntil(ctx, func() (_ bool, err error) {
		box, err = b.inspectSandbox(ctx, s)
		return box.State == started || box.State == destroyed || box.isHalted(), err
	})
	if err == nil && box.State != started {
		err = problem.New(api.Unavailable, "%s", box.describeState())
	}
	return box, err
}

// inspectSandbox returns an attempt's sandbox. It fails if the sandbox's ID, name, labels or region do
// not match the attempt.
func (b *Backend) inspectSandbox(ctx context.Context, s executor.Sandbox) (sandbox, error) {
	box, err := b.findSandbox(ctx, s)
	if err == nil && box.State != destroyed && (!box.belongsTo(s) || box.Target != b.options.Region) {
		err = mismatchError(s)
	}
	return box, err
}

// findSandbox looks up an attempt's sandbox. If none exists, the result has the state "destroyed". A 404 is confirmed with
// a search by label, because a wrong URL also gives a 404, and so does the name of a sandbox that is being deleted.
func (b *Backend) findSandbox(ctx context.Context, s executor.Sandbox) (box sandbox, err error) {
	if err := b.callAPI(ctx, "GET", b.options.URL+"/sandbox/"+url.PathEscape(cmp.Or(s.ID, sandboxName(s))), nil, &box); !hasStatus(err, http.StatusNotFound) {
		return box, err
	}
	return b.findByLabel(ctx, attemptLabel, s.Attempt)
}

// findByLabel returns a live sandbox that has a label. If none exists, the result has the state "destroyed".
func (b *Backend) findByLabel(ctx context.Context, label, value string) (sandbox, error) {
	filter, _ := json.Marshal(map[string]string{label: value}) // strings always encode
	var page struct {
		Items      []sandbox
		NextCursor string
	}
	if err := b.callAPI(ctx, "GET", b.options.URL+"/sandbox?limit=100&labels="+url.QueryEscape(string(filter)), nil, &page); err != nil {
		return sandbox{}, err
	}
	for _, box := range page.Items {
		if box.State != destroyed {
			return box, nil
		}
	}
	if page.Items == nil || page.NextCursor != "" {
		return sandbox{}, problem.New(api.Unavailable, "Daytona returned an incomplete list of sandboxes")
	}
	return sandbox{State: destroyed}, nil
}

// HasSandbox reports whether any region has a live sandbox with a run's label.
func (b *Backend) HasSandbox(ctx context.Context, run string) (bool, error) {
	box, err := b.findByLabel(ctx, runLabel, run)
	return box.State != destroyed, err
}

func (b *Backend) stopSandbox(ctx context.Context, box sandbox) error {
	return b.requestTransition(ctx, "POST", box.ID+"/stop?force=true")
}

// requestTransition asks Daytona to stop or delete a sandbox. Daytona refuses while another change of state is in
// progress, so refusals are ignored, and callers repeat the request until they see the new state.
func (b *Backend) requestTransition(ctx context.Context, method, path string) error {
	err := b.callAPI(ctx, method, b.options.URL+"/sandbox/"+path, nil, nil)
	if hasStatus(err, http.StatusBadRequest, http.StatusNotFound, http.StatusConflict) {
		return nil
	}
	return err
}
