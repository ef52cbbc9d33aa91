package tfc

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

func lockRoutes() []route {
	const actions = "/api/v2/workspaces/{workspace}/actions/"
	return []route{
		{pattern: "POST " + actions + "lock", do: lockWorkspace},
		{pattern: "POST " + actions + "unlock", do: unlockWorkspace},
		{pattern: "POST " + actions + "force-unlock", do: forceUnlockWorkspace},
	}
}

// A lockedBy is a lock's holder. Exactly one field is set.
type lockedBy struct {
	Run  *lockingRun
	User *lockingUser
	Team *lockingTeam
}

type (
	lockingRun struct {
		ID string `jsonapi:"primary,runs"`
	}
	lockingUser struct {
		ID       string `jsonapi:"primary,users"`
		Username string `jsonapi:"attr,username"`
	}
	lockingTeam struct {
		ID string `jsonapi:"primary,teams"`
	}
)

// newLockedBy returns nil if there is no lock. An organisation token is shown as a user, because
// the protocol has no type for it.
func newLockedBy(l *postgres.Lock) *lockedBy {
	switch {
	case l == nil:
		return nil
	case l.Holder.Kind == identity.Runner:
		return &lockedBy{Run: &lockingRun{ID: publicID("run", l.Holder.ID)}}
	case l.Team != "":
		return &lockedBy{Team: &lockingTeam{ID: l.Team}}
	}
	return &lockedBy{User: &lockingUser{ID: l.Holder.ID, Username: l.Holder.Name}}
}

// lockReason reads the body of a lock request, which is empty or a document with an empty type.
func (r *request) lockReason() (string, error) {
	data, err := r.readBody(bodyMax)
	if err != nil || len(data) == 0 {
		return "", err
	}
	var doc struct {
		Data struct {
			Type       string `json:"type"`
			Attributes struct {
				Reason string `json:"reason"`
			} `json:"attributes"`
		} `json:"data"`
	}
	if err := json.Unmarshal(data, &doc); err != nil {
		return "", notOfType(err, "workspaces")
	}
	if doc.Data.Type != "" && doc.Data.Type != "workspaces" {
		return "", notOfType(errors.New("unexpected type"), "workspaces")
	}
	return doc.Data.Attributes.Reason, nil
}

func lockWorkspace(r *request) (apiResponse, error) {
	reason, err := r.lockReason()
	if err != nil {
		return apiResponse{}, err
	}
	wanted := postgres.LockRequest{Reason: reason}
	// The cloud and remote backends do not say which command takes the lock, so assume that it may write state.
	if postgres.ClientSession(r.Context()) != "" || r.Header.Get("Terraform-Version") != "" {
		wanted.Purpose = postgres.LockForAnyCommand
	}
	return r.changeLock(func(u *postgres.Update, stack string) error {
		_, err := u.LockStack(r.Context(), r.who, stack, wanted)
		if p, ok := errors.AsType[*problem.Error](err); ok && errors.Is(err, postgres.ErrRunsPaused) {
			// Report a pause as 412, because clients would show a 409 as "already locked" and drop its message.
			return verbatimError{title: "held", status: http.StatusPreconditionFailed, problem: p}
		}
		return err
	})
}

// unlockIfRefused releases the lock of a tool whose write has been refused for good. After
// a failed write, the cloud and remote backends exit without unlocking.
func (r *request) unlockIfRefused(stack string, err error) error {
	_, refused := errors.AsType[*state.Refused](err)
	_, repeats := errors.AsType[inlineRequest](err)
	if refused && !repeats || err != nil && problem.Code(err) == api.Forbidden {
		return errors.Join(err, r.control.UnlockSession(r.Context(), r.who, stack))
	}
	return err
}

func unlockWorkspace(r *request) (apiResponse, error) {
	return r.changeLock(func(u *postgres.Update, stack string) error {
		return u.UnlockStack(r.Context(), r.who, stack, "")
	})
}

func forceUnlockWorkspace(r *request) (apiResponse, error) {
	return r.changeLock(func(u *postgres.Update, stack string) error {
		_, err := u.ForceUnlock(r.Context(), r.who, stack, "")
		return err
	})
}

// changeLock runs fn and responds with the updated workspace.
func (r *request) changeLock(fn func(u *postgres.Update, stack string) error) (apiResponse, error) {
	var doc *workspaceDoc
	stack := r.PathValue("workspace")
	err := r.control.UpdateStack(r.Context(), stack, func(u *postgres.Update) error {
		if err := fn(u, stack); err != nil {
			return err
		}
		var err error
		doc, err = r.lockedDoc(&u.View, stack)
		return err
	})
	return okResponse(doc), err
}

// lockedDoc builds the workspace document after a lock change. It uses few queries, because the stack's other updates
// wait for this transaction.
func (r *request) lockedDoc(v *postgres.View, stack string) (*workspaceDoc, error) {
	x, err := v.Setting(r.Context(), r.who, stack)
	if err != nil {
		return nil, err
	}
	docs, err := r.workspaceDocs(v, x.Organisation, []postgres.Stack{x.Stack})
	if err != nil {
		return nil, err
	}
	d := docs[0]
	if x.Configuration != "" {
		d.Configuration = &configurationRef{ID: x.Configuration}
	}
	for _, id := range x.Variables {
		d.Variables = append(d.Variables, &variableRef{ID: id})
	}
	return d, nil
}

// addLockStatus adds the lock's status to a workspace's document, if the client asks for it.
func (r *request) addLockStatus(v *postgres.View, stack string, doc *workspaceDoc) error {
	if r.Header.Get(state.LockStatusHeader) == "" {
		return nil
	}
	status, err := v.LockStatus(r.Context(), r.who, stack)
	doc.LockStatus = string(status)
	return err
}
