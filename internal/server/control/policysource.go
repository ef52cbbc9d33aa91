package control

import (
	"context"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/policyset"
	"github.com/assize-iac/assize/internal/server/postgres"
)

// A PolicyFile is one file of a published version.
type PolicyFile struct {
	policyset.File
	Withheld bool // the reader may not see its content
}

// PolicyFiles returns the files of a policy version that the caller has already been allowed to read, or none if the
// version is not published. Data files can be confidential, so only users who manage policies get their content.
func (c *Control) PolicyFiles(ctx context.Context, who identity.Principal, version postgres.PolicyVersion) ([]PolicyFile, error) {
	if version.BundleDigest == "" {
		return nil, nil
	}
	var grants []identity.Grant
	err := c.View(ctx, func(v *postgres.View) (err error) {
		grants, err = v.OwnGrants(ctx, who)
		return err
	})
	if err != nil {
		return nil, err
	}
	release, err := c.Heavy(ctx)
	if err != nil {
		return nil, err
	}
	defer release()
	bundle, err := c.readPolicyArtifact(ctx, artifact.Name{Kind: postgres.KindPolicyBundle, Owner: version.Organisation, Digest: version.BundleDigest})
	if err != nil {
		return nil, err
	}
	found, err := policyset.ListFiles(bundle)
	manages := identity.Allowed(grants, identity.PolicyAdmin, identity.Scope{Organisation: version.Organisation})
	var files []PolicyFile
	for _, f := range found {
		file := PolicyFile{File: f, Withheld: f.Role == policyset.RoleData && !manages}
		if file.Withheld {
			file.Content = nil
		}
		files = append(files, file)
	}
	return files, err
}
