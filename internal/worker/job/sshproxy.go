package job

import (
	"cmp"
	"os"
	"slices"
	"strings"

	"github.com/assize-iac/assize/internal/worker/attempt"
)

// withSSHProxy runs a step in which Git's SSH connections use the run's HTTPS_PROXY.
func (w *stackWorkspace) withSSHProxy(download func() error) error {
	command := w.getenv("GIT_SSH_COMMAND")
	if cmp.Or(w.getenv("HTTPS_PROXY"), w.getenv("https_proxy")) == "" || !takesProxyOption(command) {
		return download()
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	defer w.stack.Env.BeginScope()()
	// Pass this program's path in ASSIZE_SSH_PROXY. The shell that ssh starts for ProxyCommand expands the variable, so
	// the path needs no quoting.
	command += ` -o 'ProxyCommand="$ASSIZE_SSH_PROXY" ` + attempt.ConnectArgument + ` %h %p'`
	w.stack.Env.Export("GIT_SSH_COMMAND="+command, "ASSIZE_SSH_PROXY="+self)
	return download()
}

// takesProxyOption reports whether a ProxyCommand option can be added to a GIT_SSH_COMMAND. That is not so for a wrapper
// around ssh, or for a command whose options may already choose a proxy or a jump host.
func takesProxyOption(command string) bool {
	words := strings.Fields(command)
	return len(words) > 0 && words[0] == "ssh" && !slices.ContainsFunc(words, func(word string) bool {
		return strings.HasPrefix(word, "-F") || strings.HasPrefix(word, "-J") || strings.Contains(strings.ToLower(word), "proxy")
	})
}
