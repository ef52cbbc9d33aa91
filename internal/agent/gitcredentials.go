package agent

import (
	"fmt"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/internal/runner"
)

// gitCredentialsVariable holds URLs with a user and password, for Git modules
// (docs/execution.md#private-git-modules). It is not passed on to the tool.
const gitCredentialsVariable = "ASSIZE_GIT_CREDENTIALS"

// withGitCredentials runs init with the stack's Git credentials, and explains a failure for lack of them.
func (j *job) withGitCredentials(initialise func() error) error {
	store, passwords, err := j.gitCredentials()
	if err != nil {
		return err
	}
	session := j.session
	if store != "" {
		j.redact(passwords)
		file := j.private("git-credentials")
		if err := os.WriteFile(file, []byte(store), 0o600); err != nil {
			return err
		}
		defer os.Remove(file)
		defer func(env []string) { session.Tool.Env = env }(session.Tool.Env)
		n, _ := strconv.Atoi(session.Tool.Getenv("GIT_CONFIG_COUNT"))
		env := append(slices.Clone(session.Tool.Env), "ASSIZE_GIT_STORE="+file, "GIT_CONFIG_COUNT="+strconv.Itoa(n+2))
		// The empty helper removes the host's, which would store the password.
		for i, helper := range []string{"", `store --file "$ASSIZE_GIT_STORE"`} {
			env = append(env, fmt.Sprintf("GIT_CONFIG_KEY_%d=credential.helper", n+i), fmt.Sprintf("GIT_CONFIG_VALUE_%d=%s", n+i, helper))
		}
		session.Tool.Env = env
	}
	var output runner.OutputHead
	output.Watch(session)
	err = initialise()
	session.Out, session.Err = j.log, j.log
	if err != nil && lacksGitCredentials(output.String()) {
		return fmt.Errorf("%w; a Git module needs valid credentials, so write https://USER:TOKEN@HOST to FILE and run: assize variable set %s %s --env --sensitive < FILE",
			err, j.Stack, gitCredentialsVariable)
	}
	return err
}

// gitCredentials returns the content of a file for git credential-store, and its passwords.
func (j *job) gitCredentials() (store string, passwords []string, err error) {
	for _, v := range j.Inputs.Variables {
		if !v.Env || v.Key != gitCredentialsVariable {
			continue
		}
		for _, entry := range strings.Fields(v.Value) {
			password := ""
			u, err := url.Parse(entry)
			if err == nil {
				password, _ = u.User.Password()
			}
			if password == "" || u.Host == "" || u.Scheme != "https" && u.Scheme != "http" {
				return "", nil, fmt.Errorf("invalid %s: each line must be https://USER:TOKEN@HOST, with special characters percent-encoded", gitCredentialsVariable)
			}
			store += (&url.URL{Scheme: u.Scheme, User: u.User, Host: u.Host}).String() + "\n"
			passwords = append(passwords, password)
		}
	}
	return store, passwords, nil
}

// lacksGitCredentials looks for Git's messages in a diagnostic, which the tool has wrapped and framed.
func lacksGitCredentials(output string) bool {
	text := strings.Join(strings.Fields(strings.ReplaceAll(output, "│", " ")), " ")
	return slices.ContainsFunc([]string{"could not read Username", "could not read Password", "Authentication failed for"},
		func(message string) bool { return strings.Contains(text, message) })
}
