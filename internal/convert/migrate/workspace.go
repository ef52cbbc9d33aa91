package migrate

import (
	"context"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

// Assize's own attributes (docs/reference/protocol.md#migration).
const (
	attributeOrigin  = "migrated-from"
	attributePending = "migration-pending"
	attributeMissing = "value-missing"
	attributeRole    = "assize-role"
	attributeOrder   = "assize-hcp-order"
)

const currentConfiguration = "current-configuration-version"

var workspaceSettings = []string{"name", "description", "execution-mode", "tool", "terraform-version", "working-directory", "auto-apply",
	"auto-apply-run-trigger", "allow-destroy-plan", "assessments-enabled", "global-remote-state", "project-remote-state", "speculative-enabled",
	"structured-run-output-enabled", "source-name", "source-url"}

// originOf identifies a workspace even after it has been renamed on either side.
func (p *pass) originOf(workspaceID string) string { return p.source.Address() + "/" + workspaceID }

// matchStacks pairs workspaces with the destination's stacks: stacks that an earlier migration pass has created, and
// other stacks that already have a workspace's name.
func (p *pass) matchStacks(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "workspaces")
	if err != nil {
		return err
	}
	others, orphans := map[string]origin.Resource{}, map[string]origin.Resource{}
	for _, stack := range existing {
		if id, ok := strings.CutPrefix(stack.Text(attributeOrigin), p.originOf("")); ok {
			p.stacks[id], p.ids[id] = stack, stack.ID
			if p.names[id] == "" {
				orphans[strings.ToLower(stack.Name())] = stack
			}
		} else {
			others[strings.ToLower(stack.Name())] = stack
		}
	}
	for _, w := range p.workspaces {
		switch name := strings.ToLower(w.Name()); {
		case p.stacks[w.ID].ID != "":
		case others[name].ID != "":
			p.stacks[w.ID] = others[name]
		case orphans[name].ID != "": // the source has recreated the workspace
			p.stacks[w.ID] = orphans[name]
			delete(p.ids, strings.TrimPrefix(orphans[name].Text(attributeOrigin), p.originOf("")))
			delete(orphans, name)
		}
	}
	for _, stack := range orphans {
		p.noteSurplus(kindWorkspace, stack.Name(), "the source no longer lists its workspace; check its state, and use assize stack delete")
	}
	if len(others) > 0 {
		p.addWarning("The organisation already has " + problem.Count(len(others), "other stack", "other stacks") +
			". Copied teams, and variable sets and policy sets that are global or attached to their projects, apply there too.")
	}
	return nil
}

func (p *pass) copyWorkspaces(ctx context.Context) error {
	step := "copying workspaces"
	if p.dryRun {
		step = "comparing workspaces"
	}
	forEach(ctx, p.Options, step, p.workspaces, func(w *container) {
		stack, ok := p.copySettings(ctx, w)
		if stack.ID == "" {
			p.withLock(func() { p.held[w.ID] = true }) // hold the workspace's stack, which an earlier pass may have created
			return
		}
		ok = p.checkError(kindApproval, w.Name(), p.copyApprovalRule(ctx, w, stack.ID)) && ok
		ok = p.copyTags(ctx, "workspaces", w.Name(), stack.ID, w.tags) && ok
		ok = p.copyVariables(ctx, w, stack.ID, joinPath("workspaces", stack.ID, "vars"), Secret{Stack: stack.Name()}) && ok
		ok = p.copyState(ctx, w, stack.ID) && ok
		p.copyAccess(ctx, "workspace", w.Name(), stack.ID, w.access)
		p.copyNotifications(ctx, "workspaces", w.Name(), stack, w.notifications)
		p.withLock(func() { p.held[w.ID] = !ok })
	})
	return nil
}

