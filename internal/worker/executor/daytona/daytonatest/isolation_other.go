//go:build !linux

package daytonatest

import "syscall"

func isolationAttributes() *syscall.SysProcAttr { return nil }
