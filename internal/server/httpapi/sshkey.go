package httpapi

import (
	"context"

	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func (s *server) sshKeys() []endpoint {
	return []endpoint{
		newEndpoint("List SSH keys", identity.SSHKeyRead, s.listSSHKeys),
		newCreateEndpoint("Store an SSH key", identity.SSHKeyAdmin, s.createSSHKey),
		newEndpoint("Replace the value of an SSH key", identity.SSHKeyAdmin, s.replaceSSHKey),
		newEndpoint("Choose whether unapproved pull requests get an SSH key", identity.SSHKeyAdmin, s.changeSSHKey),
		newEndpoint("Delete an SSH key", identity.SSHKeyAdmin, s.deleteSSHKey),
	}
}

func sshKey(k postgres.SSHKey) v1.SSHKey {
	return v1.SSHKey{ID: k.ID, Name: k.Name, Created: k.Created.UTC(), PullRequests: k.PullRequests}
}

func (s *server) listSSHKeys(ctx context.Context, who identity.Principal, in v1.ListSSHKeys) (v1.Page[v1.SSHKey], error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.Page[v1.SSHKey]{}, err
	}
	stacks, err := control.Read(ctx, s.control, who, (*postgres.View).SSHKeyStacks, id)
	if err != nil {
		return v1.Page[v1.SSHKey]{}, err
	}
	all, err := control.Read(ctx, s.control, who, (*postgres.View).SSHKeys, id)
	return pageOfAll(all, err, in.Paging, func(k postgres.SSHKey) string { return nameKey(k.Name, k.ID) }, func(k postgres.SSHKey) v1.SSHKey {
		doc := sshKey(k)
		doc.Stacks = stacks[k.ID]
		return doc
	})
}

func (s *server) createSSHKey(ctx context.Context, who identity.Principal, in v1.CreateSSHKey) (v1.SSHKey, error) {
	id, err := s.homeID(ctx, who, in.Organisation)
	if err != nil {
		return v1.SSHKey{}, err
	}
	k, err := s.control.ImportSSHKey(ctx, who, postgres.SSHKey{Organisation: id, Name: in.Name, PullRequests: in.PullRequests}, in.Value)
	return sshKey(k), err
}

func (s *server) replaceSSHKey(ctx context.Context, who identity.Principal, in v1.ReplaceSSHKey) (v1.SSHKey, error) {
	k, err := s.control.ReplaceSSHKey(ctx, who, in.Key, in.Value)
	return sshKey(k), err
}

func (s *server) changeSSHKey(ctx context.Context, who identity.Principal, in v1.ChangeSSHKey) (v1.SSHKey, error) {
	k, err := s.control.ChooseSSHKey(ctx, who, in.Key, in.PullRequests)
	return sshKey(k), err
}

func (s *server) deleteSSHKey(ctx context.Context, who identity.Principal, in v1.DeleteSSHKey) (nothing, error) {
	return nothing{}, control.Delete(ctx, s.control, who, (*postgres.Update).DeleteSSHKey, in.Key)
}
