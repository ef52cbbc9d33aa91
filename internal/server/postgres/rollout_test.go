//go:build integration

package postgres_test

import (
	"cmp"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/forge"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/rollout/hosted"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func rolloutCalls(ctx context.Context, who identity.Principal, r *hosted.Rollout) map[string]func(*postgres.Update) error {
	return map[string]func(*postgres.Update) error{
		"Rollout": func(u *postgres.Update) error { _, _, err := u.Rollout(ctx, who, r.ID); return err },
		"Rollouts": func(u *postgres.Update) error {
			_, err := u.Rollouts(ctx, who, postgres.RolloutQuery{Repository: r.Repository})
			return err
		},
		"RolloutDocument":   func(u *postgres.Update) error { _, err := u.RolloutDocument(ctx, who, r.ID); return err },
		"RepositoryGraphAt": func(u *postgres.Update) error { _, err := u.RepositoryGraphAt(ctx, who, r.Repository, ""); return err },
		"RepositoryGraph":   func(u *postgres.Update) error { _, err := u.RepositoryGraph(ctx, who, r.Repository); return err },
		"RepositoryGuards":  func(u *postgres.Update) error { _, err := u.RepositoryGuards(ctx, who, r.Repository); return err },
		"RepositoryEdges":   func(u *postgres.Update) error { _, err := u.RepositoryEdges(ctx, who, r.Repository, "app"); return err },
		"CommandRollout": func(u *postgres.Update) error {
			return u.CommandRollout(ctx, who, r.ID, hosted.Command{Verb: "plan"}, "")
		},
		"CommandPush": func(u *postgres.Update) error {
			return u.CommandPush(ctx, who, r.ID, hosted.Command{Verb: "apply"})
		},
		"StartDrift":    func(u *postgres.Update) error { return u.StartDrift(ctx, who, r.Repository) },
		"SetNamedCheck": func(u *postgres.Update) error { return u.SetNamedCheck(ctx, who, r.ID, v1.NamedCheck{}) },
	}
}

// newRollout connects a repository to the project of the world's stack, and stores an
// empty rollout of it.
func newRollout(t *testing.T, store *postgres.Store, w world) (*hosted.Rollout, forge.Repository, postgres.Subject) {
	t.Helper()
	ctx, repository := t.Context(), forge.Repository{Organisation: w.org.Organisation, Project: w.stack.Project, Name: "acme/rollouts", Executor: forge.Sandbox}
	mustUpdate(t, store, func(u *postgres.Update) error {
		c, err := u.PrepareConnection(ctx, w.owner, forge.Connection{Organisation: w.org.Organisation, Name: "rollouts", Kind: forge.Gitea, Sealed: []byte{1}})
		if err == nil {
			err = u.SaveConnection(ctx, w.owner, c)
		}
		if err == nil {
			repository.Connection = c.ID
			repository, err = u.ConnectRepository(ctx, w.owner, repository)
		}
		return err
	})
	r := &hosted.Rollout{Rollout: v1.Rollout{ID: "rollout_1", Repository: repository.ID, Error: "NUL \x00 \\u0000"}}
	errHint := store.QueueReconcile(ctx, repository.ID, forge.Hint{PullRequest: 1})
	subject, err := store.ClaimSubject(ctx, time.Hour)
	saveErr := store.SaveProgress(ctx, repository, subject, postgres.Progress{Rollout: r})
	if err := cmp.Or(errHint, err, saveErr); err != nil {
		t.Fatal(err)
	}
	return r, repository, subject
}

func TestRolloutPermissions(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	w, ctx := newWorld(t, store), t.Context()
	r, repository, _ := newRollout(t, store, w)
	user := registerUser(t, store, "user")
	grant := func(role identity.Role) {
		mustUpdate(t, store, func(u *postgres.Update) error {
			return u.Grant(ctx, w.owner, user.ID, identity.Grant{Role: role, Scope: w.org})
		})
	}
	for name, call := range rolloutCalls(ctx, user, r) {
		if err := store.Update(ctx, call); problem.Code(err) != api.NotFound {
			t.Errorf("%s as a stranger: %v", name, err)
		}
	}
	grant(identity.Reader)
	for name, call := range rolloutCalls(ctx, user, r) {
		if err, reads := store.Update(ctx, call), name[0] == 'R'; reads && err != nil || !reads && problem.Code(err) != api.Forbidden {
			t.Errorf("%s as a reader: %v", name, err)
		}
	}
	grant(identity.Applier)
	digest := "sha256:" + strings.Repeat("b", 64)
	apply := func(who identity.Principal, digit string) error {
		return store.Update(ctx, func(u *postgres.Update) error {
			c, _, err := u.CreateConfiguration(ctx, w.owner, w.stack.ID, postgres.Configuration{Source: "tfe-api"})
			_, errUpload := u.KeepConfiguration(ctx, w.owner, c.ID, postgres.Archive{Digest: digest, Size: 1})
			errMode := u.DefaultExecutionMode(ctx, w.owner, w.stack, run.ModeRemote)
			_, errRun := u.CreateRun(ctx, who, w.stack.ID, "run_"+strings.Repeat(digit, 32), digest, run.Request{})
			return cmp.Or(err, errUpload, errMode, errRun)
		})
	}
	errBefore := apply(user, "1")
	allowTakeover(t, store, w, repository)
	_, err := store.EnsureRepositoryStacks(ctx, repository, map[string]string{"net": w.stack.Name})
	applyErr := apply(w.owner, "2")
	if err := cmp.Or(errBefore, err, applyErr); err != nil {
		t.Fatal(err)
	}
	if err := apply(user, "3"); problem.Code(err) != api.Forbidden {
		t.Errorf("applying a repository's stack directly: %v", err)
	}
}

func TestPullRequestLocksAreAllOrNothing(t *testing.T) {
	t.Parallel()
	store, _ := openStore(t)
	_, repository, subject := newRollout(t, store, newWorld(t, store))
	stacks, err := store.EnsureRepositoryStacks(t.Context(), repository, map[string]string{"a/b": "", "a-b": "", ".": "", "new": ""})
	if err != nil {
		t.Fatal(err)
	}
	lock := func(number int, want bool, keys ...string) {
		t.Helper()
		r := &hosted.Rollout{Rollout: v1.Rollout{PullRequest: &v1.PullRequest{Number: number}}}
		for _, key := range keys {
			r.Members = append(r.Members, &hosted.Member{RolloutStack: v1.RolloutStack{Key: key}})
		}
		if got, err := store.LockStacks(t.Context(), repository, subject, r, nil); got != want || err != nil {
			t.Fatalf("#%d locking %q: %t, %v", number, keys, got, err)
		}
	}
	lock(1, true, "a/b")
	lock(2, false, "a-b", "a/b")
	lock(3, true, "a-b", ".")
	if err := store.UnlockStacks(t.Context(), repository, subject, 1, []string{stacks["a/b"].Stack, stacks["."].Stack}); err != nil {
		t.Fatal(err)
	}
	lock(2, false, "a/b") // planned before the release
	lock(3, true, ".")

	_, errRename := store.RenameRepositoryStack(t.Context(), repository, subject, ".", "new")
	errUnlock := store.UnlockStacks(t.Context(), repository, subject, 3, []string{stacks["."].Stack})
	after, err := store.RepositoryStacks(t.Context(), repository.ID)
	if err := cmp.Or(errRename, errUnlock, err); err != nil || after["new"].LockedBy != 0 || after["new"].Unlocks != 1 {
		t.Errorf("unlocking a renamed stack: %+v, %v", after["new"], err)
	}
}

func TestRepositoryGuards(t *testing.T) {
	t.Parallel()
	store, w := policyWorld(t)
	ctx := t.Context()
	_, repository, subject := newRollout(t, store, w)
	stacks, err := store.EnsureRepositoryStacks(ctx, repository, map[string]string{"applied": "", "free": "", "locked": "", "paused": ""})
	if err != nil {
		t.Fatal(err)
	}
	r := &hosted.Rollout{Rollout: v1.Rollout{PullRequest: &v1.PullRequest{Number: 7}}, Members: []*hosted.Member{{RolloutStack: v1.RolloutStack{Key: "applied"}}}}
	if _, err := store.LockStacks(ctx, repository, subject, r, nil); err != nil {
		t.Fatal(err)
	}
	reader := registerUser(t, store, "reader")
	pause := v1.CreatePause{LaunchControls: v1.LaunchControls{PauseApplies: true}}
	pause.Selection = &v1.PauseSelection{Organisation: w.org.Organisation, StackSelection: v1.StackSelection{Pattern: "paused"}}
	mustUpdate(t, store, func(u *postgres.Update) error {
		_, errLock := u.LockStack(ctx, w.owner, stacks["locked"].Stack, postgres.LockRequest{})
		_, errPause := u.CreatePause(ctx, w.owner, pause)
		return cmp.Or(errLock, errPause, u.Grant(ctx, w.owner, reader.ID, identity.Grant{Role: identity.Reader, Scope: w.org}))
	})
	expect := func(who identity.Principal, want string) {
		t.Helper()
		var got []string
		mustUpdate(t, store, func(u *postgres.Update) error {
			guards, err := u.RepositoryGuards(ctx, who, repository.ID)
			for _, g := range guards {
				for _, refusal := range []*api.Refusal{g.Lock, g.Pause} {
					if refusal != nil {
						got = append(got, g.Key+":"+refusal.What)
					}
				}
				if g.PolicySet != "" {
					got = append(got, g.Key+":policy")
				}
			}
			return err
		})
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %q, want %q", who.Name, got, want)
		}
	}
	expect(reader, "applied:lock locked:lock paused:runs_paused")
	expect(w.owner, "applied:lock paused:runs_paused")

	options := v1.AttachmentOptions{Version: newPolicyParts(t, store, w).version, Enforcement: api.HardMandatory}
	mustUpdate(t, store, func(u *postgres.Update) error {
		_, err := u.AttachPolicy(ctx, w.owner, "", stacks["free"].Stack, options)
		return err
	})
	expect(w.owner, "applied:lock free:policy paused:runs_paused")

	pause.Selection = nil
	mustUpdate(t, store, func(u *postgres.Update) error { _, err := u.CreatePause(ctx, w.owner, pause); return err })
	expect(w.owner, "applied:lock applied:runs_paused free:runs_paused free:policy locked:runs_paused paused:runs_paused :runs_paused")
}