// copySettings returns the workspace's stack, which has no ID if nothing may be copied to it.
func (p *pass) copySettings(ctx context.Context, w *container) (origin.Resource, bool) {
	existing := p.stacks[w.ID]
	if existing.ID != "" && existing.Text(attributeOrigin) != p.originOf(w.ID) && !p.Overwrite {
		return origin.Resource{}, p.checkError(kindWorkspace, w.Name(), problem.New(api.Conflict, "a stack with this name exists, and was not migrated from this workspace").
			WithHint("rename the stack with assize stack update --name, or copy into the stack with --overwrite"))
	}
	if existing.ID == "" && p.staysRemoved(p.journalKey(kindWorkspace, w.ID), kindWorkspace, w.Name()) {
		return existing, false
	}
	movedAway := func(sourceID string) bool {
		return existing.ID != "" && p.isRemoved(sourceID) && p.idOf(sourceID) == ""
	}

	attributes := pickAttributes(w.Attributes, workspaceSettings...)
	attributes[attributeOrigin] = p.originOf(w.ID)
	if repositoryOf(w.Resource) == "" { // with a repository, these attributes are copied together with it
		maps.Copy(attributes, pickAttributes(w.Attributes, "queue-all-runs", "file-triggers-enabled"))
	}
	if p.source.HashiCorp {
		attributes["tool"] = "terraform"
	}
	if p.source.Flag("assessments-enforced") {
		attributes["assessments-enabled"] = true
	}
	if pool := w.One("agent-pool").ID; movedAway(pool) {
		delete(attributes, "execution-mode")
	} else if w.Text("execution-mode") == "agent" {
		if p.idOf(pool) == "" {
			return origin.Resource{}, p.checkError(kindWorkspace, w.Name(), uncopiedError(kindAgentPool, p.nameOf(pool)))
		}
		attributes["agent-pool-id"] = p.idOf(pool)
	}
	o := object{kind: kindWorkspace, name: w.Name(), sourceID: w.ID, collection: p.destination.organisationPath("workspaces"), members: "workspaces",
		optional: []string{"description", "working-directory", "source-name", "source-url", "auto-apply-run-trigger", "project-remote-state"},
		Resource: origin.Resource{Type: "workspaces", Attributes: attributes}, initial: map[string]any{attributePending: true}}
	if project := w.One("project").ID; project != "" && !movedAway(project) {
		// Fail if the workspace's project was not copied. The stack would land in the default project, where other
		// teams, variables and policies would apply to it.
		if p.idOf(project) == "" {
			return origin.Resource{}, p.checkError(kindWorkspace, w.Name(), uncopiedError(kindProject, p.nameOf(project)))
		}
		o.Relationships = map[string]origin.Relationship{"project": origin.RelationTo("projects", p.idOf(project))}
	}
	p.noteIneffective(kindWorkspace, w.Name(), "workspaces", pickAttributes(w.Attributes, "auto-destroy-at", "auto-destroy-activity-duration"))
	if w.Flag("hyok-enabled") || w.One("data-retention-policy").ID != "" {
		p.recordOmission(kindWorkspace, w.Name(), "its own encryption key or data retention policy is not copied; the server's apply")
	}
	if existing.ID != "" && existing.Text(attributeOrigin) != p.originOf(w.ID) { // this pass is the first to copy the workspace to the existing stack
		attributes[attributePending] = true
		p.withLock(func() { p.pending[w.ID] = true })
	}
	if p.source.Assize {
		return p.ensureAssizeStack(ctx, w, o, existing)
	}
	return p.ensureObject(ctx, o, existing)
}

// ensureAssizeStack is ensureObject with the settings that only an Assize source has.
func (p *pass) ensureAssizeStack(ctx context.Context, w *container, o object, existing origin.Resource) (origin.Resource, bool) {
	const release = "terraform-release"
	o.optional = append(o.optional, "tool")
	eitherTool := w.Text("tool") == "" && w.Text("terraform-version") != "latest"
	if eitherTool && existing.ID != "" && existing.Flag(release) != w.Flag(release) {
		o.different = []string{release}
	}
	stack, ok := p.ensureObject(ctx, o, existing)
	// The destination assumes that a new tool version is a Terraform release unless a tool is named, so copy the
	// source's flag in a separate request.
	if ok && eitherTool && !p.dryRun && (existing.ID == "" || p.Overwrite) {
		ok = p.checkError(o.kind, o.name, p.destination.patchResource(ctx, joinPath("workspaces", stack.ID), o.Type, map[string]any{release: w.Flag(release)}))
	}
	if w.Flag(attributePending) {
		ok = p.checkError(o.kind, o.name, problem.New(api.Conflict, "its own migration to the source is incomplete").WithHint("finish that, or run assize migrate release there"))
	}
	return stack, ok
}

// chooseConfiguration returns the ID of the configuration version that matches a workspace's state, or "". The
// workspace's current version is merely its newest upload: if that upload's run was discarded, a triggered run would
// plan the discarded change again.
func (p *pass) chooseConfiguration(ctx context.Context, w *container) (string, error) {
	current := w.One(currentConfiguration).ID
	if current == "" {
		return "", nil
	}
	run, err := p.source.LastAppliedRun(ctx, w.ID, w.currentRun)
	applied := run.One("configuration-version").ID
	switch {
	case err != nil && !isHidden(err):
		return "", err
	case applied == "":
		p.addWarning("The source shows no complete apply of " + w.Name() + ", so its newest configuration is copied. Review its first plan.")
		return current, nil
	case applied != current:
		p.recordOmission(kindConfiguration, w.Name(), "the newest upload was not completely applied, so the stack gets that of the last complete apply; review its first plan")
	}
	return applied, nil
}

