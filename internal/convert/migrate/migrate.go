// Package migrate copies an organisation from a server with the Terraform Cloud API to an
// Assize server (docs/guides/move-from-terraform-cloud.md).
//
// Each pass compares the source with the destination and adds what is missing and was never
// copied, so the same code plans, copies, resumes and repeats.
package migrate

import (
	"cmp"
	"context"
	"maps"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/api/client"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Options select what is copied.
type Options struct {
	Workspaces  []string          // glob patterns; none selects all
	History     int               // earlier state versions per workspace
	PolicySets  map[string]string // directories by policy set name, for those that cannot be downloaded
	SourceLacks []string          // the [Features] that the source does not have, so that it may refuse to list their objects
	Restore     []string          // names of removed copies to create again, or "all"
	LockSource  bool
	Overwrite   bool // replace what differs at the destination, other than state
	Prune       bool // remove what only the destination has in a copied object
	Parallel    int
	// Progress is called from several goroutines.
	Progress func(step string, done, total int)
	// Waiting gets each new reason why a stack's plan cannot start, from several goroutines.
	Waiting func(stack, reason string)
}

// A Migration holds a source organisation as it was read, without states and archives.
type Migration struct {
	Options
	source      *origin.Organisation
	destination Destination
	snapshot
	journal journal

	plannedHolds map[string]bool // IDs of the workspaces whose stacks can run now, but which the last dry run would put on hold
}

// Read reads a source organisation. It changes nothing on either side.
func Read(ctx context.Context, source *origin.Organisation, to Destination, o Options) (*Migration, error) {
	for _, pattern := range o.Workspaces {
		if _, err := path.Match(pattern, ""); err != nil {
			return nil, problem.New(api.Invalid, "invalid --workspace pattern %.100q", pattern).WithHint("--workspace 'network-*'")
		}
	}
	if err := checkFeatures(o.SourceLacks); err != nil {
		return nil, err
	}
	if address, _ := client.Address(source.Host()); address == to.Address() && strings.EqualFold(source.ID, to.Organisation) {
		return nil, problem.New(api.Invalid, "%s is both the source and the destination", source.Address()).WithHint("name the destination with --organisation")
	}
	if o.Prune && source.Object("permissions")["can-update"] == false {
		return nil, problem.New(api.Forbidden, "--prune needs the token of an owner at the source, because other tokens do not see everything").WithHint("set ASSIZE_IMPORT_TOKEN to one")
	}
	if _, err := to.getResource(ctx, to.organisationPath("")); err != nil {
		if problem.Code(err) == api.NotFound {
			err = problem.New(api.NotFound, "organisation %.100q not found on %s, or you do not have access", to.Organisation, to.Address()).
				WithHint("assize organisation create %s", to.Organisation)
		}
		return nil, err
	}
	m := &Migration{Options: o, source: source, destination: to}
	if err := m.readJournal(ctx); err != nil {
		return nil, err
	}
	return m, m.readSource(ctx)
}

// Plan reports what Copy would do.
func (m *Migration) Plan(ctx context.Context) (*Report, error) { return m.runPass(ctx, true) }

// Copy copies the organisation. An object that fails is reported and stops no other.
func (m *Migration) Copy(ctx context.Context) (*Report, error) { return m.runPass(ctx, false) }

// A pass is one run over the source's objects, which either copies them or, in a dry run, reports what it would copy.
type pass struct {
	*Migration
	dryRun bool
	abort  context.CancelCauseFunc

	mu      sync.Mutex
	report  Report
	ids     map[string]string     // the IDs of the copies at the destination, by source ID
	created map[string]bool       // the objects that this pass has created, by their ID at the destination
	held    map[string]bool       // IDs of source workspaces and policies that lack something a run depends on
	pending map[string]bool       // IDs of source workspaces whose existing stacks this pass has put on hold
	copies  map[string]*container // workspaces and variable sets as the pass leaves them at the destination, by source ID
	gone    map[string]bool       // IDs of source objects whose copies were deleted at the destination and are not created again
	holdAll bool
	outages int
	labels  map[string]string // names, by destination ID
	tokens  []Secret          // the tokens of notifications that an earlier pass has copied

	stacks    map[string]origin.Resource // the destination's stacks before this pass, by source ID
	connected map[string]bool            // the repositories that the destination has connected, by lower-case name
}

func (m *Migration) runPass(ctx context.Context, dryRun bool) (*Report, error) {
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	p := &pass{Migration: m, dryRun: dryRun, abort: abort, ids: map[string]string{}, created: map[string]bool{}, held: map[string]bool{},
		pending: map[string]bool{}, gone: map[string]bool{}, copies: map[string]*container{},
		labels: map[string]string{}, stacks: map[string]origin.Resource{}, connected: map[string]bool{}, report: newReport(m, dryRun)}
	m.journal.changes = map[string]string{}

	// Each step refers only to objects that earlier steps have copied. Stacks can run after the last step.
	for _, step := range []func(context.Context) error{
		p.matchStacks, p.holdPlanned, p.findRepositories, p.copyAgentPools, p.copyProjects, p.copyTeams, p.copyProjectAccess, p.findLegacySets,
		p.copyWorkspaces, p.copyPoolScopes, p.copyVariableSets, p.copyPolicies, p.copyPolicySets, p.copyModules, p.findSSHKeys,
		p.holdForProviderSets, p.linkWorkspaces, p.releaseWorkspaces,
	} {
		err := step(ctx)
		if !dryRun {
			err = cmp.Or(err, m.SaveJournal(ctx))
		}
		if ctx.Err() != nil {
			return nil, stopCause(ctx)
		}
		if err != nil {
			return nil, err
		}
	}
	// If a new template of secrets is needed anyway, list the earlier notification tokens in it too.
	if len(p.report.Secrets) > 0 {
		p.report.Secrets = append(p.report.Secrets, p.tokens...)
	}
	maps.DeleteFunc(p.ids, func(_, id string) bool { return dryRun && p.created[id] })
	p.report.ids = p.ids
	if dryRun {
		m.plannedHolds = p.pending
	}
	p.updateAdvice()
	p.report.sortEntries()
	return &p.report, nil
}

// updateAdvice adjusts the migration report so that it advises only steps that the user can still take.
func (p *pass) updateAdvice() {
	if p.History == 0 && slices.ContainsFunc(p.workspaces, func(w *container) bool { return p.stacks[w.ID].ID == "" }) {
		p.recordOmission(kindHistory, "all of "+p.source.ID, "pass --history on a stack's first copy to include them")
	}
	if len(p.connected) > 0 && !slices.ContainsFunc(p.report.NotCopied, func(o Omission) bool { return o.Kind == KindUnconnected }) {
		p.report.NotCopied = slices.DeleteFunc(p.report.NotCopied, func(o Omission) bool { return o.Kind == kindConnection })
	}
}

// stopCause returns the reason why a context has ended.
func stopCause(ctx context.Context) error {
	if cause := context.Cause(ctx); problem.Code(cause) != api.Internal {
		return cause
	}
	return problem.New(api.Limited, "the command was interrupted").WithHint("run it again to resume")
}

// forEach calls do for each item, with limited concurrency, until ctx ends.
func forEach[T any](ctx context.Context, o Options, step string, items []T, do func(T)) {
	var running sync.WaitGroup
	slots := make(chan struct{}, max(o.Parallel, 1))
	for i, item := range items {
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		if o.Progress != nil {
			o.Progress(step, i, len(items))
		}
		running.Go(func() {
			defer func() { <-slots }()
			do(item)
		})
	}
	running.Wait()
}

// joinPath returns an API path. It escapes the elements, which a source may have chosen.
func joinPath(collection string, elements ...string) string {
	for _, element := range elements {
		collection += "/" + url.PathEscape(element)
	}
	return collection
}
