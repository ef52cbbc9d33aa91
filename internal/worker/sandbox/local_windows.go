package sandbox

import (
	"context"
	"errors"
	"os"
)

var errUnsupported = errors.New("runs cannot execute on Windows: start the server or agent on Linux, or in WSL 2")

// Local refuses every operation on Windows.
type Local struct{}

func New(Options) *Local { return &Local{} }

func (*Local) Check(context.Context) error                       { return errUnsupported }
func (*Local) OpenWorkDir(string) (*os.Root, error)              { return nil, errUnsupported }
func (*Local) CheckDisk() error                                  { return nil }
func (*Local) RestrictsNetwork() bool                            { return false }
func (*Local) Enforcement() string                               { return errUnsupported.Error() }
func (*Local) Create(context.Context, Spec) error                { return errUnsupported }
func (*Local) Inspect(context.Context, string) (Status, error)   { return Status{}, errUnsupported }
func (*Local) Wait(context.Context, string) (Status, error)      { return Status{}, errUnsupported }
func (*Local) Interrupt(context.Context, string) (Status, error) { return Status{}, errUnsupported }
func (*Local) Delete(context.Context, string) error              { return errUnsupported }
func (*Local) List(context.Context) ([]string, error)            { return nil, errUnsupported }

func runSupervisor() error { return errUnsupported }
func runInit() error       { return errUnsupported }