// copyConfiguration copies the last applied configuration version, so that the stack can be planned without a checkout.
// Unless a newer state is copied too, it replaces the stack's existing configuration only on request.
func (p *pass) copyConfiguration(ctx context.Context, w *container, stack string, withState bool) error {
	version, err := p.chooseConfiguration(ctx, w)
	if version == "" {
		return err
	}
	result, compareWith := created, ""
	if !p.isNew(stack) {
		stored, err := p.destination.getResource(ctx, joinPath("workspaces", stack))
		if err != nil {
			return err
		}
		has, err := p.isUploaded(ctx, stored.One(currentConfiguration).ID)
		switch {
		case err != nil:
			return err
		case has && !withState && repositoryOf(w.Resource) != "" && p.isConnected(repositoryOf(stored)):
			p.recordOmission(kindConfiguration, w.Name(), reasonFromRepository)
			return nil
		case has && !withState:
			compareWith = stored.One(currentConfiguration).ID
		case has:
			result = updated
		}
	}
	open := func() (io.ReadCloser, error) {
		return p.source.Download(ctx, joinPath("configuration-versions", version, "download"))
	}
	upload := func() error {
		return p.transferArchive(ctx, open, func() (string, error) {
			wanted := origin.Resource{Type: "configuration-versions", Attributes: map[string]any{"auto-queue-runs": false}}
			stored, _, err := p.destination.writeResource(ctx, http.MethodPost, joinPath("workspaces", stack, "configuration-versions"), wanted)
			return stored.Text("upload-url"), err
		})
	}
	if compareWith != "" {
		var different []string
		if different, err = p.compareArchives(ctx, open, joinPath("/api/v2/configuration-versions", compareWith, "download")); err == nil {
			err = p.replaceIfAllowed(kindConfiguration, w.Name(), different, upload)
		}
	} else if err = p.probeDownload(open, !p.isNew(stack)); err == nil {
		err = p.applyChange(kindConfiguration, w.Name(), result, upload)
	}
	if isHidden(err) || origin.Status(err) == http.StatusNoContent || origin.Status(err) == http.StatusUnprocessableEntity {
		p.recordOmission(kindConfiguration, w.Name(), "the source has archived it, or the token may not download it; the next terraform apply uploads one")
		return nil
	}
	return err
}

// probeDownload tries to open a download during the dry run of a repeated migration, so that the dry run reports a
// download that the source still refuses.
func (p *pass) probeDownload(open func() (io.ReadCloser, error), repeated bool) error {
	if !p.dryRun || !repeated {
		return nil
	}
	body, err := open()
	if err != nil {
		return err
	}
	return body.Close()
}

func (p *pass) isUploaded(ctx context.Context, configuration string) (bool, error) {
	if configuration == "" {
		return false, nil
	}
	version, err := p.destination.getResource(ctx, joinPath("configuration-versions", configuration))
	return version.Text("status") == "uploaded", err
}

// copiedWorkspaces returns the workspaces that have a stack.
func (p *pass) copiedWorkspaces() []*container {
	return slices.DeleteFunc(slices.Clone(p.workspaces), func(w *container) bool { return p.idOf(w.ID) == "" })
}

// linkWorkspaces copies state sharing and run triggers, once both of their ends exist.
func (p *pass) linkWorkspaces(ctx context.Context) error {
	forEach(ctx, p.Options, "linking workspaces", p.copiedWorkspaces(), func(w *container) {
		p.copyConsumers(ctx, w, p.idOf(w.ID))
		p.copyTriggers(ctx, w, p.idOf(w.ID))
	})
	return nil
}

// sharesWidely reports whether a workspace's consumers are a whole organisation or project.
func sharesWidely(w origin.Resource) bool {
	return w.Flag("global-remote-state") || w.Flag("project-remote-state")
}

func (p *pass) copyConsumers(ctx context.Context, w *container, stack string) {
	if sharesWidely(w.Resource) {
		return
	}
	existing, err := p.listChildren(ctx, stack, consumersPath(stack))
	if !p.checkError(kindSharing, w.Name(), err) {
		return
	}
	stillWide := sharesWidely(p.stacks[w.ID]) && (p.dryRun || !p.Overwrite)
	p.copyRelationship(ctx, consumersPath(stack), "workspaces", link{kind: kindSharing, owner: w.Name(),
		have: origin.IDs(existing), want: origin.IDs(w.consumers), hidden: stillWide || !p.isListed(kindSharing, w.Name())})
}

func (p *pass) copyTriggers(ctx context.Context, w *container, stack string) {
	existing, err := p.listChildren(ctx, stack, inboundTriggersPath(stack))
	if !p.checkError(kindTrigger, w.Name(), err) {
		return
	}
	for _, trigger := range w.triggers {
		upstream := trigger.One("sourceable").ID
		name, id := w.Name()+" after "+p.nameOf(upstream), p.idOf(upstream)
		if id == "" {
			p.recordOmission(kindTrigger, name, reasonTargetMissing)
			continue
		}
		o := object{kind: kindTrigger, name: name, sourceID: trigger.ID, collection: joinPath("workspaces", stack, "run-triggers"),
			Resource: origin.Resource{Type: "run-triggers", Relationships: map[string]origin.Relationship{"sourceable": origin.RelationTo("workspaces", id)}}}
		p.ensureObject(ctx, o, takeMatch(&existing, func(r origin.Resource) bool { return r.One("sourceable").ID == id }))
	}
	if !p.isListed(kindTrigger, w.Name()) {
		return
	}
	for _, trigger := range existing {
		upstream := trigger.One("sourceable").ID
		name := w.Name() + " after " + p.labelOf(upstream)
		if p.isCopy(upstream) {
			p.pruneObject(ctx, kindTrigger, name, joinPath("run-triggers", trigger.ID))
		} else {
			p.noteSurplus(kindTrigger, name, reasonOwnTarget)
		}
	}
}
