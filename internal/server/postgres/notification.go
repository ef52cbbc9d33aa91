package postgres

import (
	"context"
	"encoding/json"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/riverqueue/river"

	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/server/notify"
)

// A Delivery is the job that sends one event to one notification configuration.
type Delivery struct {
	Notification string       `json:"notification"` // id
	Event        notify.Event `json:"event"`
}

// Kind implements [river.JobArgs].
func (Delivery) Kind() string { return "notification" }

// InsertOpts allows ten attempts, which River's backoff spreads over about four hours.
func (Delivery) InsertOpts() river.InsertOpts {
	return river.InsertOpts{Queue: outboundQueue, MaxAttempts: 10}
}

const sqlSubscribers = `
	SELECT d.id, o.name, d.settings FROM deposits d JOIN organisations o ON o.id = d.organisation
	WHERE d.place IN (@stack, @project) AND d.kind = 'ntf'`

// notifyRunEvent queues a run's event for the configurations of its stack and project.
func (u *Update) notifyRunEvent(ctx context.Context, r *Run, entry run.Event) error {
	e, ok := notify.FromRun(&r.Remote, entry)
	if !ok {
		return nil
	}
	if e.Trigger == notify.Drifted {
		found, outside, err := u.countUnignoredDrift(ctx, r)
		if err != nil || !found {
			return err
		}
		e.ResourcesDrifted = outside
	}
	e.Stack, e.StackName = r.Stack.ID, r.Stack.Name
	rows, err := u.tx.Query(ctx, sqlSubscribers, pgx.NamedArgs{"stack": r.Stack.ID, "project": r.Stack.Project})
	if err != nil {
		return err
	}
	all, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct {
		// The query reads the organisation's name, because a new run does not have it yet.
		ID, Organisation string
		To               notify.Destination
	}])
	for _, subscriber := range all {
		if err == nil && subscriber.To.Wants(e.Trigger) {
			e.Organisation = subscriber.Organisation
			err = u.enqueueJob(ctx, Delivery{subscriber.ID, e}, time.Time{})
		}
	}
	return err
}

// Notification returns a configuration for the delivery job, which has no principal.
func (s *Store) Notification(ctx context.Context, id string) (d Resource, err error) {
	err = s.View(ctx, func(v *View) (err error) {
		d, _, err = v.readResource(ctx, Notification, id)
		return err
	})
	return d, err
}

const sqlRecordResponse = `
	INSERT INTO notification_responses (notification, response) SELECT id, @response FROM deposits WHERE id = @id
	ON CONFLICT (notification) DO UPDATE SET response = excluded.response`

// RecordResponse stores a configuration's latest delivery response. It is not audited.
func (s *Store) RecordResponse(ctx context.Context, id string, r notify.Response) error {
	response, err := json.Marshal(r)
	if err == nil {
		_, err = s.pool.Exec(ctx, sqlRecordResponse, pgx.NamedArgs{"id": id, "response": string(response)})
	}
	return translateError(err)
}

const sqlResponses = `
	SELECT response FROM notification_responses WHERE notification = @id`

// DeliveryResponses returns a configuration's latest response, if there is one.
func (v *View) DeliveryResponses(ctx context.Context, who identity.Principal, id string) ([]notify.Response, error) {
	d, at, err := v.readResource(ctx, Notification, id)
	if err != nil {
		return nil, err
	}
	if err := v.permitCall(ctx, resourceCall(who, "read", Notification.readPermission(), at, d)); err != nil {
		return nil, err
	}
	rows, err := v.tx.Query(ctx, sqlResponses, pgx.NamedArgs{"id": id})
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[notify.Response])
}

const sqlPlainNotificationURLs = `
	SELECT id, settings->>'url' FROM deposits WHERE kind = 'ntf' AND settings->>'url' <> ''`

const sqlEncryptNotificationURL = `
	WITH d AS (UPDATE deposits SET settings = settings - 'url' WHERE id = @id AND settings->>'url' = @url RETURNING id)
	INSERT INTO deposit_secrets (id, deposit, value) SELECT @secret, id, @value FROM d ON CONFLICT (id) DO UPDATE SET value = excluded.value`

// EncryptNotificationURLs moves URLs from settings to secrets. encrypt gets the secret's ID.
func (s *Store) EncryptNotificationURLs(ctx context.Context, encrypt func(id, url string) ([]byte, error)) error {
	all, err := queryRows(ctx, s, sqlPlainNotificationURLs, nil, pgx.RowToStructByPos[struct{ ID, URL string }])
	for _, n := range all {
		secret := Resource{ID: n.ID}.SecretID("url")
		value, err := encrypt(secret, n.URL)
		if err != nil {
			return err
		}
		if _, err := s.pool.Exec(ctx, sqlEncryptNotificationURL, pgx.NamedArgs{"id": n.ID, "url": n.URL, "secret": secret, "value": value}); err != nil {
			return translateError(err)
		}
	}
	return err
}
