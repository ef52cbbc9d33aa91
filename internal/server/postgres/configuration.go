package postgres

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/identity"
	"github.com/assize-iac/assize/internal/run"
	"github.com/assize-iac/assize/internal/support/problem"
)

const configurationID = "cfg_"

// The status of a configuration.
const (
	ConfigurationPending  = "pending"
	ConfigurationUploaded = "uploaded"
	ConfigurationArchived = "archived"
)

// A Configuration is one version of a stack's configuration files. Its archive is an artifact owned
// by the stack.
type Configuration struct {
	ID            string
	Stack         Stack
	Speculative   bool // for a plan that is never applied
	Provisional   bool // the version becomes current only when a run adopts it or its saved plan is applied
	AutoQueueRuns bool
	Source        string // "tfe-api", or "terraform" for a command line
	Status        string
	Digest        string // of the archive; "" unless it is uploaded
	Size          int64  // of the archive in bytes
	Created       time.Time
	Uploaded      time.Time // zero: not yet
	Archived      time.Time // zero: not yet
}

func configurationCall(who identity.Principal, action string, needs identity.Permission, c Configuration) call {
	return call{who: who, action: action, needs: needs, at: c.Stack.scope(), object: c.ID, detail: map[string]string{"digest": c.Digest}}
}

const sqlInsertConfiguration = `
	INSERT INTO configurations (id, organisation, stack, speculative, provisional, auto_queue_runs, source,
		creator_kind, creator_id, creator_name, creator_organisation, upload_digest, status, created_at, upload_run)
	VALUES (@id, @organisation, @stack, @speculative, @provisional, @auto_queue_runs, @source,
		@kind, @who, @name, @of, @upload, 'pending', @at, CASE WHEN @kind <> 'server' THEN '' END)`

// CreateConfiguration creates a version without an archive and returns the upload secret. Only the
// secret's digest is stored. It uses only the flags and source of c.
func (u *Update) CreateConfiguration(ctx context.Context, who identity.Principal, stack string, c Configuration) (Configuration, string, error) {
	k, err := u.readStack(ctx, stack)
	if err != nil {
		return Configuration{}, "", err
	}
	random := make([]byte, 32)
	_, _ = rand.Read(random) // never fails
	secret := base64.RawURLEncoding.EncodeToString(random)
	c.ID, c.Stack, c.Status, c.Created = newID(configurationID), k, ConfigurationPending, u.at
	err = u.guardChange(ctx, configurationCall(who, "configuration:create", identity.ConfigurationWrite, c), func() error {
		_, err := u.tx.Exec(ctx, sqlInsertConfiguration, pgx.NamedArgs{"id": c.ID, "organisation": k.Organisation, "stack": k.ID,
			"speculative": c.Speculative, "provisional": c.Provisional, "auto_queue_runs": c.AutoQueueRuns, "source": c.Source,
			"kind": string(who.Kind), "who": who.ID, "name": who.Name, "of": who.Organisation, "upload": secretDigest(secret), "at": u.at})
		return err
	})
	return c, secret, err
}

// secretDigest returns the stored form of an upload secret.
func secretDigest(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return "sha256:" + hex.EncodeToString(sum[:])
}

// uploadTime is how long a configuration version accepts its upload.
const uploadTime = 24 * time.Hour

const sqlUploader = `
	SELECT creator_kind, creator_id, creator_name, creator_organisation, upload_digest FROM configurations WHERE id = @id`

// Uploader authenticates an archive upload: the bearer of the secret acts as the configuration's
// creator, with the creator's current permissions. Like Authenticate, it produces a principal and
// so takes none.
func (v *View) Uploader(ctx context.Context, id, secret string) (identity.Principal, Configuration, error) {
	var who identity.Principal
	var digest string
	row := v.tx.QueryRow(ctx, sqlUploader, pgx.NamedArgs{"id": id})
	if err := row.Scan(&who.Kind, &who.ID, &who.Name, &who.Organisation, &digest); err != nil {
		return identity.Principal{}, Configuration{}, err
	}
	if subtle.ConstantTimeCompare([]byte(secretDigest(secret)), []byte(digest)) != 1 {
		return identity.Principal{}, Configuration{}, notFound()
	}
	c, err := v.readConfiguration(ctx, id)
	if err != nil {
		return identity.Principal{}, Configuration{}, err
	}
	if err := v.permitCall(ctx, configurationCall(who, "configuration:upload", identity.ConfigurationWrite, c)); err != nil {
		return identity.Principal{}, Configuration{}, err
	}
	return who, c, c.checkUploadable(v.at)
}

