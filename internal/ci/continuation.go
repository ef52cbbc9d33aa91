package ci

import (
	"context"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/repo"
	"github.com/assize-iac/assize/internal/rollout"
	"github.com/assize-iac/assize/internal/stack"
	"github.com/assize-iac/assize/internal/support/problem"
)

// ReadContinuation gathers the facts that decide what is left of an apply job's work.
func (j *Job) ReadContinuation(ctx context.Context, h History, m Manifest) (rollout.ContinuationFacts, error) {
	f := rollout.ContinuationFacts{PipelineFacts: h.PipelineFacts, ID: m.Rollout.ID, Seen: m.Seen, Work: m.Work, Due: m.Work.Selected}
	if f.IsDone() {
		return f, nil
	}
	if m.Work.DestroyAt != "" {
		return f, j.checkStillDeleted(ctx, m.Work)
	}
	var err error
	if f.Overtaken, err = j.findOvertaken(ctx, m); err != nil {
		return f, err
	}
	f.Unended = findUnended(m, h.Record)
	if len(f.Overtaken)+len(f.Unended) == 0 && reflect.DeepEqual(m.Seen, h.Record) {
		return f, nil
	}

	r, err := repo.Open(ctx, filepath.Join(j.Top, j.Dir))
	if err != nil {
		return f, err
	}
	f.Dependencies, f.Predecessors = map[string][]string{}, map[string][]string{}
	ordered := r.Graph.Ordered()
	var selected []stack.Key
	for _, k := range r.Keys() {
		f.Dependencies[k.String()] = listNames(r.Graph.Dependencies(k))
		if slices.Contains(m.Work.Selected, k.String()) {
			f.Predecessors[k.String()] = listNames(ordered.Dependencies(k))
			selected = append(selected, k)
		}
	}
	for _, s := range m.Rollout.Stacks {
		if len(s.Moves) > 0 {
			f.Moving = append(f.Moving, s.Key)
		}
	}
	if len(r.Scan.Problems) > 0 { // a comparison of commits could miss a stack, so all stay due
		return f, nil
	}
	due, _, err := j.FindPending(ctx, r, h, selected)
	f.Due = listNames(due)
	return f, err
}

// findUnended refuses the plans that may create objects in a stack whose last apply job has not ended. A killed runner
// takes the unwritten part of a state with it, and on many backends leaves no lock that would show this.
func findUnended(m Manifest, record rollout.PipelineRecord) map[string]error {
	refusals := map[string]error{}
	for _, s := range m.Rollout.Stacks {
		progress := record.Of(s.Key)
		creates := s.Status == api.StackDeferred || s.Summary != nil && s.Summary.Create+s.Summary.Replace > 0
		code := rollout.ShortDigest("unended", progress.Rollout)[:12]
		if !progress.Unended || len(progress.Unsaved) > 0 || !creates || slices.Contains(m.Accepted, code) {
			continue
		}
		refusals[s.Key] = problem.New(api.Refused, "an earlier apply job for %s has not ended, so objects that this plan creates may exist already", s.Key).
			WithRefusal("unsaved_state").
			WithHint("if that job still runs, wait for it and run the pipeline again; if it was killed, import those objects of this plan that exist already, "+
				"then start a manual run with accept set to %s (%s=%[1]s)", strings.Join(append(slices.Clone(m.Accepted), code), ","), AcceptVariable)
	}
	return refusals
}

func listNames(keys []stack.Key) (names []string) {
	for _, k := range keys {
		names = append(names, k.String())
	}
	return names
}
