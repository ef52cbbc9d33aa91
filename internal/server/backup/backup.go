// Package backup copies a server's database and artifacts to a backup, restores them, and
// verifies one against the other. A backup is itself an artifact store, with the tables and a
// manifest as additional artifacts, so all of it is encrypted and authenticated.
// See docs/operations/backup.md.
package backup

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/server/unsupported"
	"github.com/assize-iac/assize/internal/support/problem"
)

// An Installation is a server's stored data.
type Installation struct {
	Database  string // the database's URL
	Artifacts *artifact.Store
	Keys      *artifact.Ring

	AllowMissing bool                  // back up or restore although some artifacts are unreadable
	Progress     func(done, total int) // receives the numbers of finished and of all artifacts; may be nil
}

// A Report is the result of a backup, restore or verification.
type Report struct {
	Snapshot  time.Time `json:"snapshot"`  // writes acknowledged before this are included
	Keys      []string  `json:"keys"`      // IDs of the keys in use
	Artifacts int       `json:"artifacts"` // the number of artifacts that were read completely
	Bytes     int64     `json:"bytes"`
	// the number of the database's artifact references that were checked against the store
	References int      `json:"references"`
	Secrets    int      `json:"secrets"` // the number of secrets that were decrypted
	Problems   []string `json:"problems"`
	Warnings   []string `json:"warnings"`

	Unsupported []unsupported.Use `json:"unsupported,omitempty"` // the stored settings that have no effect
}

func (in Installation) newReport() *Report {
	return &Report{Snapshot: time.Now().UTC().Truncate(time.Second), Keys: in.Keys.IDs(), Problems: []string{}, Warnings: []string{}}
}

// checkReport returns an error if the report has problems that the operator has not accepted.
func (in Installation) checkReport(r *Report, outcome string) error {
	if len(r.Problems) == 0 || in.AllowMissing {
		return nil
	}
	return problem.New(api.Internal, "%s: %s", outcome, problem.Count(len(r.Problems), "problem", "problems")).
		WithHint("see docs/operations/backup.md#missing-artifacts")
}

// Backup writes a backup to an empty store. Servers can keep running.
func (in Installation) Backup(ctx context.Context, to *artifact.Store) (*Report, error) {
	if empty, err := to.Empty(ctx); err != nil {
		return nil, err
	} else if !empty {
		return nil, problem.New(api.Refused, "the backup location is not empty").WithHint("use a new directory or S3 prefix for each backup")
	}
	r := in.newReport()
	store, err := postgres.Open(ctx, in.Database)
	if problem.Code(err) == api.Conflict {
		// The database has an older schema, which may not support the maintenance lease, so the backup is written
		// without it. Any of the encryption keys may be needed for that database's secrets.
		return r, in.writeBackup(ctx, to, r)
	}
	if err != nil {
		return nil, err
	}
	defer store.Close()
	keys := &artifact.UsedKeys{Keys: in.Keys}
	in.Artifacts, to = in.Artifacts.WithKeys(keys), to.WithKeys(keys)
	if err := openSecrets(ctx, store, keys, r); err != nil {
		return r, err
	}
	err = withoutSweeps(ctx, store, func(ctx context.Context) error { return in.writeBackup(ctx, to, r) })
	r.Keys = slices.DeleteFunc(r.Keys, keys.IsUnused)
	return r, err
}

// leaseWait is how long a command waits for other maintenance to finish.
const leaseWait = 10 * time.Minute

// withoutSweeps runs fn under the maintenance lease, so that no artifact is deleted meanwhile.
func withoutSweeps(ctx context.Context, store *postgres.Store, fn func(context.Context) error) error {
	for deadline := time.Now().Add(leaseWait); time.Now().Before(deadline); time.Sleep(time.Second) {
		err := store.Maintain(ctx, func(ctx context.Context, _ *postgres.Maintenance) error { return fn(ctx) })
		if !errors.Is(err, postgres.ErrSweeping) {
			return err
		}
	}
	return problem.New(api.Conflict, "%w", postgres.ErrSweeping).WithHint("try again when it has finished")
}

// writeBackup copies the database first: every artifact that its snapshot refers to already exists.
func (in Installation) writeBackup(ctx context.Context, to *artifact.Store, r *Report) error {
	m := manifest{Version: manifestVersion, Snapshot: r.Snapshot}
	var references []postgres.Reference
	err := postgres.WithSnapshot(ctx, in.Database, func(s *postgres.Snapshot) (err error) {
		if err := in.Artifacts.CheckInstallation(ctx, s.Installation); err != nil {
			return err
		}
		m.Database = s.Dump
		for i, table := range s.Tables {
			if m.Database.Tables[i].Digest, err = writeTable(ctx, s, table, to); err != nil {
				return err
			}
		}
		if s.Outdated {
			r.Warnings = append(r.Warnings, "the database has an older schema, so its references will only be checked by a restore")
			return nil
		}
		references, err = s.References(ctx, time.Now().Add(-control.SweepGrace))
		return err
	})
	if err != nil {
		return err
	}
	r.References = len(references)
	names, err := listArtifacts(ctx, in.Artifacts, references, r)
	if err != nil {
		return err
	}
	// If the database's references are unknown, every artifact is required, because any of them may be needed.
	if references == nil {
		for name := range names {
			names[name] = true
		}
	}
	if m.Artifacts, err = in.transferArtifacts(ctx, in.Artifacts, to, names, r); err != nil {
		return err
	}
	if err := in.checkReport(r, "the backup is incomplete and cannot be restored"); err != nil {
		return err
	}
	return m.writeTo(ctx, to)
}

func writeTable(ctx context.Context, s *postgres.Snapshot, table postgres.Table, to *artifact.Store) (digest string, err error) {
	r, w := io.Pipe()
	var copying sync.WaitGroup
	defer copying.Wait()
	defer r.Close()
	copying.Go(func() { w.CloseWithError(s.Copy(ctx, table, w)) })
	name, _, err := to.Add(ctx, kindBackup, ownerTable, r)
	return name.Digest, err
}
