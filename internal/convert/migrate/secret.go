package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The outcomes of loading a secret.
const (
	SecretSet     = "set"
	SecretPresent = "already set"
	SecretMissing = "missing"
	SecretSkipped = "skipped" // the entry has no value, and runs do not wait for this secret
	SecretFailed  = "failed"
)

// A Loaded is the outcome for one entry of a template.
type Loaded struct {
	Secret
	Outcome string `json:"outcome"`
	Detail  string `json:"detail,omitempty"` // the stacks that an SSH key was or was not assigned to
	Error   string `json:"error,omitempty"`
}

// A loader stores secrets at the destination. It caches lists, so that it requests each collection only once.
type loader struct {
	Destination
	lists        map[string][]origin.Resource
	pullRequests bool
}

// LoadSecrets sets the values of a template. An entry that fails stops no other.
func (d Destination) LoadSecrets(ctx context.Context, t Template) ([]Loaded, error) {
	l := &loader{Destination: d, lists: map[string][]origin.Resource{}, pullRequests: t.PullRequests}
	results := []Loaded{}
	for _, entry := range t.Entries {
		result := Loaded{Secret: entry.Secret}
		var err error
		switch {
		case entry.SSHKey != "":
			err = l.loadSSHKey(ctx, entry, &result)
		case entry.Notification != "":
			result.Outcome, err = l.loadToken(ctx, entry)
		default:
			result.Outcome, err = l.loadVariable(ctx, entry)
		}
		if err != nil {
			if code := problem.Code(err); ctx.Err() != nil || code == api.Unavailable || code == api.Unauthenticated {
				return nil, err
			}
			result.Outcome, result.Error = SecretFailed, problem.Line(err)
		}
		results = append(results, result)
	}
	return results, nil
}

func (l *loader) findResource(ctx context.Context, kind, path string, matches func(origin.Resource) bool) (origin.Resource, error) {
	all, ok := l.lists[path]
	if !ok {
		var err error
		if all, err = l.listResources(ctx, path); err != nil {
			return origin.Resource{}, err
		}
		l.lists[path] = all
	}
	i := slices.IndexFunc(all, matches)
	if i < 0 {
		return origin.Resource{}, problem.New(api.NotFound, "the %s does not exist in %s", kind, l.Organisation)
	}
	return all[i], nil
}

// findOwner returns the path of the stack, variable set or project that a secret is in.
func (l *loader) findOwner(ctx context.Context, s Secret) (string, error) {
	if s.Stack != "" {
		stack, err := l.findResource(ctx, "stack", l.organisationPath("workspaces"), matchName(s.Stack))
		return joinPath("workspaces", stack.ID), err
	}
	var project origin.Resource
	if s.Project != "" {
		var err error
		project, err = l.findResource(ctx, kindProject, l.organisationPath("projects"), matchName(s.Project))
		if err != nil || s.VariableSet == "" {
			return joinPath("projects", project.ID), err
		}
	}
	set, err := l.findResource(ctx, kindVariableSet, l.organisationPath("varsets"), func(r origin.Resource) bool { return matchName(s.VariableSet)(r) && parentProject(r) == project.ID })
	return joinPath("varsets", set.ID, "relationships"), err
}

func (l *loader) loadVariable(ctx context.Context, e Entry) (string, error) {
	owner, err := l.findOwner(ctx, e.Secret)
	if err != nil {
		return "", err
	}
	key, category := e.Variable, "terraform"
	if e.Env != "" {
		key, category = e.Env, "env"
	}
	v, err := l.findResource(ctx, kindVariable, owner+"/vars", func(r origin.Resource) bool { return r.Text("key") == key && r.Text("category") == category })
	switch {
	case err != nil:
		return "", err
	case e.value() != "":
		if err := checkValue(v, e.value()); err != nil {
			return "", err
		}
		attributes := map[string]any{"value": e.value(), "sensitive": true}
		if l.pullRequests {
			attributes["assize-pull-requests"] = true
		}
		return SecretSet, l.patchResource(ctx, joinPath(owner+"/vars", v.ID), "vars", attributes)
	case v.Flag(attributeMissing):
		return SecretMissing, nil
	}
	return SecretPresent, nil
}

func (l *loader) loadToken(ctx context.Context, e Entry) (string, error) {
	if e.value() == "" {
		return SecretSkipped, nil
	}
	owner, err := l.findOwner(ctx, e.Secret)
	if err != nil {
		return "", err
	}
	n, err := l.findResource(ctx, kindNotification, owner+"/notification-configurations", func(r origin.Resource) bool {
		return r.Name() == e.Notification && r.Text("destination-type") == "generic"
	})
	if err != nil {
		return "", err
	}
	return SecretSet, l.patchResource(ctx, joinPath("notification-configurations", n.ID), n.Type, map[string]any{"token": e.value()})
}

// loadSSHKey stores an SSH key through Assize's native API, which refuses a key that no run could use.
func (l *loader) loadSSHKey(ctx context.Context, e Entry, result *Loaded) error {
	result.Outcome = SecretSet
	key, err := l.findResource(ctx, "SSH key", l.organisationPath("ssh-keys"), matchName(e.SSHKey))
	switch absent := err != nil && problem.Code(err) == api.NotFound; {
	case absent && e.value() == "" && len(e.Stacks) == 0:
		result.Outcome = SecretSkipped
		return nil
	case absent && e.value() == "":
		result.Outcome = SecretMissing
		return nil
	case absent:
		var newKey v1.SSHKey
		err = l.Ask(ctx, v1.CreateSSHKey{Organisation: l.Organisation, Name: e.SSHKey, Value: e.value()}, &newKey)
		key.ID = newKey.ID
	case e.value() == "":
		result.Outcome = SecretPresent
	case err == nil:
		err = l.Ask(ctx, v1.ReplaceSSHKey{Key: key.ID, Value: e.value()}, nil)
	}
	if err == nil && l.pullRequests && e.value() != "" {
		err = l.Ask(ctx, v1.ChangeSSHKey{Key: key.ID, PullRequests: true}, nil)
	}
	if err == nil {
		result.Detail, err = l.assignWhereUnset(ctx, key.ID, e.Stacks)
	}
	return err
}

// assignWhereUnset gives a key to those of the stacks that have none, and describes the result.
func (l *loader) assignWhereUnset(ctx context.Context, key string, stacks []string) (string, error) {
	var notes []string
	for _, name := range stacks {
		stack, err := l.findResource(ctx, "stack "+name, l.organisationPath("workspaces"), matchName(name))
		switch has := stack.One("ssh-key").ID; {
		case err != nil:
		case has == "":
			err = l.assignSSHKey(ctx, stack.ID, key)
			notes = append(notes, "assigned to "+name)
		case identity.StoredID(has) != identity.StoredID(key):
			notes = append(notes, name+" keeps its other key")
		}
		if err != nil {
			return "", err
		}
	}
	return strings.Join(notes, ", "), nil
}
