package origin

import (
	"context"
	"crypto/md5" //nolint:gosec // the server identifies versions by it; it proves nothing
	"encoding/hex"
	"errors"
	"io"
	"os"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/state"
	"github.com/assize-iac/assize/internal/support/problem"
)

// A Spooled state is complete and valid. Close its file.
type Spooled struct {
	File *os.File // has no name, and is positioned at its start
	state.Write
}

// Spool downloads a state to a temporary file, and copies its bytes to progress.
// The state is never in memory as a whole.
func (s State) Spool(ctx context.Context, progress io.Writer) (Spooled, error) {
	body, err := s.Open(ctx)
	if err != nil {
		return Spooled{}, err
	}
	defer body.Close()
	sum := md5.New() //nolint:gosec // see above
	file, err := SpoolFile(io.TeeReader(body, io.MultiWriter(sum, progress)), s.Source)
	if err != nil {
		return Spooled{}, err
	}
	contents, err := state.Read(file)
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil || contents.Serial == nil {
		return Spooled{}, errors.Join(problem.New(api.Invalid, "invalid state %s: must be a JSON object with a serial", s.Source).
			WithHint("specify a state file written by tofu or terraform"), file.Close())
	}
	return Spooled{File: file, Write: state.Write{Serial: *contents.Serial, Lineage: contents.Lineage, MD5: hex.EncodeToString(sum.Sum(nil))}}, nil
}

// SpoolFile reads a download to its end, so that nothing uses a part of it. It returns a
// temporary file without a name, positioned at its start.
func SpoolFile(body io.Reader, source string) (*os.File, error) {
	file, err := os.CreateTemp("", "assize-import-*")
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot create a temporary file: %w", err).WithHint("set TMPDIR")
	}
	_ = os.Remove(file.Name()) // unlink the open file now, so that it disappears even if the process is killed
	if _, err = io.Copy(file, body); err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		return nil, errors.Join(problem.New(api.Unavailable, "the download of %s was interrupted: %w", source, err).WithHint("run the command again"), file.Close())
	}
	return file, nil
}
