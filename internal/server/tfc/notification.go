package tfc

import (
	"cmp"
	"net/http"
	"time"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/notify"
	"github.com/assize-iac/assize/internal/server/postgres"
)

func notificationRoutes() []route {
	n := notificationNoun()
	routes := []route{
		{pattern: "GET /api/v2/notification-configurations/{id}", do: n.handleRead},
		{pattern: "PATCH /api/v2/notification-configurations/{id}", do: n.handleUpdate},
		{pattern: "DELETE /api/v2/notification-configurations/{id}", do: n.handleRemove},
		{pattern: "POST /api/v2/notification-configurations/{id}/actions/verify", do: verifyNotification},
	}
	for _, of := range []string{"workspaces", "projects", "teams"} {
		path := "/api/v2/" + of + "/{in}/notification-configurations"
		routes = append(routes, route{pattern: "GET " + path, do: n.listHandler(parentFromPath("in"))}, route{pattern: "POST " + path, do: n.createHandler(parentFromPath("in"))})
	}
	return routes
}

func verifyNotification(r *request) (apiResponse, error) {
	response, err := r.control.VerifyNotification(r.Context(), r.who, r.PathValue("id"))
	if err != nil {
		return apiResponse{}, err
	}
	if !response.Successful {
		return apiResponse{}, verbatimError{title: "verification failed", status: http.StatusBadRequest, problem: invalidError("cannot deliver the notification: %s", response.Failure()).
			WithHint("check the destination; delivery-responses has the response")}
	}
	return notificationNoun().handleRead(r)
}

// A notificationDoc is a notification configuration (docs/reference/notifications.md).
type notificationDoc struct {
	ID                string               `jsonapi:"primary,notification-configurations"`
	Token             *string              `jsonapi:"attr,token"` // sent, never shown
	DeliveryResponses []notify.Response    `jsonapi:"attr,delivery-responses"`
	CreatedAt         time.Time            `jsonapi:"attr,created-at,iso8601"`
	UpdatedAt         time.Time            `jsonapi:"attr,updated-at,iso8601"`
	Settings          notificationSettings `jsonapi:"attr,*"`
	Subscribable      *subscribable        `jsonapi:"polyrelation,subscribable"`
	Users             []*userRef           `jsonapi:"relation,users"`
}

// A subscribable is a notification's subject. Exactly one field is set.
type subscribable struct {
	Workspace *workspaceRef
	Project   *projectRef
	Team      *notifiedTeam
}

type notifiedTeam struct {
	ID string `jsonapi:"primary,teams"`
}

type notificationSettings = control.NotificationSettings

func notificationNoun() resourceType[notificationDoc, notificationSettings] {
	return resourceType[notificationDoc, notificationSettings]{kind: postgres.Notification, put: putNotification, show: showNotification, whole: true}
}

func putNotification(r *request, d *postgres.Resource, s *notificationSettings, was notificationSettings, sent *notificationDoc) error {
	if was.DestinationType != "" {
		s.DestinationType = was.DestinationType
	}
	d.Links["users"] = idsIfSent([]string(nil), sent.Users, func(r *userRef) string { return r.ID })
	if identity.IsID(identity.TeamID, d.Parent) {
		r.warnUnsupported("notification-configurations", map[string]any{"subscribable": "teams"})
	}
	if s.DestinationType == notify.Email && !r.control.SendsMail() {
		r.addWarning(notify.NoMailServer)
	}
	return r.control.EncryptNotification(r.Context(), d, s, sent.Token)
}

func showNotification(r *request, v *postgres.View, d postgres.Resource, s notificationSettings) (*notificationDoc, error) {
	responses, err := v.DeliveryResponses(r.Context(), r.who, d.ID)
	if err != nil {
		return nil, err
	}
	url, err := r.control.NotificationURL(r.Context(), d, *cmp.Or(s.URL, new(string)))
	if err != nil {
		return nil, err
	}
	if url != "" {
		s.URL = &url
	}
	for i := range responses {
		responses[i].URL = url
	}
	doc := &notificationDoc{ID: d.ID, DeliveryResponses: responses, CreatedAt: d.Created, UpdatedAt: d.Updated, Settings: s,
		Users: refsTo(d.Links["users"], func(id string) *userRef { return &userRef{ID: id} })}
	switch {
	case identity.IsID(identity.StackID, d.Parent):
		doc.Subscribable = &subscribable{Workspace: &workspaceRef{ID: d.Parent}}
	case identity.IsID(identity.ProjectID, d.Parent):
		doc.Subscribable = &subscribable{Project: &projectRef{ID: d.Parent}}
	default:
		doc.Subscribable = &subscribable{Team: &notifiedTeam{ID: d.Parent}}
	}
	return doc, nil
}
