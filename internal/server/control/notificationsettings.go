package control

import (
	"context"
	"encoding/json"
	"net/url"
	"slices"

	"github.com/assize-iac/assize/api"
	v1 "github.com/assize-iac/assize/api/v1"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/notify"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// NotificationSettings are the stored settings of a notification, named as in the Terraform
// Cloud API. The URL is stored as a secret, so it is nil unless it is new.
type NotificationSettings struct {
	Name            string   `json:"name"`
	Enabled         bool     `json:"enabled"`
	DestinationType string   `json:"destination-type"`
	URL             *string  `json:"url"`
	Triggers        []string `json:"triggers"`
	EmailAddresses  []string `json:"email-addresses"`
}

// ConfigureMail sets the mail server, or nil for none. Call it before the first request or job.
func (c *Control) ConfigureMail(m *notify.MailServer) { c.mail = m }

// SendsMail reports whether email notifications can be delivered.
func (c *Control) SendsMail() bool { return c.mail != nil }

// EncryptNotification validates the settings s, and moves their URL and the given token into the encrypted secrets of
// d. A URL or token that is nil is left unchanged.
func (c *Control) EncryptNotification(ctx context.Context, d *postgres.Resource, s *NotificationSettings, token *string) error {
	if err := s.validate(d.Secrets["url"] != nil); err != nil {
		return err
	}
	if token != nil {
		if err := c.EncryptSecret(ctx, d, "token", *token); err != nil {
			return err
		}
	}
	if s.URL == nil {
		return nil
	}
	address := *s.URL
	s.URL = nil
	return c.EncryptSecret(ctx, d, "url", address)
}

func (s NotificationSettings) validate(hasURL bool) error {
	switch {
	case s.Name == "" || len(s.Name) > 255:
		return problem.New(api.Invalid, "invalid notification name: must be 1 to 255 bytes")
	case !slices.Contains([]string{notify.Email, notify.Generic, notify.Slack, notify.Teams}, s.DestinationType):
		return problem.New(api.Invalid, "invalid notification destination type").WithHint("email, generic, slack or microsoft-teams")
	case s.DestinationType != notify.Email && (s.URL == nil && !hasURL || s.URL != nil && !isWebhookURL(*s.URL)):
		return problem.New(api.Invalid, "invalid notification url: must start with https:// or http:// and contain no password")
	case len(s.EmailAddresses) > notify.RecipientsMax:
		return problem.New(api.Invalid, "a notification can have at most %d email addresses", notify.RecipientsMax).WithHint("use a mailing list")
	}
	for _, address := range s.EmailAddresses {
		if !notify.IsEmailAddress(address) {
			return problem.New(api.Invalid, "invalid email address %.100q", address).WithHint("use the form ann@example.com")
		}
	}
	for _, name := range s.Triggers {
		if !notify.Trigger(name).Known() {
			return problem.New(api.Invalid, "invalid notification trigger").WithHint("use %s", notify.TriggerNames())
		}
	}
	return nil
}

func isWebhookURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "https" || u.Scheme == "http") && u.Host != "" && u.User == nil && len(text) <= 2048
}

// Notifications returns the notification configurations of a stack or project.
func (c *Control) Notifications(ctx context.Context, who identity.Principal, scope string) ([]v1.Notification, error) {
	return viewResult(ctx, c, func(v *postgres.View) ([]v1.Notification, error) {
		stored, err := v.Resources(ctx, who, postgres.Notification, scope)
		all := make([]v1.Notification, len(stored))
		for i := 0; err == nil && i < len(stored); i++ {
			all[i], err = c.DescribeNotification(ctx, v, who, stored[i])
		}
		return all, err
	})
}

// CreateNotification creates a notification configuration for a stack or project.
func (c *Control) CreateNotification(ctx context.Context, who identity.Principal, scope string, n v1.NewNotification) (v1.Notification, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (v1.Notification, error) {
		// The caller's permission is checked before the request is validated.
		if _, err := u.Resources(ctx, who, postgres.Notification, scope); err != nil {
			return v1.Notification{}, err
		}
		if n.Type == notify.Email && !c.SendsMail() {
			return v1.Notification{}, problem.New(api.Refused, "%s", notify.NoMailServer)
		}
		d := postgres.NewResource(postgres.Notification, scope)
		s := NotificationSettings{Name: n.Name, DestinationType: n.Type, Enabled: true, Triggers: notify.DefaultTriggers()}
		if err := c.editNotification(ctx, &d, s, n.NotificationSettings); err != nil {
			return v1.Notification{}, err
		}
		d, err := u.CreateResource(ctx, who, d)
		if err != nil {
			return v1.Notification{}, err
		}
		return c.DescribeNotification(ctx, &u.View, who, d)
	})
}

