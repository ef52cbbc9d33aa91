package login

import (
	"cmp"
	"context"
	"encoding/json"
	"os"
	"path/filepath"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/atomicfile"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The environment variables that hold a GitLab job's OIDC tokens. The tokens are valid until the job's time limit.
const (
	awsToken    = "AWS_ID_TOKEN"
	azureToken  = "AZURE_ID_TOKEN"
	googleToken = "GOOGLE_ID_TOKEN"
)

// bitbucketToken holds the one OIDC token of a step in Bitbucket Pipelines.
const bitbucketToken = "BITBUCKET_STEP_OIDC_TOKEN"

// renewalInterval allows for several failed requests, because a token of GitHub lasts five minutes.
const renewalInterval = time.Minute

// A TokenSource requests a new OIDC token of a job in GitHub Actions or Azure Pipelines.
type TokenSource func(ctx context.Context, audience string) (string, error)

// A TokenFile holds the OIDC token with which a cloud's SDK renews its credentials.
type TokenFile struct {
	Path    string
	Request TokenSource
}

// ConnectClouds adds the variables and files with which the SDKs log in, and renew their own
// credentials. It returns the file that the caller must keep renewing, or nil.
func (l *Login) ConnectClouds(ctx context.Context, request TokenSource) (*TokenFile, error) {
	if err := cmp.Or(l.connectAzure(), l.connectGoogle(), l.connectAWS()); err != nil {
		return nil, err
	}
	if l.requestedPath == "" {
		return nil, nil
	}
	file := &TokenFile{Path: l.requestedPath, Request: request}
	return file, file.renew(ctx)
}

func (l *Login) connectAWS() error {
	if l.exported["AWS_ROLE_ARN"].Value == "" {
		return nil
	}
	// Clear any access keys, because the AWS SDKs would use them instead of the OIDC role.
	for _, name := range []string{"AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"} {
		l.Set(name, "")
	}
	if l.onGitHub {
		region := cmp.Or(l.exported["AWS_REGION"].Value, l.exported["AWS_DEFAULT_REGION"].Value, l.environ["AWS_REGION"])
		l.Set("AWS_REGION", region)
		l.Set("AWS_DEFAULT_REGION", region)
		l.Set("AWS_ROLE_SESSION_NAME", cmp.Or(l.lookUp("AWS_ROLE_SESSION_NAME"), "GitHubActions"))
	}
	path, err := l.saveJobToken(awsToken)
	l.Set("AWS_WEB_IDENTITY_TOKEN_FILE", path)
	return err
}

func (l *Login) connectAzure() error {
	if l.hasOtherAzureLogin() {
		return nil
	}
	if connection := l.findServiceConnection(); connection != "" {
		return l.useServiceConnection(connection)
	}
	if l.exported["ARM_CLIENT_ID"].Value == "" {
		return nil
	}
	l.Set("ARM_USE_OIDC", "true")
	if l.onGitHub { // on GitHub, the Azure provider and backend request their OIDC tokens themselves
		return nil
	}
	token, err := l.readJobToken(azureToken)
	l.exported["ARM_OIDC_TOKEN"] = Variable{Name: "ARM_OIDC_TOKEN", Value: token, Source: azureToken}
	return err
}

// hasOtherAzureLogin reports whether the client logs in without OIDC.
func (l *Login) hasOtherAzureLogin() bool {
	secret := cmp.Or(l.lookUp("ARM_CLIENT_SECRET"), l.lookUp("ARM_CLIENT_CERTIFICATE"), l.lookUp("ARM_CLIENT_CERTIFICATE_PATH"))
	return secret != "" || l.lookUp("ARM_USE_MSI") == "true"
}

// connectGoogle does nothing on GitHub, where the workflow calls Google's action.
func (l *Login) connectGoogle() error {
	provider := l.exported["GOOGLE_IDENTITY_PROVIDER"].Value
	if provider == "" || l.onGitHub {
		return nil
	}
	tokenPath, err := l.saveJobToken(googleToken)
	if err != nil {
		return err
	}
	account := map[string]any{
		"type":               "external_account",
		"audience":           "//iam.googleapis.com/" + provider,
		"subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
		"token_url":          "https://sts.googleapis.com/v1/token",
		"credential_source":  map[string]string{"file": tokenPath},
	}
	if email := l.lookUp("GOOGLE_SERVICE_ACCOUNT"); email != "" {
		account["service_account_impersonation_url"] = "https://iamcredentials.googleapis.com/v1/projects/-/serviceAccounts/" + email + ":generateAccessToken"
	}
	text, _ := json.Marshal(account) // cannot fail: the value holds only strings
	path, err := l.saveFile("credentials.json", text)
	l.Set("GOOGLE_APPLICATION_CREDENTIALS", path)
	return err
}

// readJobToken returns the token that the service has given the job for a cloud.
func (l *Login) readJobToken(name string) (string, error) {
	if l.environ[name] != "" {
		return l.environ[name], nil
	}
	hint := "add it to the job's id_tokens, with the cloud's audience (docs/guides/ci.md#add-credentials)"
	switch onBitbucket := l.environ["BITBUCKET_BUILD_NUMBER"] != ""; {
	case InAzurePipelines(l.lookUp):
		hint = "run the step as a task AzureCLI with a service connection (docs/guides/azure-pipelines.md#add-credentials)"
	case onBitbucket && name == azureToken:
		hint = "Azure cannot trust Bitbucket's subjects, which differ for each step, so add ARM_CLIENT_SECRET to the login"
	case onBitbucket && l.environ[bitbucketToken] != "":
		return l.environ[bitbucketToken], nil
	case onBitbucket:
		hint = "set oidc: true on the step (docs/guides/bitbucket-pipelines.md#add-credentials)"
	}
	return "", problem.New(api.Invalid, "the login needs an OIDC token in %s", name).WithHint("%s", hint)
}

// saveJobToken returns the file with the job's token for a cloud. If the job must request its tokens, the file is still empty.
func (l *Login) saveJobToken(name string) (path string, err error) {
	if l.onGitHub || InAzurePipelines(l.lookUp) && l.environ[name] == "" {
		if l.requestedPath == "" {
			l.requestedPath, err = l.saveFile(name, nil)
		}
		return l.requestedPath, err
	}
	token, err := l.readJobToken(name)
	if err != nil {
		return "", err
	}
	return l.saveFile(name, []byte(token))
}

// saveFile writes a private file outside the checkout. The runners of GitHub and Azure delete it with the job.
func (l *Login) saveFile(name string, content []byte) (path string, _ error) {
	dir, err := os.MkdirTemp(cmp.Or(l.environ["RUNNER_TEMP"], l.environ["AGENT_TEMPDIRECTORY"]), "assize-login-")
	if err != nil {
		return "", err
	}
	path = filepath.Join(dir, name)
	return path, os.WriteFile(path, content, 0o600)
}

func (f TokenFile) renew(ctx context.Context) error {
	token, err := f.Request(ctx, "sts.amazonaws.com")
	if err != nil {
		return err
	}
	return atomicfile.Write(f.Path, 0o600, []byte(token))
}

// KeepRenewing replaces the token every [renewalInterval] until the file is deleted. It checks at each tick.
func (f TokenFile) KeepRenewing(ctx context.Context, ticks <-chan time.Time) {
	var renewed time.Time
	for now := range ticks {
		if _, err := os.Stat(f.Path); err != nil {
			return
		}
		if renewed.IsZero() {
			renewed = now
		}
		if now.Sub(renewed) >= renewalInterval {
			renewed = now
			_ = f.renew(ctx) // the former token stays, and the next interval tries again
		}
	}
}
