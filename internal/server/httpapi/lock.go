package httpapi

import (
	"context"
	"encoding/json"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) lockEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("Get a stack's lock, with its holder, time and reason", identity.StackRead, s.showLock),
		newCreateEndpoint("Lock a stack", identity.StateLock, s.takeLock),
		newEndpoint("Release the caller's lock", identity.StateLock, s.releaseLock),
		newEndpoint("Force-unlock a stack; the caller's own lock requires only state:lock", identity.StateForceUnlock, s.breakLock),
	}
}

func toLock(l postgres.Lock) v1.Lock {
	byCommand := l.Document != nil || l.Session != ""
	return v1.Lock{ID: l.ID, Holder: principalDocument(l.Holder), Reason: l.Reason, Since: l.Since, Expires: l.Expires, Command: byCommand}
}

func (s *server) showLock(ctx context.Context, who identity.Principal, in v1.ShowLock) (v1.Locking, error) {
	var held *postgres.Lock
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		held, err = v.StackLock(ctx, who, in.Stack)
		return err
	})
	if held == nil {
		return v1.Locking{}, err
	}
	doc := toLock(*held)
	return v1.Locking{Lock: &doc}, err
}

func (s *server) takeLock(ctx context.Context, who identity.Principal, in v1.TakeLock) (v1.Lock, error) {
	wanted := postgres.LockRequest{Reason: in.Reason}
	var err error
	switch {
	case in.Key != "" && in.Reserve != "":
		err = problem.New(api.Invalid, "a reservation cannot have a key").WithHint("omit key or reserve")
	case in.Key != "":
		wanted.Document, err = json.Marshal(map[string]string{"ID": in.Key})
	case in.Reserve != "":
		wanted.Reserve, err = state.ParseReservation(in.Reserve)
	}
	if err != nil {
		return v1.Lock{}, err
	}
	var created postgres.Lock
	err = s.control.UpdateStack(ctx, in.Stack, func(u *postgres.Update) (err error) {
		created, err = u.LockStack(ctx, who, in.Stack, wanted)
		return err
	})
	return toLock(created), err
}

func (s *server) releaseLock(ctx context.Context, who identity.Principal, in v1.ReleaseLock) (nothing, error) {
	return nothing{}, s.control.UpdateStack(ctx, in.Stack, func(u *postgres.Update) error { return u.UnlockStack(ctx, who, in.Stack, in.Key) })
}

func (s *server) breakLock(ctx context.Context, who identity.Principal, in v1.BreakLock) (v1.Lock, error) {
	var broken postgres.Lock
	err := s.control.UpdateStack(ctx, in.Stack, func(u *postgres.Update) (err error) {
		broken, err = u.ForceUnlock(ctx, who, in.Stack, in.Reason)
		return err
	})
	return toLock(broken), err
}
