package servercmd

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/support/problem"
)

func newStackLockCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var reason string
	var reserve ReserveFlag
	cmd := &cobra.Command{
		Use:   "lock STACK",
		Short: "Lock a stack's state",
		Long: `Lock a stack so that other users cannot change its state until you unlock it.
They can see the lock's holder, time and reason.

With --reserve, the lock expires, and your own plans and applies can still run.`,
		Example: `  assize stack lock network-prod --reason "the migration of tonight"
  assize stack lock network-prod --reserve 2h`,
		Args: command.RequireOneArg("stack", "assize stack lock network-prod"),
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := r.findStack(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			var l v1.Lock
			if err := r.Ask(cmd.Context(), v1.TakeLock{Stack: s.ID, Reason: reason, Reserve: string(reserve)}, &l); err != nil {
				return addLockHint(err, s)
			}
			status := "locked by " + l.Holder.Name
			if !l.Expires.IsZero() {
				status = "reserved by " + l.Holder.Name + " until " + command.FormatTime(l.Expires)
			}
			_, err = fmt.Fprintf(g.Out, "%s is %s. To unlock it: assize stack unlock %s\n", s.Name, status, s.Name)
			return err
		},
	}
	r.AddFlags(cmd)
	cmd.Flags().StringVar(&reason, "reason", "", "`TEXT` that explains the lock to other users")
	cmd.Flags().Var(&reserve, "reserve", "take a reservation that expires after `DURATION`, from 1s to 168h")
	return cmd
}

func newStackUnlockCmd(g *globals) *cobra.Command {
	r := newConnection(g)
	var force bool
	var reason string
	cmd := &cobra.Command{
		Use:   "unlock STACK",
		Short: "Unlock a stack's state",
		Long: `Release your lock on a stack. With --force, break any lock; first check that its
holder has stopped. The audit log records forced unlocks.`,
		Example: `  assize stack unlock network-prod
  assize stack unlock network-prod --force --reason "the job was killed"`,
		Args: command.RequireOneArg("stack", "assize stack unlock network-prod"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if reason != "" && !force {
				return problem.New(api.Invalid, "--reason requires --force").WithHint("add --force")
			}
			return g.stackUnlock(cmd.Context(), r, args[0], force, reason)
		},
	}
	r.AddFlags(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "break the lock, even if another user holds it")
	cmd.Flags().StringVar(&reason, "reason", "", "`TEXT` that explains --force in the audit log")
	return cmd
}

func (g *globals) stackUnlock(ctx context.Context, r *connection, called string, force bool, reason string) error {
	s, err := r.findStack(ctx, called)
	if err != nil {
		return err
	}
	if !force {
		if err := r.Ask(ctx, v1.ReleaseLock{Stack: s.ID}, nil); err != nil {
			return addLockHint(err, s)
		}
		_, err = fmt.Fprintf(g.Out, "%s is unlocked.\n%s", s.Name, r.reservationNote(ctx, s))
		return err
	}
	var broken v1.Lock
	if err := r.Ask(ctx, v1.BreakLock{Stack: s.ID, Reason: reason}, &broken); err != nil {
		return err
	}
	_, err = fmt.Fprintf(g.Out, "%s is unlocked. %s had held the lock since %s.\n%s", s.Name, broken.Holder.Name, command.FormatTime(broken.Since), r.reservationNote(ctx, s))
	return err
}

// withLock runs fn while holding the stack's lock. fn gets the lock's key, which is unique to this process, not to the user.
// The lock is always released, even on Ctrl-C.
func (r *connection) withLock(ctx context.Context, s v1.Stack, doing string, fn func(key string) error) (err error) {
	host, _ := os.Hostname()
	key := rand.Text()
	err = r.Ask(ctx, v1.TakeLock{Stack: s.ID, Key: key, Reason: "assize " + doing + " on " + host}, nil)
	if err != nil && problem.Code(err) != api.Unavailable && problem.Code(err) != api.Limited {
		return err
	}
	defer func() {
		// Release the lock even after an error. If the server's response was lost, the lock may still have been taken.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 15*time.Second)
		defer cancel()
		if release := r.Ask(ctx, v1.ReleaseLock{Stack: s.ID, Key: key}, nil); release != nil && err == nil {
			err = problem.New(problem.Code(release), "the operation succeeded, but %s could not be unlocked: %w", s.Name, release).
				WithHint("assize stack unlock %s --force", s.Name)
		}
	}()
	if err != nil {
		return err
	}
	return fn(key)
}

// addLockHint adds the next step to an error about a held lock.
func addLockHint(err error, s v1.Stack) error {
	var p *problem.Error
	if errors.As(err, &p) && p.Code == api.Locked && p.LockHolder != string(identity.Runner) { // users cannot break a run's lock
		return problem.New(api.Locked, "%s", p.Message).
			WithHint("wait, or contact the lock holder; to break a stale lock: assize stack unlock %s --force", s.Name)
	}
	return err
}
