package v1

import "time"

// A Notification sends the events of a stack's or project's runs to one destination.
type Notification struct {
	ID       string    `json:"id"`
	Name     string    `json:"name"`
	Type     string    `json:"type" doc:"generic, slack, microsoft-teams or email"`
	Enabled  bool      `json:"enabled"`
	Triggers []string  `json:"triggers"`
	Host     string    `json:"host,omitempty" doc:"of the URL, whose other parts are secret"`
	Emails   []string  `json:"emails,omitempty"`
	Users    []string  `json:"users,omitempty" doc:"ids of the members that get the email"`
	Last     *Delivery `json:"last_delivery,omitzero"`
}

// A Delivery is one attempt to send a notification.
type Delivery struct {
	Sent       time.Time `json:"sent"`
	Successful bool      `json:"successful"`
	Code       int       `json:"code" doc:"HTTP or SMTP status; 0 if there was no response"`
	Error      string    `json:"error,omitempty"`
}

// NotificationSettings are the changeable settings of a notification. Omitted ones stay.
type NotificationSettings struct {
	Enabled  *bool    `json:"enabled,omitzero" doc:"true for a new notification"`
	Triggers []string `json:"triggers,omitempty" doc:"see docs/reference/notifications.md; a new notification gets those that need attention"`
	URL      *string  `json:"url,omitzero" max:"2048" doc:"of the webhook"`
	Token    *string  `json:"token,omitzero" max:"4096" doc:"signs generic requests; empty removes it"`
	Emails   []string `json:"emails,omitempty" doc:"up to 50 addresses"`
}

// NewNotification describes a notification to create.
type NewNotification struct {
	Name string `json:"name"`
	Type string `json:"type" doc:"generic, slack, microsoft-teams or email"`
	NotificationSettings
}

// ListStackNotifications lists a stack's own notifications.
type ListStackNotifications struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	Paging
}

// Route returns the method and path.
func (ListStackNotifications) Route() string { return "GET /v1/stacks/{stack}/notifications" }

// ListProjectNotifications lists the notifications that cover all stacks of a project.
type ListProjectNotifications struct {
	Project string `path:"project" json:"-" doc:"id of the project"`
	Paging
}

// Route returns the method and path.
func (ListProjectNotifications) Route() string { return "GET /v1/projects/{project}/notifications" }

// CreateStackNotification creates a notification for one stack.
type CreateStackNotification struct {
	Stack string `path:"stack" json:"-" doc:"id of the stack"`
	NewNotification
}

// Route returns the method and path.
func (CreateStackNotification) Route() string { return "POST /v1/stacks/{stack}/notifications" }

// CreateProjectNotification creates a notification for all stacks of a project.
type CreateProjectNotification struct {
	Project string `path:"project" json:"-" doc:"id of the project"`
	NewNotification
}

// Route returns the method and path.
func (CreateProjectNotification) Route() string { return "POST /v1/projects/{project}/notifications" }

// ChangeNotification changes the settings that it names.
type ChangeNotification struct {
	Notification string  `path:"notification" json:"-" doc:"id of the notification"`
	Name         *string `json:"name,omitzero" doc:"renames it"`
	NotificationSettings
}

// Route returns the method and path.
func (ChangeNotification) Route() string { return "PATCH /v1/notifications/{notification}" }

// TestNotification sends a test message, even if the notification is disabled.
type TestNotification struct {
	Notification string `path:"notification" json:"-" doc:"id of the notification"`
}

// Route returns the method and path.
func (TestNotification) Route() string { return "POST /v1/notifications/{notification}/test" }

// DeleteNotification deletes a notification.
type DeleteNotification struct {
	Notification string `path:"notification" json:"-" doc:"id of the notification"`
}

// Route returns the method and path.
func (DeleteNotification) Route() string { return "DELETE /v1/notifications/{notification}" }
