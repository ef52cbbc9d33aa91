package control

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/server/notify"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/sealed"
	"github.com/assize-iac/assize/internal/support/problem"
)

// deliverNotification runs a delivery job. It reads the configuration on every attempt, so
// retries use a corrected URL and stop when it is disabled or deleted.
func (c *Control) deliverNotification(ctx context.Context, job postgres.Delivery) error {
	stored, err := c.store.Notification(ctx, job.Notification)
	if problem.Code(err) == api.NotFound {
		return nil
	}
	if err != nil {
		return err
	}
	to, err := c.notificationDestination(ctx, stored)
	if err != nil || !to.Wants(job.Event.Trigger) {
		return err
	}
	job.Event.Stack = c.PublicID(job.Event.Stack)
	job.Event.URL = c.runURL(job.Event.Organisation, job.Event.StackName, job.Event.Run)
	response, err := c.sendNotification(ctx, to, job.Event)
	if err == nil && response.Retryable() {
		return fmt.Errorf("cannot deliver notification %s: %s", to.ID, response.Failure())
	}
	return err
}

// VerifyNotification sends a test message to a configuration, even a disabled one.
func (c *Control) VerifyNotification(ctx context.Context, who identity.Principal, id string) (notify.Response, error) {
	var stored postgres.Resource
	err := c.View(ctx, func(v *postgres.View) (err error) {
		stored, err = v.ResourceToChange(ctx, who, postgres.Notification, id)
		return err
	})
	if err != nil {
		return notify.Response{}, err
	}
	to, err := c.notificationDestination(ctx, stored)
	if err != nil {
		return notify.Response{}, err
	}
	return c.sendNotification(ctx, to, notify.Event{Trigger: notify.Verification})
}

func (c *Control) notificationDestination(ctx context.Context, d postgres.Resource) (notify.Destination, error) {
	to := notify.Destination{ID: d.ID}
	err := json.Unmarshal(d.Settings, &to)
	if err == nil {
		to.URL, err = c.NotificationURL(ctx, d, to.URL)
	}
	if token, ok := d.Secrets["token"]; ok && err == nil {
		to.Token, err = sealed.Open(ctx, c.keys, sealed.Location{ID: d.SecretID("token"), Field: postgres.ResourceSecretValue}, token)
	}
	if to.Type != notify.Email || err != nil {
		return to, err
	}
	members, err := c.store.NotificationRecipients(ctx, d)
	to.Emails = append(to.Emails, members...)
	return to, err
}

// NotificationURL decrypts the URL of a notification configuration. It returns plain if the configuration has no
// encrypted URL.
func (c *Control) NotificationURL(ctx context.Context, d postgres.Resource, plain string) (string, error) {
	if d.Secrets["url"] == nil {
		return plain, nil
	}
	url, err := sealed.Open(ctx, c.keys, sealed.Location{ID: d.SecretID("url"), Field: postgres.ResourceSecretValue}, d.Secrets["url"])
	return string(url), err
}

// EncryptNotificationURLs encrypts the URLs that earlier releases stored as plain text.
func (c *Control) EncryptNotificationURLs(ctx context.Context) error {
	return c.store.EncryptNotificationURLs(ctx, func(id, url string) ([]byte, error) {
		return sealed.Encrypt(ctx, c.keys, sealed.Location{ID: id, Field: postgres.ResourceSecretValue}, []byte(url))
	})
}

func (c *Control) sendNotification(ctx context.Context, to notify.Destination, e notify.Event) (notify.Response, error) {
	if c.runs.Outbound == nil {
		return notify.Response{}, problem.New(api.Refused, "this server is not configured to send notifications")
	}
	response := notify.Sender{Transport: c.runs.Outbound, URL: c.runs.URL, Mail: c.mail}.Send(ctx, to, e)
	return response, c.store.RecordResponse(ctx, to.ID, response)
}
