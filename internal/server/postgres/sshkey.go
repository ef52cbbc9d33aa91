package postgres

import (
	"context"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/internal/identity"
)

const sshKeyID = "ssh_"

// NewSSHKeyID returns an ID for a new key, so that its value can be encrypted for it.
func NewSSHKeyID() string { return newID(sshKeyID) }

// SSHKeyValue names the column that holds encrypted SSH keys.
const SSHKeyValue = "ssh_keys.value"

// An SSHKey is a private key for fetching modules. It is never shown.
type SSHKey struct {
	ID           string
	Organisation string // id
	Name         string
	Value        []byte // encrypted (docs/guides/secrets.md)
	Created      time.Time
	PullRequests bool // the plans of unapproved pull requests get it
}

func sshKeyCall(who identity.Principal, action string, needs identity.Permission, k SSHKey) call {
	return call{who: who, action: action, needs: needs, at: identity.Scope{Organisation: k.Organisation}, object: k.ID,
		detail: map[string]string{"name": k.Name}}
}

const sqlInsertSSHKey = `
	INSERT INTO ssh_keys (id, organisation, name, value, pull_requests, created_at) VALUES (@id, @organisation, @name, @value, @pull_requests, @at)`

// CreateSSHKey stores an organisation's key.
func (u *Update) CreateSSHKey(ctx context.Context, who identity.Principal, k SSHKey) (SSHKey, error) {
	k.Created = u.at
	c := sshKeyCall(who, "ssh_key:create", identity.SSHKeyAdmin, k)
	if k.PullRequests {
		c.detail["pull_requests"] = "true"
	}
	err := u.guardChange(ctx, c, func() error {
		if err := checkLabel("SSH key", k.Name); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlInsertSSHKey, pgx.NamedArgs{"id": k.ID, "organisation": k.Organisation, "name": k.Name, "value": k.Value,
			"pull_requests": k.PullRequests, "at": u.at})
		return err
	})
	return k, err
}

const sqlRenameSSHKey = `
	UPDATE ssh_keys SET name = @name WHERE id = @id`

// RenameSSHKey renames an SSH key.
func (u *Update) RenameSSHKey(ctx context.Context, who identity.Principal, id, name string) (SSHKey, error) {
	k, err := u.sshKey(ctx, id)
	if err != nil {
		return SSHKey{}, err
	}
	c := sshKeyCall(who, "ssh_key:rename", identity.SSHKeyAdmin, k)
	c.detail = map[string]string{"name": name, "was": k.Name}
	k.Name = name
	err = u.guardChange(ctx, c, func() error {
		if err := checkLabel("SSH key", name); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlRenameSSHKey, pgx.NamedArgs{"id": id, "name": name})
		return err
	})
	return k, err
}

const sqlSetSSHKeyValue = `
	UPDATE ssh_keys SET value = @value WHERE id = @id`

// ReplaceSSHKey replaces a key's encrypted value.
func (u *Update) ReplaceSSHKey(ctx context.Context, who identity.Principal, id string, value []byte) error {
	k, err := u.sshKey(ctx, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, sshKeyCall(who, "ssh_key:replace", identity.SSHKeyAdmin, k), func() error {
		_, err := u.tx.Exec(ctx, sqlSetSSHKeyValue, pgx.NamedArgs{"id": id, "value": value})
		return err
	})
}

const sqlChooseSSHKey = `
	UPDATE ssh_keys SET pull_requests = @pull_requests WHERE id = @id`

// ChooseSSHKey stores whether the plans of unapproved pull requests get a key.
func (u *Update) ChooseSSHKey(ctx context.Context, who identity.Principal, id string, pullRequests bool) (SSHKey, error) {
	k, err := u.sshKey(ctx, id)
	if err != nil {
		return SSHKey{}, err
	}
	k.PullRequests = pullRequests
	c := sshKeyCall(who, "ssh_key:change", identity.SSHKeyAdmin, k)
	c.detail["pull_requests"] = strconv.FormatBool(pullRequests)
	return k, u.guardChange(ctx, c, func() error {
		_, err := u.tx.Exec(ctx, sqlChooseSSHKey, pgx.NamedArgs{"id": id, "pull_requests": pullRequests})
		return err
	})
}

