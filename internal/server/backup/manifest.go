package backup

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/artifact"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// These constants name the artifacts that exist only in a backup: its manifest and its database tables.
const (
	kindBackup    = "backup"
	ownerManifest = "manifest"
	ownerTable    = "table"
)

const manifestVersion = 1

// A manifest lists a backup's contents. It is written last, so only complete backups have one.
type manifest struct {
	Version   int             `json:"version"`
	Snapshot  time.Time       `json:"snapshot"`
	Database  postgres.Dump   `json:"database"`
	Artifacts []artifact.Name `json:"artifacts"`
}

func (m manifest) writeTo(ctx context.Context, to *artifact.Store) error {
	data, err := json.Marshal(m)
	if err == nil {
		_, _, err = to.Add(ctx, kindBackup, ownerManifest, bytes.NewReader(data))
	}
	return err
}

func readManifest(ctx context.Context, from *artifact.Store) (m manifest, err error) {
	names, err := listArtifacts(ctx, from, nil, &Report{})
	if err != nil {
		return m, err
	}
	maps.DeleteFunc(names, func(n artifact.Name, _ bool) bool { return n.Kind != kindBackup || n.Owner != ownerManifest })
	if len(names) != 1 {
		return m, problem.New(api.Invalid, "invalid backup: expected one manifest, found %d", len(names)).
			WithHint("use the location of one successful assize server backup")
	}
	r, err := from.Open(ctx, slices.Collect(maps.Keys(names))[0])
	if err != nil {
		return m, err
	}
	defer r.Close()
	data, err := io.ReadAll(r)
	if err != nil {
		return m, err
	}
	if json.Unmarshal(data, &m) != nil || m.Version != manifestVersion {
		return m, problem.New(api.Invalid, "unsupported backup format %d: must be %d", m.Version, manifestVersion).
			WithHint("restore it with the version that created it, or a later one")
	}
	return m, nil
}
