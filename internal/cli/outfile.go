package cli

import (
	"errors"
	"io/fs"
	"os"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/cli/command"
	"github.com/assize-iac/assize/internal/support/problem"
)

// This file writes the output file named by -o.

// checkReplaceable refuses to overwrite the command's input, or any file except an earlier output of the
// same command, so that a typo destroys nothing irreplaceable (docs/reference/bundle.md#building). An
// empty file may be replaced.
func checkReplaceable(path, input, kind string, ours func([]byte) bool) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return command.WrapWriteError(path, err)
	}
	if from, err := os.Stat(input); err == nil && os.SameFile(info, from) {
		return problem.New(api.Invalid, "-o %s: would overwrite the policy itself", path).WithHint("name another file with -o")
	}
	if info.IsDir() {
		return problem.New(api.Invalid, "-o %s: is a directory", path).WithHint("name a file in it")
	}
	if !info.Mode().IsRegular() {
		return nil // a pipe or device, which stores nothing
	}
	data, err := os.ReadFile(path)
	if err != nil {
		return command.WrapWriteError(path, err)
	}
	if len(data) > 0 && !ours(data) {
		return problem.New(api.Invalid, "%s already exists and is not a %s; it was not overwritten", path, kind).
			WithHint("name another file with -o, or remove that one")
	}
	return nil
}
