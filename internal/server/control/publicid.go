package control

import (
	"context"

	"github.com/assize-iac/assize/internal/identity"
)

// ShortenOldIDs gives a public ID to each object whose ID has the format of earlier releases. New objects never get
// such an ID, so every replica reads the same list. Call it before the first request.
func (c *Control) ShortenOldIDs(ctx context.Context) error {
	all, err := c.store.ShortenableIDs(ctx)
	if err != nil {
		return err
	}
	c.oldIDs = map[string]string{}
	for _, id := range all {
		if identity.PublicID(id) == id {
			c.oldIDs[identity.ShortenID(id)] = id
		}
	}
	return nil
}

// PublicID returns the ID that the Terraform Cloud API shows for a stored one.
func (c *Control) PublicID(id string) string {
	if short := identity.ShortenID(id); c.oldIDs[short] == id {
		return short
	}
	return identity.PublicID(id)
}

// StoredID reverses [Control.PublicID], and returns any other text unchanged.
func (c *Control) StoredID(id string) string {
	if stored, ok := c.oldIDs[id]; ok {
		return stored
	}
	return identity.StoredID(id)
}