// checkUploadable returns an error if the archive can no longer be uploaded. Repeated uploads are
// allowed because clients send them; the archive is fixed on first use.
func (c Configuration) checkUploadable(at time.Time) error {
	switch {
	case c.Status == ConfigurationArchived:
		return problem.New(api.Conflict, "the configuration is archived")
	case at.After(c.Created.Add(uploadTime)):
		return problem.New(api.Conflict, "the configuration was not uploaded in time").WithHint("create a new configuration version")
	}
	return nil
}

const sqlKeepConfiguration = `
	UPDATE configurations SET status = 'uploaded', digest = @digest, size = @size, uploaded_at = @at WHERE id = @id`

// An Archive is an artifact with the files of a configuration.
type Archive struct {
	Digest string
	Size   int64 // bytes
}

// KeepConfiguration records the uploaded archive.
func (u *Update) KeepConfiguration(ctx context.Context, who identity.Principal, id string, a Archive) (Configuration, error) {
	c, err := u.readConfiguration(ctx, id)
	if err != nil {
		return Configuration{}, err
	}
	before := c
	c.Status, c.Digest, c.Size, c.Uploaded = ConfigurationUploaded, a.Digest, a.Size, u.at
	err = u.guardChange(ctx, configurationCall(who, "configuration:upload", identity.ConfigurationWrite, c), func() error {
		if err := before.checkUploadable(u.at); err != nil {
			return err
		}
		_, err := u.tx.Exec(ctx, sqlKeepConfiguration, pgx.NamedArgs{"id": id, "digest": a.Digest, "size": a.Size, "at": u.at})
		return err
	})
	return c, err
}

const sqlArchiveConfiguration = `
	UPDATE configurations SET status = 'archived', digest = NULL, size = NULL, archived_at = @at WHERE id = @id`

// ArchiveConfiguration releases the archive of a version other than the stack's newest. An artifact sweep deletes
// it later.
func (u *Update) ArchiveConfiguration(ctx context.Context, who identity.Principal, id string) error {
	c, err := u.readConfiguration(ctx, id)
	if err != nil {
		return err
	}
	return u.guardChange(ctx, configurationCall(who, "configuration:archive", identity.StackAdmin, c), func() error {
		var newest string
		err := u.tx.QueryRow(ctx, sqlNewestConfiguration, pgx.NamedArgs{"stack": c.Stack.ID, "uploaded": true}).Scan(&newest)
		switch {
		case errors.Is(err, pgx.ErrNoRows) || c.Status != ConfigurationUploaded:
			return problem.New(api.Invalid, "transition not allowed: the configuration is %s, but must be uploaded to be archived", c.Status)
		case err != nil:
			return err
		case newest == id:
			return problem.New(api.Invalid, "transition not allowed: configuration could not be archived because it is current")
		}
		_, err = u.tx.Exec(ctx, sqlArchiveConfiguration, pgx.NamedArgs{"id": id, "at": u.at})
		return err
	})
}

// sqlNewestConfiguration excludes speculative configurations.
const sqlNewestConfiguration = `
	SELECT id FROM configurations
	WHERE stack = @stack AND (promoted_at IS NOT NULL
		OR NOT speculative AND NOT provisional AND status IN ('uploaded', CASE WHEN @uploaded THEN 'uploaded' ELSE 'pending' END))
	ORDER BY coalesce(promoted_at, created_at) DESC, id DESC LIMIT 1`

