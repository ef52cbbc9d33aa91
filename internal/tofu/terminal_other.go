//go:build !linux && !darwin

package tofu

// shareTerminal does nothing on this system, because Windows lets every process of a console read from that console.
func shareTerminal(int) (stop func()) { return func() {} }
