package job

import (
	"cmp"
	"crypto/rand"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/worker/attempt"
)

// A moduleRelay stands in for the repository's forge while init runs. It passes fetches on
// to the server, which holds the credentials. If the server does not relay a repository,
// Git is redirected to the forge, where the stack's own credentials apply.
type moduleRelay struct {
	server *client
	forge  string // the forge's URL
}

// startModuleRelay points Git at a new relay. The caller restores the tool's environment.
func (w *stackWorkspace) startModuleRelay() (stop func(), err error) {
	if w.Repository == nil || !w.Repository.RelaysModules {
		return func() {}, nil
	}
	forge, err := url.Parse(w.Repository.Forge)
	if err != nil {
		return nil, err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	// The relay's URL includes a secret, because without a sandbox, other processes share the loopback interface.
	secret := rand.Text()
	w.addSecrets([]string{secret})
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.StripPrefix("/"+secret, moduleRelay{w.server, w.Repository.Forge})}
	// Ignore the error: if the relay stops serving, Git reports that it cannot fetch the module.
	go func() { _ = server.Serve(listener) }()

	base := "url.http://" + listener.Addr().String() + "/" + secret
	w.addGitConfig(base+"/.insteadOf", w.Repository.Forge+"/")
	if w.Inputs.SSHKey == "" && w.getenv("GIT_SSH_COMMAND") == "" && w.getenv("SSH_AUTH_SOCK") == "" {
		for _, user := range []string{"git@", "gitea@", ""} {
			host := user + forge.Hostname()
			w.addGitConfig(base+"/.insteadOf", "ssh://"+host+"/")
			w.addGitConfig(base+"/:.insteadOf", "ssh://"+host+":")
			w.addGitConfig(base+"/.insteadOf", host+":")
		}
	}
	if direct := cmp.Or(w.getenv("no_proxy"), w.getenv("NO_PROXY")); direct != "*" {
		w.stack.Env.Export("no_proxy=" + strings.TrimPrefix(direct+",127.0.0.1", ","))
	}
	return func() { _ = server.Close() }, nil
}

var (
	// sshPort matches the port of an SSH module source, which stays at the start of the path when Git rewrites the URL.
	sshPort = lazy.Regexp(`^/:\d*`)
	// fetchPath matches the requests of git fetch. It captures OWNER/NAME, with any subgroups, and the Git service. It
	// rejects names that consist only of dots.
	fetchPath = lazy.Regexp(`^/+([\w-][\w.-]*(?:/\.*[\w-][\w.-]*)+)/+(info/refs\?service=git-upload-pack|git-upload-pack)$`)
)

func (m moduleRelay) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := sshPort().ReplaceAllString(r.URL.RequestURI(), "")
	match := fetchPath().FindStringSubmatch(path)
	if match == nil {
		http.Redirect(w, r, m.forge+path, http.StatusTemporaryRedirect)
		return
	}
	// Read one byte over the limit, so that the server refuses an oversized request.
	body, err := io.ReadAll(io.LimitReader(r.Body, attempt.ModuleRequestMax+1))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	route, mediaType := attempt.ModuleRefsRoute, "application/x-git-upload-pack-advertisement"
	if match[2] == "git-upload-pack" {
		route, mediaType = attempt.ModulePackRoute, "application/x-git-upload-pack-result"
	}
	started := false
	_, err = m.server.tryRequest(r.Context(), request{route: route, name: match[1], body: newSection(body),
		header: http.Header{"Git-Protocol": r.Header["Git-Protocol"], "Content-Encoding": r.Header["Content-Encoding"]},
		receive: func(response io.Reader) error {
			started = true
			w.Header().Set("Content-Type", mediaType)
			_, err := io.Copy(w, response)
			return err
		}})
	switch {
	case err == nil:
	case started:
		panic(http.ErrAbortHandler)
	case hasStatus(err, http.StatusNotFound):
		http.Redirect(w, r, m.forge+path, http.StatusTemporaryRedirect)
	default:
		http.Error(w, err.Error(), http.StatusBadGateway) // Git prints the text
	}
}

// failedForgeModule returns OWNER/NAME if init failed to download a repository on the run's forge.
func (w *stackWorkspace) failedForgeModule(output string) string {
	if w.Repository == nil {
		return ""
	}
	forge, err := url.Parse(w.Repository.Forge)
	if err != nil || forge.Host == "" {
		return ""
	}
	source := regexp.MustCompile(`(?i)error downloading '[^' ]*[/@]` + regexp.QuoteMeta(forge.Hostname()) +
		`(?::\d+)?(?:` + regexp.QuoteMeta(forge.Path) + `)?[:/](\w[\w.-]*(?:/[\w.-]+)+)`)
	if match := source.FindStringSubmatch(output); match != nil {
		return strings.TrimSuffix(match[1], ".git")
	}
	return ""
}
