package migrate

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/convert/origin"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A source returns 403 or 404 both for a feature that it lacks and for a list that the token may not read. Such a list
// counts as a failure, and puts the stacks that it concerns on hold, unless the source's pricing plan or
// Options.SourceLacks says that the feature is missing. Either way, nothing is pruned because of such a list.

// Features are the valid values of --source-lacks (Options.SourceLacks), which names the features that the source
// server does not have.
var Features = []string{"agent-pools", "members", "modules", "notifications", "policies", "policy-code", "project-notifications", "projects",
	"run-triggers", "ssh-keys", "state-sharing", "tags", "team-access", "teams", "variable-sets"}

var featuresByKind = map[string]string{kindAgentPool: "agent-pools", kindMember: "members", kindModule: "modules", kindNotification: "notifications",
	kindPolicy: "policies", kindPolicySet: "policies", kindProject: "projects", kindTrigger: "run-triggers", kindSSHKey: "ssh-keys",
	kindSharing: "state-sharing", kindTag: "tags", kindAccess: "team-access", kindTeam: "teams", kindVariableSet: "variable-sets"}

func checkFeatures(names []string) error {
	for _, name := range names {
		if !slices.Contains(Features, name) {
			return problem.New(api.Invalid, "invalid --source-lacks %.40q: must be one of %s", name, strings.Join(Features, ", "))
		}
	}
	return nil
}

// isHidden reports whether an error means that the source refuses to show something, rather than that the source is
// unavailable.
func isHidden(err error) bool {
	return origin.Status(err) == http.StatusNotFound || origin.Status(err) == http.StatusForbidden
}

// unreadableError returns the error for a list that the source refuses to show. feature is the value to suggest for
// --source-lacks, or "" if every source has the list.
func unreadableError(feature string, cause error) error {
	hint := "use the token of an organisation owner"
	if feature != "" {
		hint += ", or pass --source-lacks " + feature + " if the source has none"
	}
	return problem.New(api.Forbidden, "the source does not let the token read them (HTTP %d)", origin.Status(cause)).WithHint("%s", hint)
}

// A reader sends a series of requests to the source. It keeps the first error, and sends no request after that error.
type reader struct {
	*Migration
	err     error
	unknown bool // the source refused a list, and the user has not declared that it lacks the feature
}

var entitlementsByFeature = map[string]string{"teams": "teams", "team-access": "teams", "agent-pools": "agents",
	"modules": "private-module-registry", "policies": "policy-enforcement"}

func (r *reader) readEntitlements(ctx context.Context) {
	set, err := r.source.Get(ctx, joinPath("organizations", r.source.ID, "entitlement-set"))
	if !isHidden(err) {
		r.entitlements, r.err = set.Attributes, err
	}
}

// listKind lists an owner's objects of the given kind at the source. If the source refuses to show them, it records
// that.
func (r *reader) listKind(ctx context.Context, kind, owner, path string) origin.Page {
	return r.listFeature(ctx, featuresByKind[kind], kind, owner, path)
}

func (r *reader) listFeature(ctx context.Context, feature, kind, owner, path string) origin.Page {
	if r.err != nil {
		return origin.Page{}
	}
	page, err := r.source.List(ctx, path)
	if !isHidden(err) {
		r.err = err
		return page
	}
	o := Omission{Kind: kind, Name: "all of " + owner, Reason: "the source does not list them, and --source-lacks accepts that"}
	if r.entitlements[entitlementsByFeature[feature]] == false {
		o.Reason = "the source's plan does not include them"
	} else if !slices.Contains(r.SourceLacks, feature) {
		o.Reason, o.Failed, r.unknown = problem.Line(unreadableError(feature, err)), true, true
	} else if feature == "policies" {
		o.Reason += "; any that it has are NOT enforced"
	}
	r.noting.Lock()
	defer r.noting.Unlock()
	r.omissions = append(r.omissions, o)
	r.hidden[[2]string{kind, owner}] = true
	return origin.Page{}
}

// listUncopied lists objects of a kind that the migration only reports and never copies. If the source refuses to list
// them, no stack is put on hold.
func (r *reader) listUncopied(ctx context.Context, kind, owner, path string) []origin.Resource {
	if r.err != nil {
		return nil
	}
	page, err := r.source.List(ctx, path)
	switch {
	case !isHidden(err):
		r.err = err
	// A 404 from an Assize source is expected, because Assize lacks most of these kinds.
	case !r.source.Assize || origin.Status(err) != http.StatusNotFound:
		r.addOmission(kind, "all of "+owner, "they are never copied, and the source does not say whether it has any")
	}
	return page.Data
}

// requireReadable returns an error if the source hides variables. It keeps any other error in the reader.
func (r *reader) requireReadable(err error) error {
	if !isHidden(err) {
		r.err = err
		return nil
	}
	return unreadableError("", err)
}

// isListed reports whether the source has allowed the migration to list an owner's objects of the given kind.
func (s *snapshot) isListed(kind, owner string) bool { return !s.hidden[[2]string{kind, owner}] }

// hasUnknown reports whether the source failed to list some objects of a workspace, of its project or of the
// organisation.
func (s *snapshot) hasUnknown(w *container) bool {
	return s.incomplete || w.incomplete || slices.ContainsFunc(s.projects, func(project *container) bool {
		return project.incomplete && project.ID == w.One("project").ID
	})
}
