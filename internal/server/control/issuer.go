package control

import (
	"context"
	"encoding/json"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/federation"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// keyNotice is how long a key is published before it signs, because clouds cache key sets.
const keyNotice = 24 * time.Hour

// IssuerOptions configure workload identity.
type IssuerOptions struct {
	URL      string
	Rotation time.Duration // how long each key signs; 0 for no limit
	federation.Endpoints
}

// ConfigureIssuer must be called before the first request.
func (c *Control) ConfigureIssuer(o IssuerOptions) { c.issuer = o }

// Issuer returns the iss claim of workload identity tokens.
func (c *Control) Issuer() string { return c.issuer.URL }

// issuerKeys returns at least one key, creating the first on demand.
func (c *Control) issuerKeys(ctx context.Context) ([]postgres.IssuerKey, error) {
	if keys, err := c.store.IssuerKeys(ctx); err != nil || len(keys) > 0 {
		return keys, err
	}
	if err := c.addIssuerKey(ctx, postgres.Server(), postgres.KeyRotation{}); err != nil && problem.Code(err) != api.Conflict {
		return nil, err
	}
	return c.store.IssuerKeys(ctx)
}

func (c *Control) addIssuerKey(ctx context.Context, who identity.Principal, r postgres.KeyRotation) error {
	r.Generate = func() (key postgres.IssuerKey, err error) {
		var private []byte
		if key.ID, key.JWK, private, err = federation.GenerateKey(); err == nil {
			key.Sealed, err = sealed.Encrypt(ctx, c.keys, sealed.Location{ID: key.ID, Field: postgres.SigningKeyValue}, private)
		}
		return key, err
	}
	return c.store.RotateIssuerKey(ctx, who, r)
}

func (c *Control) activeSigner(ctx context.Context) (federation.Signer, error) {
	keys, err := c.issuerKeys(ctx)
	if err != nil {
		return federation.Signer{}, err
	}
	key := keys[0]
	for _, k := range keys {
		if k.Status == v1.KeyActive {
			key = k
		}
	}
	private, err := sealed.Open(ctx, c.keys, sealed.Location{ID: key.ID, Field: postgres.SigningKeyValue}, key.Sealed)
	if err != nil {
		return federation.Signer{}, err
	}
	return federation.NewSigner(c.Issuer(), key.ID, private)
}

// KeySet returns the issuer's JSON Web Key Set.
func (c *Control) KeySet(ctx context.Context) (map[string][]json.RawMessage, error) {
	keys, err := c.issuerKeys(ctx)
	set := map[string][]json.RawMessage{}
	for _, k := range keys {
		set["keys"] = append(set["keys"], k.JWK)
	}
	return set, err
}

// IssuerKeys describes the published keys.
func (c *Control) IssuerKeys(ctx context.Context) (v1.IssuerKeys, error) {
	keys, err := c.issuerKeys(ctx)
	out := v1.IssuerKeys{Issuer: c.Issuer()}
	for _, k := range keys {
		out.Keys = append(out.Keys, k.IssuerKey)
	}
	return out, err
}

// RotateIssuerKey publishes a new signing key for workload identity tokens. The caller must be a site administrator.
func (c *Control) RotateIssuerKey(ctx context.Context, who identity.Principal, in v1.RotateIssuerKey) (none v1.IssuerKeys, _ error) {
	keys, err := c.issuerKeys(ctx)
	if err != nil {
		return none, err
	}
	r := postgres.KeyRotation{After: keys[len(keys)-1].ID, Delay: keyNotice}
	if in.Revoke {
		r = postgres.KeyRotation{Revoke: true}
	}
	if err := c.addIssuerKey(ctx, who, r); err != nil {
		return none, err
	}
	return c.IssuerKeys(ctx)
}

// MaintainIssuerKeys starts a rotation that is due, and deletes keys whose tokens have
// all expired. Every replica calls it.
func (c *Control) MaintainIssuerKeys(ctx context.Context) error {
	keys, err := c.store.IssuerKeys(ctx)
	if err != nil || len(keys) == 0 {
		return err
	}
	if newest := keys[len(keys)-1]; c.issuer.Rotation > 0 && time.Since(newest.Activates) > c.issuer.Rotation-keyNotice {
		err := c.addIssuerKey(ctx, postgres.Server(), postgres.KeyRotation{After: newest.ID, Delay: keyNotice})
		if err != nil && problem.Code(err) != api.Conflict {
			return err
		}
	}
	return c.store.PruneIssuerKeys(ctx, workload.TokenLifetimeMax+time.Hour)
}
