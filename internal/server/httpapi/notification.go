package httpapi

import (
	"context"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

func (s *server) notificationEndpoints() []endpoint {
	return []endpoint{
		newEndpoint("List a stack's notifications", identity.StackAdmin, s.listStackNotifications),
		newEndpoint("List a project's notifications", identity.StackAdmin, s.listProjectNotifications),
		newCreateEndpoint("Create a notification for a stack", identity.StackAdmin, s.createStackNotification),
		newCreateEndpoint("Create a notification for a project", identity.StackAdmin, s.createProjectNotification),
		newEndpoint("Change a notification", identity.StackAdmin, s.changeNotification),
		newEndpoint("Send a test message", identity.StackAdmin, s.testNotification),
		newEndpoint("Delete a notification", identity.StackAdmin, s.deleteNotification),
	}
}

// listNotifications and createNotification serve the routes of both stacks and projects. scope is the stack's or
// project's ID, and prefix is the prefix that such an ID must have.
func (s *server) listNotifications(ctx context.Context, who identity.Principal, prefix, scope string, p v1.Paging) (v1.Page[v1.Notification], error) {
	if !identity.IsID(prefix, scope) {
		return v1.Page[v1.Notification]{}, problem.New(api.NotFound, "stack or project not found").WithHint("check its ID")
	}
	all, err := s.control.Notifications(ctx, who, scope)
	return pageOfAll(all, err, p, func(n v1.Notification) string { return nameKey(n.Name, n.ID) }, func(n v1.Notification) v1.Notification { return n })
}

func (s *server) createNotification(ctx context.Context, who identity.Principal, prefix, scope string, n v1.NewNotification) (v1.Notification, error) {
	if !identity.IsID(prefix, scope) {
		return v1.Notification{}, problem.New(api.NotFound, "stack or project not found").WithHint("check its ID")
	}
	return s.control.CreateNotification(ctx, who, scope, n)
}

func (s *server) listStackNotifications(ctx context.Context, who identity.Principal, in v1.ListStackNotifications) (v1.Page[v1.Notification], error) {
	return s.listNotifications(ctx, who, identity.StackID, in.Stack, in.Paging)
}

func (s *server) listProjectNotifications(ctx context.Context, who identity.Principal, in v1.ListProjectNotifications) (v1.Page[v1.Notification], error) {
	return s.listNotifications(ctx, who, identity.ProjectID, in.Project, in.Paging)
}

func (s *server) createStackNotification(ctx context.Context, who identity.Principal, in v1.CreateStackNotification) (v1.Notification, error) {
	return s.createNotification(ctx, who, identity.StackID, in.Stack, in.NewNotification)
}

func (s *server) createProjectNotification(ctx context.Context, who identity.Principal, in v1.CreateProjectNotification) (v1.Notification, error) {
	return s.createNotification(ctx, who, identity.ProjectID, in.Project, in.NewNotification)
}

func (s *server) changeNotification(ctx context.Context, who identity.Principal, in v1.ChangeNotification) (v1.Notification, error) {
	return s.control.ChangeNotification(ctx, who, in)
}

func (s *server) testNotification(ctx context.Context, who identity.Principal, in v1.TestNotification) (v1.Delivery, error) {
	response, err := s.control.VerifyNotification(ctx, who, in.Notification)
	return control.DescribeDelivery(response), err
}

func (s *server) deleteNotification(ctx context.Context, who identity.Principal, in v1.DeleteNotification) (nothing, error) {
	return nothing{}, s.control.Update(ctx, func(u *postgres.Update) error {
		return u.DeleteResource(ctx, who, postgres.Notification, in.Notification)
	})
}
