package job

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/runner/cloudrun"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// withGitCredentials calls initialise with access to private Git modules. If initialise fails for lack of access, the
// error says how to grant it.
func (w *stackWorkspace) withGitCredentials(initialise func() error) error {
	store, passwords, err := w.gitCredentials()
	if err != nil {
		return err
	}
	defer w.stack.Env.BeginScope()()
	if store != "" {
		w.addSecrets(passwords)
		file := w.privatePath("git-credentials")
		if err := os.WriteFile(file, []byte(store), 0o600); err != nil {
			return err
		}
		defer os.Remove(file)
		w.stack.Env.Export("ASSIZE_GIT_STORE=" + file)
		w.addGitConfig("credential.helper", "") // removes the host's helper, which would store the password
		w.addGitConfig("credential.helper", `store --file "$ASSIZE_GIT_STORE"`)
	}
	stop, err := w.startModuleRelay()
	if err != nil {
		return err
	}
	defer stop()
	var output cloudrun.OutputHead
	console := &w.stack.Console
	console.Out, console.Err = output.Watch(console.Out, console.Err)
	err = initialise()
	console.Out, console.Err = w.log, w.log
	if err != nil {
		return w.explainGitFailure(err, output.String())
	}
	return nil
}

func (w *stackWorkspace) addGitConfig(key, value string) {
	n, _ := strconv.Atoi(w.getenv("GIT_CONFIG_COUNT"))
	w.stack.Env.Export(fmt.Sprintf("GIT_CONFIG_COUNT=%d", n+1), fmt.Sprintf("GIT_CONFIG_KEY_%d=%s", n, key), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", n, value))
}

// explainGitFailure adds advice to err if the tool's output shows that Git could not read a private module. It first
// removes the line breaks and the frame that the tool puts around Git's messages.
func (w *stackWorkspace) explainGitFailure(err error, output string) error {
	text := strings.Join(strings.Fields(strings.ReplaceAll(output, "│", " ")), " ")
	mentions := func(messages ...string) bool {
		return slices.ContainsFunc(messages, func(message string) bool { return strings.Contains(text, message) })
	}
	unauthenticated := mentions("could not read Username", "could not read Password", "Authentication failed for")
	module := w.failedForgeModule(text)
	switch {
	case w.Inputs.SSHKey != "" && mentions("Host key verification failed"):
		return withAdvice(err, "the SSH host key of a module's host is unknown or has changed, so run ssh-keyscan HOST > FILE, "+
			"check the fingerprints that ssh-keygen -lf FILE prints with the host's operator, and run: assize variable set %s %s --env < FILE", w.Stack, knownHostsVariable)
	case module != "" && (unauthenticated || mentions("Could not read from remote repository", "cannot run ssh", "Repository not found", "unable to access")):
		return withAdvice(err, "to read a private module, the forge's App or account needs access to it, and an organisation administrator must run: assize repo allow %s %s",
			w.Repository.Name, module)
	case unauthenticated:
		return withAdvice(err, "a Git module needs valid credentials, so write https://USER:TOKEN@HOST to FILE and run: assize variable set %s %s --env --sensitive < FILE",
			w.Stack, attempt.GitCredentialsVariable)
	}
	return err
}

// gitCredentials returns the content of a file for git credential-store, and its passwords.
func (w *stackWorkspace) gitCredentials() (store string, passwords []string, err error) {
	for _, v := range w.Inputs.Variables {
		if !v.Env || v.Key != attempt.GitCredentialsVariable {
			continue
		}
		for _, entry := range strings.Fields(v.Value) {
			password := ""
			u, err := url.Parse(entry)
			if err == nil {
				password, _ = u.User.Password()
			}
			if password == "" || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
				return "", nil, fmt.Errorf("invalid %s: each line must be https://USER:TOKEN@HOST, with special characters percent-encoded", attempt.GitCredentialsVariable)
			}
			store += (&url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host}).String() + "\n"
			passwords = append(passwords, password)
		}
	}
	return store, passwords, nil
}
