package migrate

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// copyVariables copies the variables of a workspace or variable set, and returns false after a failure. owner names
// that workspace or set in the file where the user fills in sensitive values.
func (p *pass) copyVariables(ctx context.Context, from *container, id, path string, owner Secret) bool {
	if !p.checkError(kindVariable, "all of "+from.Name(), from.variablesErr) {
		return false
	}
	existing, err := p.listChildren(ctx, id, path)
	if !p.checkError(kindVariable, "all of "+from.Name(), err) {
		return false
	}
	complete, copied := true, &container{Resource: from.Resource, legacy: from.legacy}
	p.withLock(func() { p.copies[from.ID] = copied })
	for _, v := range from.variables {
		key, category := v.Text("key"), v.Text("category")
		stored := takeMatch(&existing, func(r origin.Resource) bool { return r.Text("key") == key && r.Text("category") == category })
		missing, ok := p.copyVariable(ctx, from.Name()+": "+key, path, v, stored)
		if p.isRemoved(v.ID) {
			continue
		}
		complete = complete && ok
		if stored.ID == "" || p.Overwrite {
			stored = v
		}
		copied.variables = append(copied.variables, stored)
		if !missing {
			continue
		}
		secret := owner
		secret.HCL, secret.Description = v.Flag("hcl") && category != "env", v.Text("description")
		if category == "env" {
			secret.Env = key
		} else {
			secret.Variable = key
		}
		p.addSecret(secret)
	}
	for _, v := range existing {
		switch name := from.Name() + ": " + v.Text("key"); {
		case !p.isListed(kindVariable, from.Name()):
		case owner.Stack != "" && p.restoresWinner(from, v):
			p.noteSurplus(kindVariable, name, "it is kept, because the stack would otherwise take it from another set than the source does")
		default:
			p.pruneObject(ctx, kindVariable, name, joinPath(path, v.ID))
			if p.Prune {
				continue
			}
		}
		copied.variables = append(copied.variables, v)
	}
	return complete
}

// copyVariable copies one variable. missing is true if the copy still needs a sensitive value, and ok is false after a
// failure.
func (p *pass) copyVariable(ctx context.Context, name, path string, v, stored origin.Resource) (missing, ok bool) {
	o := object{kind: kindVariable, name: name, sourceID: v.ID, collection: path, optional: []string{"description"},
		Resource: origin.Resource{Type: "vars", Attributes: pickAttributes(v.Attributes, "key", "category", "description")}}
	o.Attributes["hcl"] = v.Flag("hcl") && v.Text("category") != "env" // hcl has no effect on environment variables
	if isIgnored(v) {
		p.addWarning("Variable " + name + " is copied, but remote runs ignore it because its name is reserved.")
	}
	if warning := explainCredentialVariable(v); warning != "" {
		p.addWarning("Variable " + name + " is copied, but " + warning)
	}
	missing = stored.Flag(attributeMissing)
	switch {
	case !v.Flag("sensitive"):
		o.Attributes["value"], o.Attributes["sensitive"] = v.Text("value"), false
		if err := checkValue(v, v.Text("value")); err != nil {
			p.addWarning("Variable " + name + " fails every run that uses it: " + problem.Line(err) + ".")
		}
		missing = missing && !p.Overwrite
		if stored.Flag("sensitive") {
			ok = p.checkError(kindVariable, name, p.recreateVariable(ctx, o, stored))
			return missing && ok, ok
		}
	case stored.ID == "":
		o.Attributes["sensitive"], o.initial = true, map[string]any{attributeMissing: true}
		missing = true
	// The destination's value was copied before the variable became sensitive at the source, and the source's value may
	// have been rotated since.
	case !stored.Flag("sensitive"):
		o.Attributes["sensitive"], o.Attributes[attributeMissing] = true, true
		missing = missing || p.Overwrite
	case !missing:
		o.uncompared = true
		p.recordOmission(kindVariable, name, "sensitive values cannot be compared; if it has changed at the source, use assize variable set")
	}
	_, ok = p.ensureObject(ctx, o, stored)
	return missing && ok, ok
}

