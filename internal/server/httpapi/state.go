package httpapi

import (
	"context"
	"io"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) stateEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List a stack's state versions, newest first", identity.StackRead, s.listStateVersions),
		newEndpoint("Get a state version's metadata", identity.StackRead, s.showStateVersion),
		newEndpoint("Get the current state version's metadata", identity.StackRead, s.currentState),
		newEndpoint("Download a state version", identity.StateRead, s.downloadState),
		newCreateEndpoint("Write a state version; the caller must hold the lock", identity.StateWrite, s.pushState),
		newCreateEndpoint("Import state from another backend", identity.StateRecover, s.importState),
		newCreateEndpoint("Roll back to an earlier state version; the caller must hold the lock", identity.StateRecover, s.rollbackState),
		newEndpoint("Delete an earlier state version", identity.StateRecover, s.deleteStateVersion),
	}
}

func stateVersion(v postgres.StateVersion) v1.StateVersion {
	return v1.StateVersion{ID: v.ID, Stack: v.Stack, Status: string(v.Status), Sequence: v.Sequence, Serial: v.Serial, Lineage: v.Lineage,
		MD5: v.MD5, Size: v.Size, Resources: v.Resources, Outputs: v.Outputs, Tool: v.Tool, Encrypted: v.Encrypted,
		Forced: string(v.Forced), CopyOf: v.CopyOf, Writer: principalDocument(v.Writer), Created: v.Created}
}

func (s *server) listStateVersions(ctx context.Context, who identity.Principal, in v1.ListStateVersions) (v1.Page[v1.StateVersion], error) {
	c, err := parsePaging(in.Paging)
	if err != nil {
		return v1.Page[v1.StateVersion]{}, err
	}
	created, id, err := timeCursor(c)
	if err != nil {
		return v1.Page[v1.StateVersion]{}, err
	}
	var found []postgres.StateVersion
	err = s.control.View(ctx, func(v *postgres.View) (err error) {
		found, err = v.StatesBefore(ctx, who, in.Stack, created, id, c.fetchLimit())
		return err
	})
	key := func(v postgres.StateVersion) string { return v.Created.Format(fixedTime) + " " + v.ID }
	return buildPage(c, found, key, stateVersion), err
}

// timeCursor parses the cursor of a newest-first list: a time, and an ID to break ties. For the first
// page, the time is the far future.
func timeCursor(c cursor) (at time.Time, id string, err error) {
	if c.after == "" {
		return time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), "", nil
	}
	text, id, _ := strings.Cut(c.after, " ")
	if at, err = time.Parse(fixedTime, text); err != nil {
		return at, "", problem.New(api.Invalid, "invalid cursor for this list").
			WithHint("use the next field of the previous page, or omit the cursor for the first page")
	}
	return at, id, nil
}

func (s *server) showStateVersion(ctx context.Context, who identity.Principal, in v1.ShowStateVersion) (v1.StateVersion, error) {
	var found postgres.StateVersion
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		found, err = v.State(ctx, who, in.Version)
		return err
	})
	return stateVersion(found), err
}

func (s *server) currentState(ctx context.Context, who identity.Principal, in v1.CurrentState) (v1.StateVersion, error) {
	var found postgres.StateVersion
	err := s.control.View(ctx, func(v *postgres.View) (err error) {
		found, err = v.CurrentState(ctx, who, in.Stack)
		return err
	})
	return stateVersion(found), err
}

func (s *server) downloadState(ctx context.Context, who identity.Principal, in v1.DownloadState) (stream, error) {
	v, body, err := s.control.OpenState(ctx, who, in.Version)
	if err != nil {
		return stream{}, err
	}
	return artifactStream(body, v.Size), nil
}

// artifactStream returns a stream for an artifact.
func artifactStream(body *artifact.Reader, size int64) stream {
	return stream{size: size, write: func(w io.Writer) error {
		defer body.Close()
		_, err := io.Copy(w, body)
		return err
	}}
}

func (s *server) pushState(ctx context.Context, who identity.Principal, in v1.PushState) (v1.StateVersion, error) {
	request := control.StateRequest{Write: state.Write{MD5: in.MD5, Force: in.Force}, Key: in.Key, FromContents: true}
	added, err := s.control.WriteState(ctx, who, in.Stack, request, in.Body, control.StateMax)
	return stateVersion(added), err
}

func (s *server) importState(ctx context.Context, who identity.Principal, in v1.ImportState) (v1.StateVersion, error) {
	added, err := s.control.ImportState(ctx, who, in.Stack, control.Import{Source: in.Source, MD5: in.MD5, Force: in.Force}, in.Body)
	return stateVersion(added), err
}

func (s *server) rollbackState(ctx context.Context, who identity.Principal, in v1.RollbackState) (v1.StateVersion, error) {
	added, err := s.control.RollbackState(ctx, who, in.Version, in.Key)
	return stateVersion(added), err
}

func (s *server) deleteStateVersion(ctx context.Context, who identity.Principal, in v1.DeleteStateVersion) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error { return u.DeleteState(ctx, who, in.Version) })
}
