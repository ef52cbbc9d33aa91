package command

import (
	"io"
	"os"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/support/textfile"
)

// ReadEvidenceFile reads signed evidence or a public key, up to 16 MiB.
func ReadEvidenceFile(path string) ([]byte, error) {
	const limit = 16 << 20
	var data []byte
	f, err := os.Open(path)
	if err == nil {
		defer f.Close()
		data, err = io.ReadAll(io.LimitReader(f, limit+1))
	}
	if len(data) > limit {
		return nil, problem.New(api.TooLarge, "%s exceeds 16 MiB", path)
	}
	if err == nil {
		data, err = textfile.ToUTF8(data)
	}
	if err != nil {
		return nil, problem.New(api.Invalid, "cannot read %s: %w", path, err)
	}
	return data, nil
}
