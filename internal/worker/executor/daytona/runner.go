package daytona

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"mime/multipart"
	"net/http"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/executable"
	"github.com/assize-iac/assize/internal/support/problem"
	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/executor"
)

// These shell scripts install and start the runner. Daytona records the text of commands, so secrets are uploaded as files
// instead. Each script's first argument names a directory in $HOME.
const (
	prepareScript = `mkdir -p -m 700 "$HOME/$1"; cd "$HOME/$1"; pwd`

	// installScript downloads and verifies the runner. A retry can overlap the first try, so each try
	// has its own staging directory.
	installScript = `cd "$HOME/$1"; stage=$(mktemp -d stage.XXXXXX); trap "rm -rf $stage" EXIT
cat ca.pem /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt >$stage/ca.pem 2>/dev/null || true
curl -fgsS --cacert $stage/ca.pem --connect-timeout 10 --retry 15 --retry-delay 2 --retry-connrefused -o $stage/assize "$2"
sum=$(sha256sum <$stage/assize)
[ "$sum" = "$3  -" ] || { echo "the download has the wrong SHA-256 digest"; exit 1; }
chmod 500 $stage/assize; mv -f $stage/assize assize`

	// runScript starts the runner. Its mkdir fails the second time, so not even a duplicated request
	// starts two runners. Servers recognise a runner's session by this text, so changing it makes a
	// new server distrust the sessions of an old server.
	runScript = `cd "$HOME/$1"; mkdir work; cd work; timeout -s KILL $(($2 - $(date +%s))) ../assize ` + attempt.Argument + ` "$HOME/$1/bootstrap.json"`
)

// shellCommand returns a command that means the same in sh, bash and zsh.
func shellCommand(script string, args ...string) string {
	text := "sh -ec"
	for _, arg := range append([]string{script, "sh"}, args...) {
		text += " '" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
	}
	return text + " </dev/null"
}

func runCommand(s executor.Sandbox) string {
	return shellCommand(runScript, sandboxName(s), strconv.FormatInt(killTime(s).Unix(), 10))
}

func (box sandbox) toolboxURL(path string) string {
	return strings.TrimRight(box.ToolboxProxyURL, "/") + "/" + box.ID + path
}

type command struct {
	Command  string
	ExitCode *int // nil while the command runs
}

// readSession returns the runner's command if it has started, and whether its Daytona session exists. It also checks that
// the toolbox URL is secure, so it must precede every other toolbox request.
func (b *Backend) readSession(ctx context.Context, s executor.Sandbox, box sandbox) (runner *command, exists bool, err error) {
	if !secureURL(box.ToolboxProxyURL) {
		return nil, false, problem.New(api.Refused, "invalid toolbox URL from Daytona: must use HTTPS")
	}
	var session struct {
		SessionID string
		Commands  []command
	}
	switch err := b.callAPI(ctx, "GET", box.toolboxURL("/process/session/"+sandboxName(s)), nil, &session); {
	case hasStatus(err, http.StatusNotFound):
		return nil, false, nil
	case err != nil:
		return nil, false, err
	case session.SessionID != sandboxName(s):
	case len(session.Commands) == 0:
		return nil, true, nil
	case len(session.Commands) == 1 && session.Commands[0].Command == runCommand(s):
		return &session.Commands[0], true, nil
	}
	return nil, true, problem.New(api.Unavailable, "the runner's state is unknown: its Daytona session has unexpected commands")
}

// startRunner installs and starts the runner. It skips the steps that the Daytona session shows to be done, and never
// deletes the session, so it can be repeated.
func (b *Backend) startRunner(ctx context.Context, s executor.Sandbox, box sandbox, boot attempt.Bootstrap) error {
	return retryStep(ctx, func() error {
		runner, exists, err := b.readSession(ctx, s, box)
		if err != nil || runner != nil {
			return err
		}
		if !exists {
			if err := b.installRunner(ctx, s, box, boot); err != nil {
				return err
			}
			err := b.callAPI(ctx, "POST", box.toolboxURL("/process/session"), object{"sessionId": sandboxName(s)}, nil)
			if err != nil && !hasStatus(err, http.StatusConflict) {
				return err
			}
		}
		return b.callAPI(ctx, "POST", box.toolboxURL("/process/session/"+sandboxName(s)+"/exec"), object{"command": runCommand(s), "runAsync": true}, nil)
	})
}

// installRunner has the sandbox download the runner. It uploads the bootstrap token only after the
// download's digest is verified.
func (b *Backend) installRunner(ctx context.Context, s executor.Sandbox, box sandbox, boot attempt.Bootstrap) error {
	digest, errDigest := executable.Digest()
	document, errJSON := json.Marshal(boot)
	dir, err := b.executeCommand(ctx, box, shellCommand(prepareScript, sandboxName(s)))
	if err := cmp.Or(errDigest, errJSON, err); err != nil {
		return err
	}
	if err := b.uploadFile(ctx, box, dir+"/ca.pem", []byte(boot.CA+"\n")); err != nil {
		return err
	}
	source := strings.NewReplacer("GET ", boot.Server, "{attempt}", s.Attempt, "{digest}", digest).Replace(executable.Route)
	if _, err := b.executeCommand(ctx, box, shellCommand(installScript, sandboxName(s), source, digest)); err != nil {
		return err
	}
	return b.uploadFile(ctx, box, dir+"/bootstrap.json", document)
}

// executeCommand runs a command and returns the last line of its output.
func (b *Backend) executeCommand(ctx context.Context, box sandbox, text string) (string, error) {
	var out struct {
		ExitCode *int
		Result   string
	}
	if err := b.callAPI(ctx, "POST", box.toolboxURL("/process/execute"), object{"command": text, "timeout": 300}, &out); err != nil {
		return "", err
	}
	output := strings.TrimSpace(out.Result)
	if out.ExitCode == nil || *out.ExitCode != 0 {
		return "", problem.New(api.Refused, "cannot install the runner in the Daytona sandbox: %.200q", output).
			WithHint("ask the operator to check docs/operations/daytona.md#requirements")
	}
	return output[strings.LastIndexByte(output, '\n')+1:], nil
}

func (b *Backend) uploadFile(ctx context.Context, box sandbox, file string, content []byte) error {
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	part, _ := form.CreateFormFile("file", path.Base(file)) // writing to memory cannot fail
	_, _ = part.Write(content)
	_ = form.Close()
	return b.sendRequest(ctx, "POST", box.toolboxURL("/files/upload?path="+url.QueryEscape(file)), form.FormDataContentType(), body.Bytes(), nil)
}
