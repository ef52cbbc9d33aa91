// Package control implements server operations that combine the database with
// artifacts, secrets, time or randomness, and the rules that protocols share. Other
// operations use [Control.View] and [Control.Update], whose methods enforce permissions
// and auditing. It is independent of HTTP.
package control

import (
	"context"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/notify"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Control handles requests. Any number of processes may have one over the same database and
// artifacts.
type Control struct {
	labelled sync.Map // IDs of the stacks whose label this process has stored

	claims    singleflight.Group // see startClaim
	claimedAs string             // the database ID in the last claim that this process wrote; guarded by claims

	store     *postgres.Store
	artifacts *artifact.Store
	keys      artifact.Keys // encrypt the secrets in the database
	heavy     chan struct{} // a semaphore for the large requests that are in memory
	runs      RunOptions
	issuer    IssuerOptions
	checks    singleflight.Group // policy evaluations, by attempt

	providers      ProviderCache      // nil unless the server runs sandboxes on its own machine
	providerStores singleflight.Group // merges concurrent stores of a provider package, by organisation and digest
	unstored       chan<- struct{}    // see [Control.UseProviderCache]

	mail          *notify.MailServer // nil if the server sends no email
	oldIDs        map[string]string  // the stored ID for each public ID; see ShortenOldIDs
	moduleRemotes remoteCache
	guests        guestCache
	inherited     sync.Map    // see inheritedCredentials
	idleWorkers   workerLines // see Queue.awaitAssignments
}

// New returns a Control over a database, the artifacts that it refers to, and the keys with which
// its secrets are encrypted (docs/guides/secrets.md).
func New(store *postgres.Store, artifacts *artifact.Store, keys artifact.Keys) *Control {
	return &Control{store: store, artifacts: artifacts, keys: keys, heavy: make(chan struct{}, heavyMax)}
}

// View runs fn with a view of the database (docs/operations/database.md#transactions).
func (c *Control) View(ctx context.Context, fn func(*postgres.View) error) error {
	return c.store.View(ctx, fn)
}

// Update runs fn in a transaction. fn may run several times
// (docs/operations/database.md#transactions).
func (c *Control) Update(ctx context.Context, fn func(*postgres.Update) error) error {
	return c.store.Update(ctx, addPrecondition(ctx, fn))
}

// UpdateStack is Update for a change to one stack. It waits in the stack's queue before starting the transaction.
func (c *Control) UpdateStack(ctx context.Context, stack string, fn func(*postgres.Update) error) error {
	return c.store.UpdateStack(ctx, stack, addPrecondition(ctx, fn))
}

// Authenticate returns the principal for a presented token.
func (c *Control) Authenticate(ctx context.Context, shown string) (identity.Principal, error) {
	if shown == "" {
		return identity.Principal{}, problem.New(api.Unauthenticated, "an API token is required").
			WithHint("run: assize login, or tofu login")
	}
	token, err := identity.ParseToken(shown)
	if err != nil {
		return identity.Principal{}, err
	}
	if token.Kind() == identity.RunToken {
		return c.store.AuthenticateTool(ctx, token)
	}
	return c.store.Authenticate(ctx, token)
}
