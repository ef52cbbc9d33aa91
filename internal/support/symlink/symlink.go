// Package symlink creates symbolic links, and explains the privilege that Windows requires for them.
package symlink

import (
	"errors"
	"os"
	"syscall"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

// errPrivilegeNotHeld is ERROR_PRIVILEGE_NOT_HELD of Windows. No other system has an error with that number.
const errPrivilegeNotHeld = syscall.Errno(1314)

// Create is [os.Symlink] with the errors of [Explain].
func Create(target, link string) error { return Explain(os.Symlink(target, link)) }

// Explain adds the remedy to the error of a link that the user may not create. It returns any other error unchanged.
func Explain(err error) error {
	if !errors.Is(err, errPrivilegeNotHeld) {
		return err
	}
	// The remedy is part of the message and not a hint, because callers replace hints.
	return problem.New(api.Unavailable, "Windows allows symbolic links only in Developer Mode, so turn that on in its settings, or run as an administrator: %w", err)
}
