package control

import (
	"bytes"
	"context"
	"encoding/pem"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
)

// normaliseSSHKey returns a private key as ssh reads it, with Unix line ends and a final
// newline. It refuses a key that a run could not use.
func normaliseSSHKey(text string) (string, error) {
	block, _ := pem.Decode([]byte(strings.TrimSpace(strings.TrimPrefix(text, "\ufeff"))))
	if block == nil || !strings.HasSuffix(block.Type, "PRIVATE KEY") {
		return "", problem.New(api.Invalid, "invalid SSH key: must be a private key in OpenSSH or PEM format").WithHint("use the file without .pub")
	}
	// An unencrypted OpenSSH key starts with the format's magic text, followed by the length and name of the cipher
	// "none".
	const unencrypted = "openssh-key-v1\x00\x00\x00\x00\x04none"
	if block.Type == "ENCRYPTED PRIVATE KEY" || block.Headers["DEK-Info"] != "" ||
		block.Type == "OPENSSH PRIVATE KEY" && !bytes.HasPrefix(block.Bytes, []byte(unencrypted)) {
		return "", problem.New(api.Invalid, "invalid SSH key: must not have a passphrase").WithHint("create one for runs: ssh-keygen -t ed25519 -N '' -f FILE")
	}
	return string(pem.EncodeToMemory(block)), nil
}

// ImportSSHKey validates and stores a new SSH key. The server's Terraform Cloud API uses [Control.CreateSSHKey]
// instead, which stores any text.
func (c *Control) ImportSSHKey(ctx context.Context, who identity.Principal, k postgres.SSHKey, text string) (postgres.SSHKey, error) {
	value, err := normaliseSSHKey(text)
	if err != nil {
		return postgres.SSHKey{}, err
	}
	return c.storeSSHKey(ctx, who, k, value)
}

// CreateSSHKey stores a private key for an organisation. It is never shown again.
func (c *Control) CreateSSHKey(ctx context.Context, who identity.Principal, organisation, name, value string) (postgres.SSHKey, error) {
	return c.storeSSHKey(ctx, who, postgres.SSHKey{Organisation: organisation, Name: name}, value)
}

func (c *Control) storeSSHKey(ctx context.Context, who identity.Principal, k postgres.SSHKey, value string) (_ postgres.SSHKey, err error) {
	if value == "" {
		return postgres.SSHKey{}, problem.New(api.Invalid, "invalid SSH key: must not be empty")
	}
	k.ID = postgres.NewSSHKeyID()
	if k.Value, err = sealed.Encrypt(ctx, c.keys, sealed.Location{ID: k.ID, Field: postgres.SSHKeyValue}, []byte(value)); err != nil {
		return postgres.SSHKey{}, err
	}
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.SSHKey, error) { return u.CreateSSHKey(ctx, who, k) })
}

// ChooseSSHKey stores whether the plans of unapproved pull requests get a key.
func (c *Control) ChooseSSHKey(ctx context.Context, who identity.Principal, id string, pullRequests bool) (postgres.SSHKey, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (postgres.SSHKey, error) { return u.ChooseSSHKey(ctx, who, id, pullRequests) })
}

// ReplaceSSHKey validates and stores a new value for a key.
func (c *Control) ReplaceSSHKey(ctx context.Context, who identity.Principal, id, text string) (postgres.SSHKey, error) {
	k, err := Read(ctx, c, who, (*postgres.View).SSHKey, id)
	if err != nil {
		return postgres.SSHKey{}, err
	}
	if text, err = normaliseSSHKey(text); err != nil {
		return postgres.SSHKey{}, err
	}
	value, err := sealed.Encrypt(ctx, c.keys, sealed.Location{ID: k.ID, Field: postgres.SSHKeyValue}, []byte(text))
	if err != nil {
		return postgres.SSHKey{}, err
	}
	return k, c.Update(ctx, func(u *postgres.Update) error { return u.ReplaceSSHKey(ctx, who, k.ID, value) })
}

// checkSSHKey returns an error unless the caller may give the key to the stack. An empty ID is no key.
func checkSSHKey(ctx context.Context, v *postgres.View, who identity.Principal, s postgres.Stack, id string) error {
	if id == "" {
		return nil
	}
	k, err := v.SSHKey(ctx, who, id)
	if err == nil && k.Organisation != s.Organisation {
		return problem.New(api.NotFound, "not found")
	}
	return err
}
