package checkout

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/preview"
	"github.com/assize-iac/assize/internal/repo/scan"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/runner"
	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/runner/inputs"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/tofu"
	"github.com/assize-iac/assize/internal/tofu/diagnostic"
)

// This file decides what a stack without a plan means for the rest of its rollout.

// findDeferral decides whether a failed plan should wait for other stacks. It returns the stacks whose apply could
// correct the failure, and a warning that says why. pending holds the unapplied upstream outputs that the plan read.
func (p *planner) findDeferral(j *Job, pending preview.Pending, use runner.OutputUse, err error) (upstream []string, reason string) {
	if deferred, ok := errors.AsType[*preview.DeferError](err); ok {
		return pending.Keys(), deferred.Error()
	}
	if errors.Is(err, cloudrun.ErrRemotePreview) {
		return pending.Keys(), "deferred because " + cloudrun.ErrRemotePreview.Error()
	}
	if pending.Defers(tofu.Errors(j.output.String())) {
		return pending.Keys(), pending.DeferralReason(j.Stack.Report().Errors())
	}

	report := j.failureReport(err)
	failure := rollout.Failure{Errors: report.Errors(), Previewed: len(pending) > 0}
	p.mu.Lock()
	defer p.mu.Unlock()
	failure.Altered = use == runner.UsesAltered && slices.ContainsFunc(pending.Keys(), func(key string) bool { return p.altered[key] })
	for _, k := range p.stacks.Dependencies(j.Key) {
		if p.changed[k.String()] {
			upstream = append(upstream, k.String())
		}
	}

	if len(upstream) == 0 || len(failure.Errors) == 0 || !failure.Deferrable() {
		return nil, ""
	}
	return upstream, "deferred because its plan failed, which the apply of " + strings.Join(upstream, " and ") + " may correct: " + report.Quote()
}

// failureReport returns the diagnostics of a plan that the tool or a hook has failed.
func (j *Job) failureReport(err error) diagnostic.Report {
	if _, denied := errors.AsType[*run.PolicyError](err); denied {
		return diagnostic.Report{}
	}
	return j.publishedReport()
}

// hasNothingToDestroy reports whether a dependent stack whose destroy plan failed has an empty state. The
// stack's lookups may fail just because its dependencies were never applied, or are destroyed already.
func (p *planner) hasNothingToDestroy(ctx context.Context, j *Job, err error) bool {
	isSelected := func(k stack.Key) bool { return slices.Contains(p.keys, k) }
	lookupFailed := slices.ContainsFunc(p.stacks.Dependencies(j.Key), isSelected) && len(j.failureReport(err).Errors()) > 0
	lacksUpstream := lookupFailed || errors.Is(err, inputs.ErrNoOutput)
	if !p.options.Flags.Destroy || !lacksUpstream {
		return false
	}
	if j.Stack.LockWasHeld() { // the holder of the state lock may be creating resources
		return false
	}

	j.Stack.Wrapper.Leave()
	contents, err := j.readContents(ctx)
	return err == nil && contents.Resources+contents.Outputs == 0
}

// unpreviewed returns the upstream stacks that change or remove existing outputs and are read by k, a stack that has no plan.
// Upstream stacks that only add outputs are left out: the preview of k never started, so new outputs cannot have made it fail.
func (p *planner) unpreviewed(k stack.Key) (upstream []string) {
	reader, _ := p.stacks.Stack(k)
	read := p.pending.ReadBy(p.scannedReads(k))
	for _, dependency := range p.stacks.Dependencies(k) {
		key := dependency.String()
		passed := slices.Contains(p.stacks.InputSources(k), key) || reader.Unit != "" && slices.Contains(reader.DependsOn, dependency.Path)
		if _, reads := read[key]; p.altered[key] && (reads || passed) {
			upstream = append(upstream, key)
		}
	}
	return upstream
}

// noteUnpreviewed records a failed preview for each stack that was blocked, was interrupted, or failed before
// its preview began.
func (p *planner) noteUnpreviewed(record *record, results []api.StackResult) {
	for _, result := range results {
		if k, err := stack.ParseKey(result.Stack); err == nil && !result.Status.Good() && result.Run == "" && !p.unaffected[k] {
			record.noteFailedPreview(k, p.unpreviewed(k))
		}
	}
}

// listBlamedUpstreams returns the pending stacks whose new outputs a denied or failed preview may read.
func listBlamedUpstreams(j *Job, planned PlanResult, reading scan.Reading, pending preview.Pending, use runner.OutputUse) []string {
	switch {
	case use == runner.UsesUnchanged:
		return nil
	case planned.Plan != nil:
		return j.Stack.ListChangedUpstreams(reading, pending)
	}
	return pending.Keys()
}

// holdUpstreams records that a stack's preview did not pass, which holds back the applies of the given upstream stacks.
func (p *planner) holdUpstreams(j *Job, upstream []string) {
	j.record.noteFailedPreview(j.Key, upstream)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unaffected[j.Key] = len(upstream) == 0
}

// holdUpstreamsAlone holds back the upstream stacks of a preview that a denied plan of a single stack has replaced.
func (j *Job) holdUpstreamsAlone() {
	record, _ := j.openOwnRecord() // if another process holds the record, its apply has already begun
	if record == nil {
		return
	}
	defer record.close()
	before := record.findResult(j.Key)
	if !rollout.Unfinished(before) || len(before.Upstream) == 0 {
		return
	}
	record.noteFailedPreview(j.Key, before.Upstream)
	if err := record.write(); err != nil {
		j.warn("the last rollout will not hold back " + strings.Join(before.Upstream, " and ") + ": " + err.Error())
	}
}

// noteFailedPreview records that reader has no preview against the planned outputs of upstream. The record's
// next write stores the entry.
func (r *record) noteFailedPreview(reader stack.Key, upstream []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(upstream) == 0 || r.state.FailedPreviews[reader.String()] != nil {
		return
	}

	if r.state.FailedPreviews == nil {
		r.state.FailedPreviews = map[string][]string{}
	}
	r.state.FailedPreviews[reader.String()] = upstream
}

// deferStack postpones a stack's plan until the upstream stacks are applied.
func (p *planner) deferStack(j *Job, upstream []string) (api.StackResult, error) {
	source, err := p.options.resolveSource(j.Stack.Dir())
	if err != nil {
		return api.StackResult{}, err
	}
	options, err := j.Stack.Defer(p.options.Flags)
	if err != nil {
		return api.StackResult{}, err
	}
	options.Provenance = recordedProvenance(source.From)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.deferred[j.Key.String()], p.changed[j.Key.String()] = true, true
	return api.StackResult{Status: api.StackDeferred, Upstream: upstream, Deferred: &options}, nil
}

// deferredInputs returns the deferred stacks whose state a stack reads.
func (p *planner) deferredInputs(j *Job, reading scan.Reading) (upstream []string) {
	dependencies := p.stacks.Dependencies(j.Key)
	p.mu.Lock()
	defer p.mu.Unlock()
	upstream = slices.DeleteFunc(p.passedUpstreams(j), func(key string) bool { return !p.deferred[key] })
	for _, r := range reading.Reads {
		for _, state := range r.States {
			if owner, ok := p.owners[state]; ok && p.deferred[owner.String()] && slices.Contains(dependencies, owner) {
				upstream = append(upstream, owner.String())
			}
		}
	}
	slices.Sort(upstream)
	return slices.Compact(upstream)
}