// recreateVariable replaces a sensitive variable by a plain one, which no update can do.
func (p *pass) recreateVariable(ctx context.Context, o object, stored origin.Resource) error {
	p.withLock(func() { p.ids[o.sourceID] = stored.ID })
	return p.replaceIfAllowed(o.kind, o.name, []string{"sensitive"}, func() error {
		path := joinPath(o.collection, stored.ID)
		// Patch first, so that the server can refuse the new attributes before the variable is deleted.
		updatable := maps.Clone(o.Attributes)
		delete(updatable, "sensitive")
		if err := p.destination.patchResource(ctx, path, o.Type, updatable); err != nil {
			return err
		}
		if _, err := p.destination.callAPI(ctx, http.MethodDelete, "/api/v2/"+path, nil, nil); err != nil {
			return err
		}
		written, _, err := p.destination.writeResource(ctx, http.MethodPost, o.collection, o.Resource)
		if err != nil {
			return problem.New(problem.Code(err), "it was deleted to be recreated, which failed: %w", err).WithHint("run the command again before the next run")
		}
		p.withLock(func() { p.ids[o.sourceID] = written.ID })
		return nil
	})
}

// isIgnored reports whether remote runs leave a variable out of their environment.
func isIgnored(v origin.Resource) bool {
	return v.Text("category") == "env" && (attempt.IsReservedEnv(v.Text("key")) || attempt.SelectsWorkspace(v.Text("key")))
}

// explainCredentialVariable says what a variable for dynamic credentials still needs at the destination, or returns "".
func explainCredentialVariable(v origin.Resource) string {
	switch key := v.Text("key"); {
	case v.Text("category") != "env":
		return ""
	case workload.IsUnsupported(key):
		return "it fails every run that gets it, because Assize lacks these dynamic credentials. Delete it."
	case workload.EnablesVault(key, v.Text("value")):
		return "Vault must trust this server, and pull requests need a role of their own; see docs/guides/vault.md#move-from-hcp-terraform"
	}
	return ""
}

// checkValue validates a variable's value as `assize variable set` does, because /api/v2 does not validate it. The
// error does not quote the value.
func checkValue(v origin.Resource, value string) error {
	if v.Text("category") == "env" {
		if err := attempt.CheckEnvSize(v.Text("key"), value); err != nil {
			return problem.New(api.Invalid, "%w", err)
		}
		return nil
	}
	if !v.Flag("hcl") {
		return nil
	}
	if err := attempt.CheckHCL(value); err != nil {
		return problem.New(api.Invalid, "invalid HCL: %w", err).WithHint(`write it as in a .tfvars file, such as {a = "b"}`)
	}
	return nil
}

func (p *pass) copyVariableSets(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "varsets")
	if err != nil {
		return err
	}
	complete := true
	for _, set := range p.variableSets {
		if !p.copyVariableSet(ctx, set, &existing) && !p.isRemoved(set.ID) {
			complete = false
			p.holdScope(set.Resource)
		}
	}
	existing = slices.DeleteFunc(existing, func(set origin.Resource) bool { return p.isCopy(set.ID) })
	if p.isListed(kindVariableSet, p.source.ID) && len(existing) > 0 {
		p.noteUnmatched(kindVariableSet, existing)
		p.checkLeftoverSets(ctx, existing, complete)
	}
	p.checkPrecedence()
	return nil
}

// holdScope puts on hold every stack that a variable set or policy set should apply to, so that those stacks refuse
// runs.
func (p *pass) holdScope(set origin.Resource) {
	for _, w := range p.workspaces {
		if _, applies := reachOf(set, w.Resource); applies {
			p.held[w.ID] = true
		}
	}
}

// parentProject returns the ID of the project that owns a variable set, or "".
func parentProject(set origin.Resource) string {
	if parent := set.One("parent"); parent.Type == "projects" {
		return parent.ID
	}
	return ""
}

// matchSet returns a function that reports whether a variable set at the destination is the copy of set, by its name
// and project.
func (p *pass) matchSet(set *container) func(origin.Resource) bool {
	project := p.idOf(parentProject(set.Resource))
	return func(r origin.Resource) bool { return matchName(set.Name())(r) && parentProject(r) == project }
}

