//go:build integration

package pullrequest_test

import (
	"archive/tar"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/identity/mint"
	"github.com/assize-iac/assize/internal/plan"
	"github.com/assize-iac/assize/internal/plan/cause"
	"github.com/assize-iac/assize/internal/plan/codeedit"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// executeAttempts plays executor, runner and tool for the stacks of [stackFile].
func (w *world) executeAttempts(ctx context.Context, runners *sync.WaitGroup) {
	wake, stop := w.store.Listen(postgres.QueueTopic(""))
	defer stop()
	for ctx.Err() == nil {
		token := mint.RunToken()
		a, _ := w.store.ClaimAttempt(ctx, "test", 8, time.Hour, token)
		if a.ID == "" {
			select {
			case <-wake:
			case <-ctx.Done():
			case <-time.After(500 * time.Millisecond):
			}
			continue
		}
		runners.Go(func() {
			result := attempt.Result{Outcome: run.OutcomeSucceeded, OwnBackend: true}
			if err := w.runAttempt(ctx, a, token, &result); err != nil {
				result.Outcome, result.Error = run.OutcomeFailed, err.Error()
			}
			if strings.HasSuffix(result.Error, "killed") {
				result.Outcome = run.OutcomeUncertain
			}
			_, _ = w.control.EndAttempt(ctx, a, result), w.store.ReleaseAttempt(ctx, a) // fails if it was superseded
		})
	}
}

// pauseAt stops the next runner at a point such as "plan net", "grant net" or "apply net".
// The first call of the result waits for that, and the second lets the runner continue.
func (w *world) pauseAt(point string) (step func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	gate := make(chan struct{})
	w.pauses[point] = gate
	return func() {
		w.t.Helper()
		select {
		case gate <- struct{}{}:
		case <-time.After(time.Minute):
			w.t.Fatalf("no runner reached %s", point)
		}
	}
}

func (w *world) reachPoint(ctx context.Context, point string) {
	w.mu.Lock()
	gate := w.pauses[point]
	delete(w.pauses, point)
	w.mu.Unlock()
	for i := 0; gate != nil && i < 2; i++ {
		select {
		case <-gate:
		case <-ctx.Done():
		}
	}
}

func (w *world) setCloud(key, value string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.cloud[key] = value
}

func (w *world) runAttempt(ctx context.Context, a postgres.Attempt, token identity.Token, result *attempt.Result) error {
	_, errTool := w.store.ChangeAttempt(ctx, a, func(r *postgres.Run, _ run.Actor) error {
		r.Tool = api.Tool{Name: "tofu", Version: "1", Digest: "d"}
		return nil
	})
	m, err := w.control.OpenSession(ctx, token, attempt.Session{Protocol: attempt.Protocol, Revision: attempt.Revision, Digest: mint.RunToken().Digest(), ToolDigest: mint.RunToken().Digest()})
	if err := cmp.Or(errTool, err); err != nil {
		return err
	}
	if m.Repository == nil { // a linked stack
		m.Repository = &attempt.Repository{Key: m.Stack}
	}
	key, input := m.Repository.Key, run.FilePlan
	if a.Phase == run.PhasePlan {
		input = run.FileConfiguration
	}
	file, err := w.control.OpenAttemptFile(ctx, a, input)
	if err != nil {
		return err
	}
	defer file.Close()
	upload := func(f run.File, text string) error {
		return w.control.StoreAttemptFile(ctx, a, f, strings.NewReader(text))
	}
	if a.Phase == run.PhasePlan {
		w.reachPoint(ctx, "plan "+key)
		if key == "partial" { // as if its settings excluded a resource
			result.Flags = &plan.Flags{Exclude: []string{"terraform_data.left"}}
		}
		before, after, err := w.planStack(m, file)
		result.Changes, result.Deferred = before != after, errors.Is(err, errUnknown)
		if result.Deferred {
			result.Report.Diagnostics = []api.Diagnostic{{Severity: api.SeverityWarning, Summary: "Cause of the deferral"}}
		}
		if err != nil {
			return err
		}
		if _, edited := m.Inputs.Changed[m.Directory+"/main.tf"]; edited && after == "computed" {
			result.Reach = &cause.Reach{Blocks: map[string]map[string]cause.Link{"terraform_data.x": {"input": cause.Edited}}}
		}
		if after == "computed" {
			if result.CodeDiffs, err = w.diffFormerCode(ctx, a, m); err != nil {
				return err
			}
		}
		if err := upload(run.FileDependencies, "none"); err != nil {
			return err
		}
		return upload(run.FilePlan, before+">"+after)
	}
	saved, _ := io.ReadAll(file)
	before, after, _ := strings.Cut(string(saved), ">")
	if a.Phase == run.PhasePolicy {
		if strings.Contains(after, "traced") {
			_ = upload(run.FileSupplement, `{"hidden":{}}`) // without it, no rule approves
		}
		return upload(run.FilePlanJSON, planJSON(before, after))
	}
	w.reachPoint(ctx, "grant "+key)
	if _, err := w.control.GrantApply(ctx, a); err != nil {
		return err
	}
	w.reachPoint(ctx, "apply "+key)
	if result.Untouched = after == "locked"; result.Untouched {
		return errors.New("the state is locked")
	}
	if after == "half" {
		result.Report.Apply = &api.ApplyResult{Done: api.AddressList{Count: 1, Addresses: []string{"terraform_data.x"}}}
		return errors.New("the provider failed")
	}
	if after == "broken" || after == "killed" {
		result.Report = failureReport(key)
		return errors.New("the provider failed: " + after)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.onApply != nil {
		w.onApply(a.Run, m, after)
	}
	if w.cloud[key] != before {
		w.t.Errorf("%s: applied a plan from %s to %s", key, before, w.cloud[key])
	}
	w.cloud[key], w.applies = after, append(w.applies, key+"="+after)
	return nil
}

// diffFormerCode reports the base's input as removed, if the run has that.
func (w *world) diffFormerCode(ctx context.Context, a postgres.Attempt, m attempt.Manifest) ([]codeedit.Diff, error) {
	if m.Files[run.FileFormerCode] == "" {
		return nil, nil
	}
	file, err := w.control.OpenAttemptFile(ctx, a, run.FileFormerCode)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	var former codeedit.Former
	err = json.NewDecoder(file).Decode(&former)
	input := regexp.MustCompile(`input = "\w*"`).Find(former[m.Directory+"/main.tf"])
	return []codeedit.Diff{{Block: "terraform_data.x", Argument: "input", Rows: []string{"#main.tf:4", "-" + string(input)}, Omitted: 7}}, err
}

var errUnknown = errors.New("for_each is unknown")

func (w *world) planStack(m attempt.Manifest, archive io.Reader) (before, after string, err error) {
	plain, err := gzip.NewReader(archive)
	entries := tar.NewReader(plain)
	for h := (&tar.Header{}); err == nil && h.Name != m.Directory+"/main.tf"; {
		h, err = entries.Next()
	}
	if err != nil {
		return "", "", err
	}
	text, err := io.ReadAll(entries)
	after = string(regexp.MustCompile(`input = "(\w*)`).FindSubmatch(text)[1])
	w.mu.Lock()
	defer w.mu.Unlock()
	if needs := regexp.MustCompile(`# needs (\w+)=(\w+)`).FindSubmatch(text); needs != nil && w.cloud[string(needs[1])] != string(needs[2]) {
		return "", "", errors.New("the lookup found nothing")
	}
	var pending preview.Pending
	_ = json.Unmarshal(m.Inputs.Upstream, &pending) // absent without a preview
	for path := range m.Repository.LocalStates {
		upstream := strings.TrimSuffix(path, "/terraform.tfstate")
		previewed, _ := pending[upstream].Outputs["value"].After.(string)
		after += cmp.Or(previewed, w.cloud[upstream])
		if previewed == "unknown" {
			err = errUnknown
		}
	}
	return w.cloud[m.Repository.Key], after, err
}

func planJSON(before, after string) string {
	action := "update"
	if before == after {
		action = "no-op"
	}
	if after == "created" && before != after {
		return `{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"terraform_data.x","mode":"managed",
			"type":"terraform_data","name":"x","change":{"actions":["create"],"after":{"input":"created"}}}]}`
	}
	if after == "long" { // more than a comment holds, and more lines than a rollout stores of one change
		after = ""
		for i := range 2500 {
			after += fmt.Sprintf("line-%04d of a text that is too long to be shown\n", i)
		}
	}
	if after == "computed" {
		return fmt.Sprintf(`{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"terraform_data.x","mode":"managed",
			"type":"terraform_data","name":"x","change":{"actions":["update"],"before":{"input":%q},"after":{},"after_unknown":{"input":true}}}]}`, before)
	}
	if strings.HasPrefix(after, "literal") { // without the output, like the above
		return fmt.Sprintf(`{"format_version":"1.2","planned_values":{},"resource_changes":[{"address":"terraform_data.x","mode":"managed",
			"type":"terraform_data","name":"x","change":{"actions":["update"],"before":{"input":%q},"after":{"input":%q}}}]}`, before, after)
	}
	return fmt.Sprintf(`{"format_version":"1.2","planned_values":{},"output_changes":{"value":{"actions":[%[1]q],"before":%[2]q,"after":%[3]q}},
		"resource_changes":[{"address":"terraform_data.x","mode":"managed","type":"terraform_data","name":"x",
		"change":{"actions":[%[1]q],"before":{"input":%[2]q},"after":{"input":%[3]q}}}]}`, action, before, after)
}

// failureReport is what a runner reports about the value "broken". Its values contain "private".
func failureReport(key string) diagnostic.Report {
	return diagnostic.Report{
		Diagnostics: []api.Diagnostic{
			{Severity: "warning", Step: "apply", Summary: "Deprecated attribute", File: key + "/.terraform/modules/m/main.tf", Line: 1},
			{Severity: "error", Step: "apply", Summary: "creating bucket private-1", Detail: "private-2\x00", File: key + "/main.tf", Line: 3, Address: "terraform_data.x"},
			{Severity: "error", Step: "apply", Summary: "Invalid index", Snippet: "private-3", File: "../outside.tf", Line: 1}},
		Apply: &api.ApplyResult{Failed: api.AddressList{Count: 1, Addresses: []string{"terraform_data.x"}},
			Outputs: []api.OutputResult{{Name: "value", Value: `"private-4"`}}}}
}
