package run

import (
	"cmp"
	"slices"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
)

// Permission returns the permission that a principal needs to start the run.
func (q Request) Permission() identity.Permission {
	if !q.PlanOnly && (q.Commit != "" || q.AutoApply != nil && *q.AutoApply) {
		// Naming a commit or asking for auto-apply needs the permission to apply, because policies may trust a run's
		// commit.
		return identity.RunApply
	}
	return identity.RunPlan
}

// ForRollout returns the settings with the directory and the tool that a repository gives a stack.
func (s Settings) ForRollout(directory string, tool api.Tool) Settings {
	if s.Tool != "" && tool.Name != "" && s.Tool != tool.Name {
		s.TerraformVersion = "latest" // the stack's stored version number belongs to the tool that it used before
	}
	s.WorkingDirectory = directory
	s.VersionFromInit = s.VersionFromInit && tool.Version == ""
	s.Tool, s.TerraformVersion = cmp.Or(tool.Name, s.Tool), cmp.Or(tool.Version, s.TerraformVersion)
	return s
}

// A Creation holds the facts from which a remote run is created.
type Creation struct {
	ID       string
	Request  Request
	By       Actor
	MayApply bool // the actor By has the permission run:apply on the stack
	Settings Settings
	Subject  api.InputSubject
	Rollout  *Membership

	Archive  string // digest of the configuration
	Uploader string // the ID of the archive's uploader; "" if the archive comes from a repository or an accepted run
}

// Create returns a queued run, or an error if the stack does not accept the request.
func Create(c Creation) (Remote, error) {
	q, s := c.Request, c.Settings
	if err := s.Admit(q); err != nil {
		return Remote{}, err
	}
	var starters []Actor
	if c.Rollout != nil {
		starters = c.Rollout.Starters
	}
	creator := c.By
	if len(starters) > 0 {
		creator.Principal = starters[len(starters)-1].Principal
	}
	r := NewRemote(c.ID, q, creator)
	r.Rollout = c.Rollout
	for _, starter := range starters {
		if !slices.Contains(r.Authors, starter.ID) {
			r.Authors = append(r.Authors, starter.ID)
		}
	}
	// A run that the server itself starts counts as started by a user who may apply, unless its configuration is an
	// upload that nobody has reviewed.
	r.CreatorMayApply = c.MayApply || c.By.Kind == identity.Server && c.Uploader == ""
	r.AutoApply = r.CreatorMayApply && s.AutoApplies(q) && !q.AfterRestore
	r.Authors = append(r.Authors, c.Uploader)
	r.Files[FileConfiguration] = c.Archive
	r.Tool = api.Tool{Name: s.Tool, Version: cmp.Or(q.ToolVersion, s.TerraformVersion)}
	r.ToolVersionIsDefault = s.VersionFromInit && q.ToolVersion == ""
	r.Provenance = q.Provenance(s.Directory(), c.Subject)
	return r, nil
}
