package servercmd

import (
	"context"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/checkout"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/runner/workdir"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A ReserveFlag is a validated --reserve duration, or "".
type ReserveFlag string

func (f *ReserveFlag) Set(text string) error {
	_, err := state.ParseReservation(text)
	*f = ReserveFlag(text)
	return err
}

func (f *ReserveFlag) String() string { return string(*f) }

func (f *ReserveFlag) Type() string { return "duration" }

// NewReserver returns the function that reserves a stack on the server for a plan, or nil without --reserve. The function
// contacts only the configured server, so that a backend block cannot send the user's token elsewhere.
func (f ReserveFlag) NewReserver(g *command.Globals) checkout.Reserver {
	if f == "" {
		return nil
	}
	return func(ctx context.Context, target workdir.ServerStack) (time.Time, error) {
		r := newConnection(&globals{g})
		if err := r.Connect(); err != nil {
			return time.Time{}, err
		}
		_, host, _ := strings.Cut(r.Address(), "://")
		if !strings.EqualFold(strings.TrimSuffix(host, ":443"), strings.TrimSuffix(target.Host, ":443")) {
			return time.Time{}, problem.New(api.Invalid, "cannot reserve a stack on %q: the configured server is %s", target.Host, host).
				WithHint("log in to the backend's server with assize login, or set %s", command.ServerURLVariable)
		}
		s, err := r.stackNamed(ctx, target.Organisation, target.Name)
		if err != nil {
			return time.Time{}, err
		}
		var l v1.Lock
		err = r.Ask(ctx, v1.TakeLock{Stack: s.ID, Reason: "assize plan --reserve", Reserve: string(f)}, &l)
		return l.Expires, addLockHint(err, s)
	}
}

// reservationNote returns a line about a reservation that remains after an unlock, or "".
func (r *connection) reservationNote(ctx context.Context, s v1.Stack) string {
	var now v1.Locking
	if r.Ask(ctx, v1.ShowLock{Stack: s.ID}, &now) != nil || now.Lock == nil || now.Lock.Expires.IsZero() {
		return ""
	}
	return "It stays reserved until " + command.FormatTime(now.Lock.Expires) + "; unlock it again to end the reservation.\n"
}