func (p *pass) copyVariableSet(ctx context.Context, set *container, existing *[]origin.Resource) bool {
	o := object{kind: kindVariableSet, name: set.Name(), sourceID: set.ID, collection: p.destination.organisationPath("varsets"), members: "varsets", optional: []string{"description", "priority"},
		Resource: origin.Resource{Type: "varsets", Attributes: pickAttributes(set.Attributes, "name", "description", "global", "priority")}}
	owner := Secret{VariableSet: set.Name()}
	if parent := parentProject(set.Resource); parent != "" {
		owner.Project = p.nameOf(parent)
		project := p.idOf(parent)
		if project == "" && p.isRemoved(parent) {
			p.recordOmission(o.kind, o.name, reasonTargetMissing)
			return true
		} else if project == "" {
			return p.checkError(o.kind, o.name, uncopiedError(kindProject, p.nameOf(parent)))
		}
		o.Relationships = map[string]origin.Relationship{"parent": origin.RelationTo("projects", project)}
	}
	stored, ok := p.ensureObject(ctx, o, takeMatch(existing, p.matchSet(set)))
	if !ok {
		return false
	}
	ok = p.copyVariables(ctx, set, stored.ID, joinPath("varsets", stored.ID, "relationships", "vars"), owner)
	if copied := p.copies[set.ID]; copied != nil {
		if !p.Overwrite {
			copied.Attributes = stored.Attributes
		}
		if !p.Prune {
			p.keepAttachments(copied, stored)
		}
	}
	if set.Flag("global") {
		return ok
	}
	for _, relation := range []string{"workspaces", "projects"} {
		ok = p.copyRelationship(ctx, joinPath("varsets", stored.ID, "relationships", relation), relation,
			link{kind: kindAttachment, owner: "variable set " + o.name, have: stored.Many(relation), want: set.Many(relation)}) && ok
	}
	return ok
}

// findSSHKeys adds the source's SSH keys to the template of secrets for the user to fill in, because the source returns
// only their names.
func (p *pass) findSSHKeys(ctx context.Context) error {
	existing, err := p.listExisting(ctx, "ssh-keys")
	if err != nil {
		return err
	}
	for _, key := range p.sshKeys {
		stored := takeMatch(&existing, matchName(key.Name()))
		if entry := p.journalKey(kindSSHKey, key.ID, key.Name()); stored.ID != "" {
			p.remember(entry, stored.ID)
		} else if p.staysRemoved(entry, kindSSHKey, key.Name()) {
			continue
		}

		secret := Secret{SSHKey: key.Name()}
		for _, w := range p.copiedWorkspaces() {
			assigned := p.stacks[w.ID].One("ssh-key").ID
			if w.One("ssh-key").ID != key.ID {
				continue
			}
			entry := p.journalKey(kindAttachment, p.idOf(w.ID), stored.ID)
			name := "SSH key " + key.Name() + ": " + w.Name()
			assign := func() error { return p.destination.assignSSHKey(ctx, p.idOf(w.ID), stored.ID) }
			switch {
			case stored.ID == "":
				secret.Stacks = append(secret.Stacks, w.Name())
			case assigned == stored.ID:
				p.remember(entry, stored.ID)
			case assigned == "":
				p.checkError(kindAttachment, name, p.createPart(entry, stored.ID, kindAttachment, name, assign))
			default:
				p.checkError(kindAttachment, name, p.replaceIfAllowed(kindAttachment, name, []string{"ssh-key"}, assign))
			}
		}
		if stored.ID == "" {
			p.addSecret(secret)
		} else {
			p.ids[key.ID] = stored.ID
			p.recordOmission(kindSSHKey, key.Name(), "private keys cannot be compared; if it has changed at the source, use assize ssh-key create --replace")
		}
	}
	if !p.isListed(kindSSHKey, p.source.ID) {
		return nil
	}
	p.noteUnmatched(kindSSHKey, existing)
	for _, w := range p.copiedWorkspaces() {
		if assigned := p.stacks[w.ID].One("ssh-key").ID; assigned != "" && w.One("ssh-key").ID == "" {
			p.pruneSurplus(kindAttachment, "SSH key "+p.labelOf(assigned)+": "+w.Name(), func() error { return p.destination.assignSSHKey(ctx, p.idOf(w.ID), "") })
		}
	}
	return nil
}

func (d Destination) assignSSHKey(ctx context.Context, stack, key string) error {
	return d.patchResource(ctx, joinPath("workspaces", stack, "relationships", "ssh-key"), "workspaces", map[string]any{"id": key})
}

// OwnVariables lists a stack's variables, including those that a priority set hides from its runs.
func (d Destination) OwnVariables(ctx context.Context, stack string) ([]origin.Resource, error) {
	return d.listResources(ctx, joinPath("workspaces", stack, "vars"))
}
