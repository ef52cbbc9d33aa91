package unitrun

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// These constants name a run's temporary directory and its entries. The directory holds the
// shim (a link to this program), a link to the tool, and a socket.
const (
	shimPrefix = "assize-terragrunt-"
	toolLink   = ".tool"
	socketName = ".socket"
)

// A request is one call of the tool by Terragrunt. Its fields are bytes, because JSON strings would corrupt invalid UTF-8.
type request struct {
	Dir       []byte
	Args, Env [][]byte
}

type response struct {
	Out, Err []byte
	Exit     int
}

// IsShim reports whether Terragrunt has started this program as its tool; main must then call [RunShim].
func IsShim(args []string) bool {
	return len(args) > 0 && strings.HasPrefix(filepath.Base(filepath.Dir(args[0])), shimPrefix)
}

// RunShim forwards Terragrunt's call of the tool to the Assize process that started
// Terragrunt, prints the answer, and returns the exit code.
func RunShim(args []string) int {
	reply, err := forwardCall(filepath.Dir(args[0]), args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "assize: the run has ended:", err)
		return 1
	}
	_, _ = os.Stdout.Write(reply.Out)
	_, _ = os.Stderr.Write(reply.Err)
	return reply.Exit
}

func forwardCall(dir string, args []string) (reply response, err error) {
	if os.Getenv("TG_CTX_HOOK_NAME") != "" { // a hook that runs $TG_CTX_TF_PATH gets the real tool
		tool, err := os.Readlink(filepath.Join(dir, toolLink))
		if err != nil {
			return reply, err
		}
		return reply, syscall.Exec(tool, append([]string{tool}, args...), os.Environ())
	}
	here, err := syscall.Getwd()
	if err != nil {
		return reply, err
	}
	conn, err := net.Dial("unix", filepath.Join(dir, socketName))
	if err != nil {
		return reply, err
	}
	defer conn.Close()
	if err := json.NewEncoder(conn).Encode(request{[]byte(here), convertStrings[[]byte](args), convertStrings[[]byte](os.Environ())}); err != nil {
		return reply, err
	}
	err = json.NewDecoder(conn).Decode(&reply)
	return reply, err
}

func convertStrings[To, From string | []byte](texts []From) []To {
	converted := make([]To, len(texts))
	for i, text := range texts {
		converted[i] = To(text)
	}
	return converted
}
