package migrate

import (
	"context"
	"slices"

	"github.com/assize-iac/assize/internal/convert/origin"
)

// A stack is on hold while its copy lacks something that a run depends on. Every pass
// decides that anew, so a repetition can hold a stack that was released.

// isOnHold reports whether a workspace's stack refuses runs at this point of the pass.
func (p *pass) isOnHold(w *container) (is bool) {
	p.withLock(func() { is = p.pending[w.ID] })
	return is || p.isNew(p.idOf(w.ID)) || p.stacks[w.ID].Flag(attributePending)
}

// holdPlanned puts the stacks on hold that the migration's plan would hold. It runs before anything else changes, so
// that an interruption leaves them held.
func (p *pass) holdPlanned(ctx context.Context) error {
	for _, w := range p.copiedWorkspaces() {
		if !p.dryRun && p.plannedHolds[w.ID] {
			if err := p.holdStack(ctx, w); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p *pass) holdStack(ctx context.Context, w *container) error {
	if p.isOnHold(w) {
		return nil
	}
	err := p.applyChange(kindHold, w.Name(), updated, func() error { return p.destination.setPending(ctx, p.idOf(w.ID), true) })
	p.withLock(func() { p.pending[w.ID] = err == nil })
	return err
}

// releaseWorkspaces allows runs on the stacks whose state, variables and policies are completely copied, and keeps the
// other stacks on hold.
func (p *pass) releaseWorkspaces(ctx context.Context) error {
	forEach(ctx, p.Options, "finishing workspaces", p.copiedWorkspaces(), func(w *container) {
		id := p.idOf(w.ID)
		held := p.holdAll || p.held[w.ID] || p.hasUnknown(w)
		if held { // hold the stack first, because linking its repository can start runs
			held = p.checkError(kindHold, w.Name(), p.holdStack(ctx, w))
			if !held {
				return
			}
		}
		p.copyWorkspaceRepository(ctx, w, id)
		if !held && p.isOnHold(w) {
			held = !p.checkError(kindRelease, w.Name(), p.applyChange(kindRelease, w.Name(), created, func() error { return p.destination.Release(ctx, id) }))
		}
		if held {
			p.withLock(func() { p.report.Held = append(p.report.Held, w.Name()) })
		}
	})
	return nil
}

// Release lets a stack run although its migration is incomplete.
func (d Destination) Release(ctx context.Context, stack string) error {
	return d.setPending(ctx, stack, false)
}

func (d Destination) setPending(ctx context.Context, stack string, pending bool) error {
	return d.patchResource(ctx, joinPath("workspaces", stack), "workspaces", map[string]any{attributePending: pending})
}

// holdUnenforced holds the stacks that a mandatory policy set checks at the source and cannot check here, because of its
// language or its tag selectors, which may select any workspace. No copy can mend that, so a release lasts.
func (p *pass) holdUnenforced(set origin.Resource) {
	for _, w := range p.copiedWorkspaces() {
		_, attached := reachOf(set, w.Resource)
		unenforced := attached && !isOPA(set) || !attached && len(set.List("tag-selectors")) > 0
		key := p.journalKey(kindHold, set.ID, p.idOf(w.ID))
		released := p.journal.stored[key] != "" && !p.isOnHold(w)
		if !unenforced || released || w.Text("execution-mode") == "local" {
			continue
		}
		p.held[w.ID] = true
		if p.isOnHold(w) { // a hold that is only planned must not count as released later
			p.remember(key, p.idOf(w.ID))
		}
	}
}

// holdForProviderSets holds the new stacks that would plan with other provider settings than at the source.
func (p *pass) holdForProviderSets(context.Context) error {
	for _, set := range p.providerSets {
		p.recordOmission(kindProviderSet, set.Name(), "provider sets are not supported; add the provider block to its no-code workspaces, then run assize migrate release")
		for _, w := range p.copiedWorkspaces() {
			_, applies := reachOf(set, w.Resource)
			noCode := w.Text("source-module-id") != "" || w.Text("source") == "tfe-module"
			if applies && (noCode || slices.Contains(set.Many("workspaces"), w.ID)) && p.isOnHold(w) {
				p.held[w.ID] = true
			}
		}
	}
	return nil
}
