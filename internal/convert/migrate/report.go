package migrate

import (
	"cmp"
	"slices"
)

// The kinds of objects in a report.
const (
	kindOrganisation  = "organisation"
	kindAgentPool     = "agent pool"
	kindProject       = "project"
	kindTeam          = "team"
	kindMember        = "member"
	kindTeamMember    = "team member"
	kindAccess        = "team access"
	kindWorkspace     = "workspace"
	kindTag           = "tag"
	kindLock          = "source lock"
	kindState         = "state"
	kindHistory       = "earlier state"
	kindConfiguration = "configuration"
	kindVariable      = "variable"
	kindVariableSet   = "variable set"
	kindPolicy        = "policy"
	kindPolicySet     = "policy set"
	kindUpload        = "policy upload"
	kindAttachment    = "attachment"
	kindModule        = "module"
	kindModuleVersion = "module version"
	kindSharing       = "state consumer"
	kindTrigger       = "run trigger"
	kindNotification  = "notification"
	kindRepository    = "VCS setting"
	kindConnection    = "VCS connection"
	kindApproval      = "approval rule"
	kindSSHKey        = "SSH key"
	kindProviderSet   = "provider set"
	kindHold          = "hold on runs"
	kindRelease       = "release for runs"
)

// KindUnconnected is the kind of omission for a repository that the destination has not connected.
const KindUnconnected = "repository"

// kinds lists the kinds of objects in the order in which a migration report shows them.
var kinds = []string{kindOrganisation, kindAgentPool, kindProject, kindTeam, kindMember, kindTeamMember, kindAccess, kindWorkspace,
	kindApproval, kindTag, kindLock, kindState, kindHistory, kindConfiguration, kindVariable, kindVariableSet, kindPolicy, kindPolicySet, kindUpload,
	kindAttachment, kindModule, kindModuleVersion, kindSharing, kindTrigger, kindNotification, kindRepository, kindHold, kindRelease}

// A Report lists a migration's completed or planned actions. It holds no variable values.
type Report struct {
	Source       string     `json:"source"`
	Organisation string     `json:"organisation"`
	DryRun       bool       `json:"dry_run"`
	Objects      []Objects  `json:"objects"`
	NotCopied    []Omission `json:"not_copied"`
	Warnings     []string   `json:"warnings"`
	Secrets      []Secret   `json:"missing_secrets"`
	Held         []string   `json:"held_stacks"` // the stacks that refuse runs until their copy is complete

	ids map[string]string // the IDs of the copies at the destination, by source ID
}

// Objects are the outcomes for one kind of object.
type Objects struct {
	Kind      string   `json:"kind"`
	Created   []string `json:"created,omitempty"`
	Updated   []string `json:"updated,omitempty"`
	Removed   []string `json:"removed,omitempty"`
	Unchanged int      `json:"unchanged"`
}

// An Omission is an object, or a part of one, that was not copied or that the source lacks.
type Omission struct {
	Kind    string `json:"kind"`
	Name    string `json:"name"`
	Reason  string `json:"reason"`
	Failed  bool   `json:"failed"` // the object should have been copied
	Surplus bool   `json:"only_at_destination,omitempty"`
}

func newReport(m *Migration, dryRun bool) Report {
	return Report{Source: m.source.Address(), Organisation: m.destination.Organisation, DryRun: dryRun, Objects: []Objects{},
		NotCopied: append([]Omission{}, m.omissions...), Warnings: append([]string{}, m.warnings...), Secrets: []Secret{}, Held: []string{}}
}

// HasChanges reports whether any object is created, updated or removed.
func (r *Report) HasChanges() bool {
	return slices.ContainsFunc(r.Objects, func(o Objects) bool { return len(o.Created)+len(o.Updated)+len(o.Removed) > 0 })
}

// Failures counts the objects that should have been copied and were not.
func (r *Report) Failures() (n int) {
	for _, o := range r.NotCopied {
		if o.Failed {
			n++
		}
	}
	return n
}

type outcome int

const (
	unchanged outcome = iota
	created
	updated
	removed
)

func (r *Report) recordResult(kind, name string, result outcome) {
	i := slices.IndexFunc(r.Objects, func(o Objects) bool { return o.Kind == kind })
	if i < 0 {
		i = len(r.Objects)
		r.Objects = append(r.Objects, Objects{Kind: kind})
	}
	switch o := &r.Objects[i]; result {
	case created:
		o.Created = append(o.Created, name)
	case updated:
		o.Updated = append(o.Updated, name)
	case removed:
		o.Removed = append(o.Removed, name)
	default:
		o.Unchanged++
	}
}

// sortEntries sorts the report, so that it does not depend on the order of concurrent copies.
func (r *Report) sortEntries() {
	slices.SortFunc(r.Objects, func(a, b Objects) int { return slices.Index(kinds, a.Kind) - slices.Index(kinds, b.Kind) })
	for _, o := range r.Objects {
		slices.Sort(o.Created)
		slices.Sort(o.Updated)
		slices.Sort(o.Removed)
	}
	slices.SortFunc(r.NotCopied, func(a, b Omission) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Name, b.Name))
	})
	r.NotCopied = slices.Compact(r.NotCopied)
	slices.SortFunc(r.Secrets, func(a, b Secret) int { return cmp.Compare(a.String(), b.String()) })
	slices.Sort(r.Warnings)
	r.Warnings = slices.Compact(r.Warnings)
	slices.Sort(r.Held)
}

// NeedsNames reports whether a dry run lists each new object of this kind by name, because such objects grant access.
func (o Objects) NeedsNames() bool {
	return slices.Contains([]string{kindMember, kindTeamMember, kindAccess, kindSharing}, o.Kind)
}