const sqlDeleteSSHKey = `
	DELETE FROM ssh_keys WHERE id = @id`

// sqlUnassignSSHKey uses the settings key in which clients store an SSH key's ID. Settings are
// otherwise opaque to the store.
const sqlUnassignSSHKey = `
	UPDATE stacks SET settings = settings - 'ssh-key-id' WHERE organisation = @organisation AND settings->>'ssh-key-id' = @id`

// DeleteSSHKey deletes a key and unassigns it from stacks: a leaked key must be removable at once,
// and a missing key causes a clear error (docs/reference/protocol.md#deletion).
func (u *Update) DeleteSSHKey(ctx context.Context, who identity.Principal, id string) error {
	k, err := u.sshKey(ctx, id)
	if err != nil {
		return err
	}
	c := sshKeyCall(who, "ssh_key:delete", identity.SSHKeyAdmin, k)
	return u.guardChange(ctx, c, func() error {
		tag, err := u.tx.Exec(ctx, sqlUnassignSSHKey, pgx.NamedArgs{"organisation": k.Organisation, "id": id})
		if err != nil {
			return err
		}
		c.detail["stacks"] = strconv.FormatInt(tag.RowsAffected(), 10)
		_, err = u.tx.Exec(ctx, sqlDeleteSSHKey, pgx.NamedArgs{"id": id})
		return err
	})
}

const sqlSSHKey = `
	SELECT id, organisation, name, value, created_at, pull_requests FROM ssh_keys WHERE id = @id`

// sshKey loads a key by ID, without a permission check.
func (v *View) sshKey(ctx context.Context, id string) (SSHKey, error) {
	rows, err := v.tx.Query(ctx, sqlSSHKey, pgx.NamedArgs{"id": id})
	if err != nil {
		return SSHKey{}, err
	}
	return pgx.CollectExactlyOneRow(rows, pgx.RowToStructByPos[SSHKey])
}

// SSHKey returns the key with this ID.
func (v *View) SSHKey(ctx context.Context, who identity.Principal, id string) (SSHKey, error) {
	k, err := v.sshKey(ctx, id)
	if err != nil {
		return SSHKey{}, err
	}
	if err := v.permitCall(ctx, sshKeyCall(who, "ssh_key:read", identity.SSHKeyRead, k)); err != nil {
		return SSHKey{}, err
	}
	return k, nil
}

const sqlSSHKeys = `
	SELECT id, organisation, name, value, created_at, pull_requests FROM ssh_keys WHERE organisation = @organisation ORDER BY lower(name)`

// SSHKeys returns an organisation's keys.
func (v *View) SSHKeys(ctx context.Context, who identity.Principal, organisation string) ([]SSHKey, error) {
	if err := v.permitCall(ctx, sshKeyCall(who, "ssh_key:read", identity.SSHKeyRead, SSHKey{Organisation: organisation})); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlSSHKeys, pgx.NamedArgs{"organisation": organisation})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowToStructByPos[SSHKey])
}

const sqlStacksWithSSHKey = `
	SELECT array(SELECT id FROM stacks WHERE organisation = @organisation AND settings->>'ssh-key-id' <> '')`

// SSHKeyStacks returns the names of the visible stacks that use each of an organisation's keys, by key ID.
func (v *View) SSHKeyStacks(ctx context.Context, who identity.Principal, organisation string) (map[string][]string, error) {
	if err := v.permitCall(ctx, sshKeyCall(who, "ssh_key:read", identity.SSHKeyRead, SSHKey{Organisation: organisation})); err != nil {
		return nil, err
	}
	var ids []string
	if err := v.tx.QueryRow(ctx, sqlStacksWithSSHKey, pgx.NamedArgs{"organisation": organisation}).Scan(&ids); err != nil || len(ids) == 0 {
		return nil, err
	}
	stacks, _, err := v.Stacks(ctx, who, StackQuery{Organisation: organisation, IDs: ids, Limit: len(ids)})
	if err != nil {
		return nil, err
	}
	names := map[string][]string{}
	for _, s := range stacks {
		settings, err := s.RunSettings()
		if err != nil {
			return nil, err
		}
		names[settings.SSHKey] = append(names[settings.SSHKey], s.Name)
	}
	return names, nil
}
