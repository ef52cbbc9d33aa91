package cluster

import (
	"errors"
	"os/exec"
)

// [Find] returns an error on Windows, so the functions in this file are never called.

func (user) impersonate(cmd *exec.Cmd) { cmd.Err = errors.ErrUnsupported }

func detachProcess(cmd *exec.Cmd) { cmd.Err = errors.ErrUnsupported }