// ChangeNotification updates a notification configuration. Settings that the request omits keep their values.
func (c *Control) ChangeNotification(ctx context.Context, who identity.Principal, change v1.ChangeNotification) (v1.Notification, error) {
	return updateResult(ctx, c, func(u *postgres.Update) (v1.Notification, error) {
		d, err := u.ChangeResource(ctx, who, postgres.Notification, change.Notification, func(d *postgres.Resource) error {
			var s NotificationSettings
			if err := json.Unmarshal(d.Settings, &s); err != nil {
				return err
			}
			if change.Name != nil {
				s.Name = *change.Name
			}
			return c.editNotification(ctx, d, s, change.NotificationSettings)
		})
		if err != nil {
			return v1.Notification{}, err
		}
		return c.DescribeNotification(ctx, &u.View, who, d)
	})
}

// editNotification applies change to the settings s, and stores the result in the resource d. Unlike the Terraform
// Cloud API, it refuses settings that would have no effect.
func (c *Control) editNotification(ctx context.Context, d *postgres.Resource, s NotificationSettings, change v1.NotificationSettings) error {
	if change.Enabled != nil {
		s.Enabled = *change.Enabled
	}
	if change.URL != nil {
		s.URL = change.URL
	}
	if len(change.Triggers) > 0 {
		s.Triggers = change.Triggers
	}
	if len(change.Emails) > 0 {
		s.EmailAddresses = change.Emails
	}
	if err := c.EncryptNotification(ctx, d, &s, change.Token); err != nil {
		return err
	}
	switch email := s.DestinationType == notify.Email; {
	case email && change.URL != nil:
		return problem.New(api.Invalid, "an email notification has no URL")
	case email && len(s.EmailAddresses)+len(d.Links["users"]) == 0:
		return problem.New(api.Invalid, "an email notification needs an address").WithHint("--email ann@example.com")
	case !email && len(change.Emails) > 0:
		return problem.New(api.Invalid, "a %s notification has no email addresses", s.DestinationType)
	case change.Token != nil && s.DestinationType != notify.Generic:
		return problem.New(api.Invalid, "only generic notifications are signed with a token")
	case slices.ContainsFunc(change.Triggers, func(name string) bool { return !notify.Trigger(name).Occurs() }):
		return problem.New(api.Invalid, "invalid notification trigger").WithHint("use %s", notify.TriggerNames())
	}
	var err error
	d.Settings, err = json.Marshal(s)
	return err
}

// DescribeNotification returns a stored notification without its secrets.
func (c *Control) DescribeNotification(ctx context.Context, v *postgres.View, who identity.Principal, d postgres.Resource) (v1.Notification, error) {
	var s NotificationSettings
	if err := json.Unmarshal(d.Settings, &s); err != nil {
		return v1.Notification{}, err
	}
	n := v1.Notification{ID: d.ID, Name: s.Name, Type: s.DestinationType, Enabled: s.Enabled, Triggers: s.Triggers, Emails: s.EmailAddresses, Users: d.Links["users"]}
	address, err := c.NotificationURL(ctx, d, "")
	if err != nil {
		return n, err
	}
	if u, err := url.Parse(address); err == nil {
		n.Host = u.Host
	}
	responses, err := v.DeliveryResponses(ctx, who, d.ID)
	for _, r := range responses {
		n.Last = new(DescribeDelivery(r))
	}
	return n, err
}

// DescribeDelivery returns a response as the native API shows it.
func DescribeDelivery(r notify.Response) v1.Delivery {
	d := v1.Delivery{Sent: r.SentAt, Successful: r.Successful, Code: r.Code}
	if !r.Successful {
		d.Error = r.Failure()
	}
	return d
}
