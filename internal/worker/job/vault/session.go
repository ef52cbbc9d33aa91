// Package vault exchanges a run's workload identity token for a token of HashiCorp Vault, keeps that
// token alive, and revokes it (docs/reference/cloud-credentials.md#vault).
package vault

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/assize-iac/assize/internal/support/retry"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

const (
	renewalPauseMin = 200 * time.Millisecond
	retryPauseMax   = 10 * time.Second
	revokeTimeout   = 15 * time.Second // the attempt's result waits for the revocation
)

// A Session is a Vault token that is renewed until [Session.Close].
type Session struct {
	client *client
	first  lease
	stop   context.CancelFunc
	done   chan struct{} // closed when the renewals have ended

	// The renewals own the next two fields until done is closed.
	expires  time.Time // zero if the token never expires
	renewErr error     // of the last renewal
}

// Login logs in with the JWT auth method. roots are the trusted certificates in PEM, unless the server has its own CA.
// ctx limits only the login, because a canceled apply still needs its token while it stops.
func Login(ctx context.Context, server attempt.VaultServer, roots []byte, role, jwt string) (*Session, error) {
	return newClient(server, roots).logIn(ctx, role, jwt)
}

func (c *client) logIn(ctx context.Context, role, jwt string) (*Session, error) {
	first, err := c.postWithRetry(ctx, c.server.AuthPath+"/login", "", map[string]string{"role": role, "jwt": jwt})
	if err != nil {
		return nil, err
	}
	if first.Token == "" {
		return nil, errors.New("the answer has no token; the role may require a second factor")
	}

	renewing, stop := context.WithCancel(context.Background())
	s := &Session{client: c, first: first, stop: stop, done: make(chan struct{})}
	if first.Seconds > 0 {
		s.expires = first.expiry()
	}
	go s.keepAlive(renewing)
	return s, nil
}

func (l lease) expiry() time.Time { return time.Now().Add(time.Duration(l.Seconds) * time.Second) }

// Token returns Vault's token.
func (s *Session) Token() string { return s.first.Token }

// keepAlive renews the token whenever a third of its remaining time has passed, which leaves time to outlast an outage.
func (s *Session) keepAlive(ctx context.Context) {
	defer close(s.done)
	for s.first.Renewable && time.Now().Before(s.expires) {
		pause := max(time.Until(s.expires)/3, renewalPauseMin)
		if s.renewErr != nil {
			pause = min(pause, retryPauseMax)
		}
		if !retry.Sleep(ctx, pause) {
			return
		}
		if !s.renew(ctx) {
			return
		}
	}
}

// renew extends the token's lease, and reports whether a later renewal can still succeed.
func (s *Session) renew(ctx context.Context) bool {
	// A request that hangs must leave time for another.
	limited, cancel := context.WithTimeout(ctx, max(time.Until(s.expires)/2, time.Second))
	defer cancel()
	renewed, err := s.client.post(limited, "token/renew-self", s.Token(), nil)
	if ctx.Err() != nil {
		return false
	}
	isLastMoment := time.Until(s.expires) < time.Second
	if IsRefusal(err) && isLastMoment { // the lease is rounded to seconds, so the token has just expired
		s.expires = time.Now()
		return false
	}
	s.renewErr = err
	if err == nil {
		s.expires = renewed.expiry()
	}
	return !IsRefusal(err)
}

// Close ends the renewals and revokes the token. It returns an error if the token has not lasted until now, or stays valid.
func (s *Session) Close() error {
	s.stop()
	<-s.done
	hasExpired := !s.expires.IsZero() && !time.Now().Before(s.expires)
	switch {
	case hasExpired && s.renewErr != nil:
		return fmt.Errorf("it expired, because it could not be renewed: %w; its policy must allow auth/token/renew-self", s.renewErr)
	case hasExpired && !s.first.Renewable:
		return errors.New("it expired, because it is not renewable; set the role's token_type to service")
	case hasExpired:
		return errors.New("it expired at the end of its maximum lifetime; raise the role's token_max_ttl")
	case s.first.Type == "batch": // Vault cannot revoke such a token
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), revokeTimeout)
	defer cancel()
	if _, err := s.client.postWithRetry(ctx, "token/revoke-self", s.Token(), nil); err != nil {
		return fmt.Errorf("it may stay valid until its lease ends, because it could not be revoked: %w; its policy must allow auth/token/revoke-self", err)
	}
	return nil
}