const sqlAdoptConfiguration = `
	UPDATE configurations SET provisional = false WHERE id = @id AND provisional AND promoted_at IS NULL`

// adoptConfiguration makes a provisional upload current with its new run, so that a refused run leaves the stack as it was.
func (u *Update) adoptConfiguration(q run.Request) {
	if (q.Source == run.FromUI || q.Source == run.FromAPI) && !q.PlanOnly && !q.SavePlan {
		u.tx.queueStatement(sqlAdoptConfiguration, pgx.NamedArgs{"id": q.Configuration})
	}
}

// sqlSetUploadRun records the run that was started for an upload. An upload that a run first takes as the stack's current
// version has no run of its own: it may describe resources that exist, as after a migration.
const sqlSetUploadRun = `
	UPDATE configurations SET upload_run = CASE WHEN @named THEN @run ELSE nullif(upload_run, '') END WHERE id = @id AND upload_run IS NOT NULL`

// setUploadRun follows the creation of a run. named says whether its request named the configuration.
func (u *Update) setUploadRun(r *Run, named bool) {
	if r.Request.Configuration != "" && !r.Request.PlanOnly {
		u.tx.queueStatement(sqlSetUploadRun, pgx.NamedArgs{"id": r.Request.Configuration, "run": r.ID, "named": named})
	}
}

const sqlWithdrawUpload = `
	UPDATE configurations SET provisional = true WHERE id = @id AND upload_run = @run`

const sqlSettleUpload = `
	UPDATE configurations SET upload_run = NULL WHERE id = @id AND upload_run IS NOT NULL`

// settleUpload restores the stack's former configuration if the run of an upload is discarded. That is ruled out once any
// run has started to apply the upload, or has found nothing to change, because the former one could then destroy resources.
func (u *Update) settleUpload(r *Run) {
	if r.Request.Configuration == "" || r.Request.PlanOnly {
		return
	}
	for _, e := range r.Events[r.saved:] {
		switch run.Stage(e.Action) {
		case run.StageDiscarded:
			u.tx.queueStatement(sqlWithdrawUpload, pgx.NamedArgs{"id": r.Request.Configuration, "run": r.ID})
		case run.StageApplying, run.StageFinished:
			u.tx.queueStatement(sqlSettleUpload, pgx.NamedArgs{"id": r.Request.Configuration})
		}
	}
}

// sqlPromoteConfiguration makes a provisional version current. It also makes an ordinary version current again if the
// provisional version of a saved plan was promoted after the ordinary version was created.
const sqlPromoteConfiguration = `
	UPDATE configurations c SET promoted_at = @at WHERE id = @id AND (provisional
		OR EXISTS (SELECT FROM configurations p WHERE p.stack = c.stack AND p.provisional AND p.promoted_at > c.created_at))`

// promoteConfiguration makes a saved plan's configuration current when its apply starts.
// Even a failed apply can create resources, which the previous configuration would destroy.
func (u *Update) promoteConfiguration(r *Run) {
	starts := slices.ContainsFunc(r.Events[r.saved:], func(e run.Event) bool { return e.Action == string(run.StageApplying) })
	if starts && r.Request.Configuration != "" && !r.Request.RefreshOnly {
		u.tx.queueStatement(sqlPromoteConfiguration, pgx.NamedArgs{"id": r.Request.Configuration, "at": u.at})
	}
}

// CurrentConfiguration returns the ID of a stack's current version, or "".
func (v *View) CurrentConfiguration(ctx context.Context, who identity.Principal, stack string) (string, error) {
	k, err := v.readStack(ctx, stack)
	if err != nil {
		return "", err
	}
	if err := v.permitCall(ctx, configurationCall(who, "configuration:list", identity.StackRead, Configuration{Stack: k})); err != nil {
		return "", err
	}
	rows, err := v.tx.Query(ctx, sqlNewestConfiguration, pgx.NamedArgs{"stack": stack, "uploaded": false})
	if err != nil {
		return "", err
	}
	ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(ids) == 0 {
		return "", err
	}
	return ids[0], nil
}

