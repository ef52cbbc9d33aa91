package web

import (
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/notify"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

var notificationEvents = []choice{
	{string(notify.RunNeedsAttention), "A run needs attention"}, {string(notify.RunErrored), "A run fails"},
	{string(notify.Drifted), "Drift is found"}, {string(notify.AssessmentFailed), "A drift check fails"},
	{string(notify.RunCreated), "A run is created"}, {string(notify.RunPlanning), "A plan starts"},
	{string(notify.RunApplying), "An apply starts"}, {string(notify.RunCompleted), "A run completes"},
}

// A notificationOwner is a stack or a project.
type notificationOwner struct {
	ID, URL string // URL is the page that lists the owner's notifications
	render  func(content any) error
}

type notificationHandler func(*request, notificationOwner) error

func (s *server) notificationRoutes() []route {
	onStack := func(h notificationHandler) handler {
		return s.onStack(func(r *request, k stackPage) error {
			return h(r, notificationOwner{k.ID, k.URL + "/notifications", func(d any) error { return k.renderTab("stacknotifications", "Notifications", d) }})
		})
	}
	onProject := func(h notificationHandler) handler {
		return s.onProject(func(r *request, p projectPage) error {
			return h(r, notificationOwner{p.ID, p.URL + "/notifications", func(d any) error { return p.renderTab("projectnotifications", "Notifications", d) }})
		})
	}
	routes := func(list string, on func(notificationHandler) handler) []route {
		one, show := list+"/{notification}", on(s.listNotifications)
		return []route{
			getRoute(list, show),
			getRoute(one, show),
			postRoute(list+"/save", on(s.createNotification), show),
			postRoute(one+"/save", on(s.saveNotification), show),
			postRoute(one+"/test", on(s.testNotification), show),
			postRoute(one+"/delete", on(s.deleteNotification), show),
		}
	}
	return slices.Concat(routes(stackRoute+"/notifications", onStack), routes(projectRoute+"/notifications", onProject))
}

// notificationEditor leaves out the URL and the token, which are secrets.
func (s *server) notificationEditor(r *request, id string) editor {
	e := editor{action: "/save", fields: []editField{{name: "name", label: "Name"}, {name: "enabled", label: "Enabled"},
		{name: "triggers", label: "Events", list: checkList}, {name: "emails", label: "Email addresses", list: lineList}}}
	if id == "" {
		e.fields = append(e.fields, editField{name: "type"})
		e.initial = url.Values{"enabled": {"on"}, "type": {notify.Slack}, "triggers": notify.DefaultTriggers()}
		return e
	}
	e.fields = append(e.fields, editField{name: "secrets", label: "URL or token", hidden: true})
	e.read = func(v *postgres.View) (url.Values, error) {
		stored, err := v.Resource(r.ctx, r.who, postgres.Notification, id)
		if err != nil {
			return nil, err
		}
		n, err := s.control.DescribeNotification(r.ctx, v, r.who, stored)
		encrypted := shortFingerprint(slices.Concat(stored.Secrets["url"], stored.Secrets["token"]))
		values := url.Values{"name": {n.Name}, "emails": {strings.Join(n.Emails, "\n")}, "secrets": {n.Host + " (revision " + encrypted + ")"},
			"triggers": slices.DeleteFunc(n.Triggers, func(name string) bool { return !notify.Trigger(name).Occurs() })}
		return withChecks(values, map[string]bool{"enabled": n.Enabled}), err
	}
	return e.withNames(notificationEvents)
}

func (s *server) listNotifications(r *request, owner notificationOwner) (err error) {
	d := struct {
		URL     string
		Stack   postgres.Stack // zero if the notifications belong to a project
		Rows    []v1.Notification
		Editing v1.Notification
		Form    editForm
		Events  []choice
		Mail    bool

		Inherited  []v1.Notification // the notifications of the stack's project, if the user may list them
		ProjectURL string
	}{URL: owner.URL, Stack: r.stack, Events: notificationEvents, Mail: s.control.SendsMail()}
	if d.Rows, err = s.control.Notifications(r.ctx, r.who, owner.ID); err != nil {
		return err
	}
	if owner.ID == r.stack.ID && r.can(identity.StackAdmin, r.projectScope(r.stack.Project)) {
		d.ProjectURL = orgPath(r.org.Name) + "/projects/" + r.stack.Project + "/notifications"
		if d.Inherited, err = s.control.Notifications(r.ctx, r.who, r.stack.Project); err != nil {
			return err
		}
	}
	for _, n := range d.Rows {
		if n.ID == r.PathValue("notification") {
			d.Editing = n
		}
	}
	if d.Form, err = s.openForm(r, s.notificationEditor(r, d.Editing.ID)); err != nil {
		return err
	}
	return owner.render(d)
}

// findNotification returns {notification} if it belongs to the owner.
func (s *server) findNotification(r *request, owner notificationOwner) (v1.Notification, error) {
	all, err := s.control.Notifications(r.ctx, r.who, owner.ID)
	if err != nil {
		return v1.Notification{}, err
	}
	i := slices.IndexFunc(all, func(n v1.Notification) bool { return n.ID == r.PathValue("notification") })
	if i < 0 {
		return v1.Notification{}, notFound()
	}
	return all[i], nil
}

// notificationSettings reads the fields that n's type has. An empty URL or token keeps the stored one.
func (r *request) notificationSettings(n v1.Notification) (v1.NotificationSettings, error) {
	x := v1.NotificationSettings{Enabled: new(r.isChecked("enabled")), Triggers: r.PostForm["triggers"]}
	if n.Type == notify.Email {
		x.Emails = r.formLines("emails")
	} else if r.formField("url") != "" {
		x.URL = new(r.formField("url"))
	}
	if n.Type == notify.Generic && (r.formField("token") != "" || r.isChecked("unsigned")) {
		x.Token = new(r.formField("token"))
	}
	switch {
	case len(x.Triggers) == 0:
		return x, problem.New(api.Invalid, "select at least one event").WithHint("to pause the notification, clear Enabled instead")
	case n.Type == notify.Email && len(x.Emails) == 0 && (len(n.Emails) > 0 || len(n.Users) == 0):
		return x, problem.New(api.Invalid, "enter at least one email address")
	case r.isChecked("unsigned") && r.formField("token") != "":
		return x, problem.New(api.Invalid, "cannot both replace and remove the signing token").WithHint("clear one of the two fields")
	case len(r.formField("token")) > 4096:
		return x, problem.New(api.Invalid, "invalid signing token: must be at most 4,096 bytes")
	}
	return x, nil
}

func (s *server) createNotification(r *request, owner notificationOwner) error {
	settings, err := r.notificationSettings(v1.Notification{Type: r.formField("type")})
	if err != nil {
		return err
	}
	if _, err := s.control.CreateNotification(r.ctx, r.who, owner.ID, v1.NewNotification{Name: r.formField("name"), Type: r.formField("type"), NotificationSettings: settings}); err != nil {
		return err
	}
	return r.redirectTo(owner.URL, "Notification created. Send a test message to check it.")
}

func (s *server) saveNotification(r *request, owner notificationOwner) error {
	n, err := s.findNotification(r, owner)
	if err != nil {
		return err
	}
	settings, err := r.notificationSettings(n)
	if err != nil {
		return err
	}
	change := v1.ChangeNotification{Notification: n.ID, Name: new(r.formField("name")), NotificationSettings: settings}
	if _, err := s.control.ChangeNotification(r.ifUnchanged(s.notificationEditor(r, n.ID)), r.who, change); err != nil {
		return err
	}
	return r.redirectTo(owner.URL, "Notification saved.")
}

func (s *server) testNotification(r *request, owner notificationOwner) error {
	n, err := s.findNotification(r, owner)
	if err != nil {
		return err
	}
	response, err := s.control.VerifyNotification(r.ctx, r.who, n.ID)
	if err != nil {
		return err
	}
	if !response.Successful {
		return problem.New(api.Refused, "the test message was not delivered: %s", response.Failure()).WithHint("check the destination and send it again")
	}
	return r.redirectTo(owner.URL, "Test message delivered.")
}

func (s *server) deleteNotification(r *request, owner notificationOwner) error {
	n, err := s.findNotification(r, owner)
	if err != nil {
		return err
	}
	if err := control.Change(r.ctx, s.control, r.who, (*postgres.Update).DeleteResource, postgres.Notification, n.ID); err != nil {
		return err
	}
	return r.redirectTo(owner.URL, "Notification deleted.")
}
