// Package sandbox runs this binary in Linux namespaces with a private file system,
// a filtered network and resource limits.
//
// Each sandbox has three processes. A detached supervisor stays on the host, relays
// connections and enforces the time limit. Its child, init, builds the sandbox and is
// PID 1 in it. Init's child is the command, which has no privileges.
package sandbox

import (
	"fmt"
	"os"
	"time"

	"github.com/assize-iac/assize/internal/support/egress"
)

// WorkDir is the working directory in every confined sandbox.
const WorkDir = "/work"

// The limits that apply when Options or Spec set none.
const (
	DefaultMemory    = 4 << 30
	DefaultDisk      = 10 << 30
	DefaultCPUs      = 4
	DefaultProcesses = 1024
	DefaultTimeout   = 24 * time.Hour
)

// Network selects the destinations that a sandbox can reach.
type Network int

const (
	ServerOnly Network = iota // the sandbox reaches only the server, and has no DNS
	Public                    // the sandbox reaches the server, public addresses and Options.Allow
)

// A Spec describes one sandbox.
type Spec struct {
	Name  string
	Args  []string // the arguments with which this binary runs inside the sandbox
	Env   []string // environment variables that override the sandbox's defaults
	Stdin []byte   // the command's standard input, which is never written to disk
	// ReadOnly lists host paths to expose at the same path. If the server is root,
	// directories and their contents must be world-readable.
	ReadOnly []string
	Network  Network
	Timeout  time.Duration // after this time the command gets SIGTERM, and SIGKILL at most 30 seconds later
}

// Options configures all sandboxes of a Local.
type Options struct {
	Dir           string   // holds one directory per sandbox
	Hide          []string // host paths to hide even inside an exposed directory
	ServerHost    string   // the host:port that runs use for the server
	ServerAddress string   // the address that the server listens on; empty means ServerHost
	ServerProxy   bool     // reach the server through HTTPS_PROXY, if that applies to it
	Expose        []string // like Spec.ReadOnly, for every sandbox with the Public network
	Allow         egress.Rules
	Memory        int64 // bytes
	// The command gets SIGXFSZ if its files exceed Disk bytes, and SIGUSR1 if its files grow while less than DiskReserve
	// bytes are free. The command must then stop. If DiskReserve is 0, the reserve depends on the disk's size.
	Disk, DiskReserve int64
	CPUs              int
	Processes         int // processes and threads
	// Unconfined keeps only the clean environment, a separate working directory and
	// the time limit. Runs then dial ServerHost directly.
	Unconfined bool
}

// State is the life cycle stage of a sandbox.
type State string

const (
	Absent  State = "absent"
	Running State = "running"
	Exited  State = "exited"
)

// Status is the result of Inspect.
type Status struct {
	State       State  `json:"state"`
	ExitCode    int    `json:"exit_code"`        // 128+N for signal N
	Reason      string `json:"reason,omitempty"` // explains a failure to the user
	OutOfMemory bool   `json:"out_of_memory,omitempty"`
	OutOfDisk   bool   `json:"out_of_disk,omitempty"`
	PID         int    `json:"-"` // the running supervisor's PID; killing that process ends the sandbox
}

const (
	exitSetup  = 125
	exitKilled = 137
)

// config holds all settings of one sandbox. It passes from Create to the supervisor and on to init,
// and is never written to a file.
type config struct {
	Spec
	Options
	Path        string // the sandbox's directory
	Executable  string
	Cgroup      string   // the memory cgroup; if empty, init polls memory use
	CgroupCPU   bool     // the cgroup limits CPU too
	Nameservers []string // host:port
}

// argument is the first command-line argument when this binary is started as a sandbox's supervisor or init process.
const argument = "__sandbox"

// Main runs a sandbox's supervisor or init process if args, which is os.Args[1:], asks for that. Every binary that creates
// sandboxes must call Main first, because those processes are the same binary.
func Main(args []string) (code int, handled bool) {
	if len(args) != 2 || args[0] != argument {
		return 0, false
	}
	var err error
	switch args[1] {
	case "supervise":
		err = runSupervisor()
	case "init":
		err = runInit()
	case "check":
	default:
		return 0, false
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "cannot set up the sandbox:", err)
		return exitSetup, true
	}
	return 0, true
}