const sqlConfiguration = `
	SELECT c.id, c.speculative, c.provisional, c.auto_queue_runs, c.source, c.status, coalesce(c.digest, ''), coalesce(c.size, 0),
		c.created_at, c.uploaded_at, c.archived_at,
		k.id, k.organisation, k.project, k.name
	FROM configurations c JOIN stacks k ON k.id = c.stack WHERE c.id = @id`

// readConfiguration loads a configuration by ID, without a permission check.
func (v *View) readConfiguration(ctx context.Context, id string) (Configuration, error) {
	rows, err := v.tx.Query(ctx, sqlConfiguration, pgx.NamedArgs{"id": id})
	if err != nil {
		return Configuration{}, err
	}
	return pgx.CollectExactlyOneRow(rows, scanConfiguration)
}

func scanConfiguration(row pgx.CollectableRow) (Configuration, error) {
	var c Configuration
	var uploaded, archived *time.Time
	err := row.Scan(&c.ID, &c.Speculative, &c.Provisional, &c.AutoQueueRuns, &c.Source, &c.Status, &c.Digest, &c.Size,
		&c.Created, &uploaded, &archived, &c.Stack.ID, &c.Stack.Organisation, &c.Stack.Project, &c.Stack.Name)
	assignIfSet(&c.Uploaded, uploaded)
	assignIfSet(&c.Archived, archived)
	return c, err
}

// Configuration returns the configuration with this ID.
func (v *View) Configuration(ctx context.Context, who identity.Principal, id string) (Configuration, error) {
	c, err := v.readConfiguration(ctx, id)
	if err != nil {
		return Configuration{}, err
	}
	if err := v.permitCall(ctx, configurationCall(who, "configuration:list", identity.StackRead, c)); err != nil {
		return Configuration{}, err
	}
	return c, nil
}

// ConfigurationToRead returns the configuration with this ID if the caller may read its files.
func (v *View) ConfigurationToRead(ctx context.Context, who identity.Principal, id string) (Configuration, error) {
	c, err := v.readConfiguration(ctx, id)
	if err != nil {
		return Configuration{}, err
	}
	if err := v.permitCall(ctx, configurationCall(who, "configuration:read", identity.ConfigurationRead, c)); err != nil {
		return Configuration{}, err
	}
	if c.Status != ConfigurationUploaded {
		return Configuration{}, problem.New(api.NotFound, "cannot download the configuration: its status is %s", c.Status)
	}
	return c, nil
}

const sqlConfigurations = `
	SELECT c.id, c.speculative, c.provisional, c.auto_queue_runs, c.source, c.status, coalesce(c.digest, ''), coalesce(c.size, 0),
		c.created_at, c.uploaded_at, c.archived_at,
		k.id, k.organisation, k.project, k.name
	FROM configurations c JOIN stacks k ON k.id = c.stack WHERE c.stack = @stack
	ORDER BY c.created_at DESC, c.id DESC OFFSET @offset LIMIT @limit`

const sqlCountConfigurations = `
	SELECT count(*) FROM configurations WHERE stack = @stack`

// Configurations returns a page of a stack's configuration versions, newest first, and the total
// count.
func (v *View) Configurations(ctx context.Context, who identity.Principal, stack string, offset, limit int) ([]Configuration, int, error) {
	k, err := v.readStack(ctx, stack)
	if err != nil {
		return nil, 0, err
	}
	if err := v.permitCall(ctx, configurationCall(who, "configuration:list", identity.StackRead, Configuration{Stack: k})); err != nil {
		return nil, 0, err
	}
	var total int
	if err := v.tx.QueryRow(ctx, sqlCountConfigurations, pgx.NamedArgs{"stack": stack}).Scan(&total); err != nil {
		return nil, 0, err
	}
	rows, err := v.tx.Query(ctx, sqlConfigurations, pgx.NamedArgs{"stack": stack, "offset": offset, "limit": limit})
	if err != nil {
		return nil, 0, err
	}
	all, err := pgx.CollectRows(rows, scanConfiguration)
	return all, total, err
}
