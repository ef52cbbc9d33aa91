package login

import (
	"cmp"
	"context"
	"net/http"
	"net/url"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/forge/forgehttp"
	"github.com/assize-iac/assize/internal/support/problem"
)

// The variables with which a job of Azure Pipelines requests OIDC tokens. The task AzureCLI sets the last one.
const (
	requestURLVariable     = "SYSTEM_OIDCREQUESTURI"
	accessTokenVariable    = "SYSTEM_ACCESSTOKEN"
	taskConnectionVariable = "AZURESUBSCRIPTION_SERVICE_CONNECTION_ID"
)

const connectionVariable = "ARM_ADO_PIPELINE_SERVICE_CONNECTION_ID"

// InAzurePipelines reports whether a job can request OIDC tokens from Azure Pipelines.
func InAzurePipelines(getenv func(string) string) bool { return getenv(requestURLVariable) != "" }

func checkAccessToken(getenv func(string) string) error {
	if getenv(accessTokenVariable) == "" {
		return problem.New(api.Invalid, "the login needs the job's token in %s", accessTokenVariable).
			WithHint("add %s: $(System.AccessToken) to the step's env (docs/guides/azure-pipelines.md#add-credentials)", accessTokenVariable)
	}
	return nil
}

// AzurePipelinesTokens returns the source of a job's OIDC tokens. They are for the service connection of the running
// task, or without one for the pipeline. Their audience cannot be chosen.
func AzurePipelinesTokens(getenv func(string) string) TokenSource {
	return func(ctx context.Context, _ string) (string, error) {
		if err := checkAccessToken(getenv); err != nil {
			return "", err
		}
		query := url.Values{"api-version": {"7.1-preview.1"}}
		if connection := getenv(taskConnectionVariable); connection != "" {
			query.Set("serviceConnectionId", connection)
		}
		token := getenv(accessTokenVariable)
		service := forgehttp.JSONAPI{
			Product: "Azure Pipelines",
			HTTP:    forgehttp.Client(&forgehttp.Transport{Next: http.DefaultTransport}),
			Header:  http.Header{"Authorization": {"Bearer " + token}, "X-Tfs-Fedauthredirect": {"Suppress"}},
			Token:   token,
		}
		var response struct{ OIDCToken string }
		err := forgehttp.Retry(ctx, func() error {
			_, err := service.Call(ctx, http.MethodPost, getenv(requestURLVariable)+"?"+query.Encode(), map[string]any{}, &response)
			return err
		})
		if err == nil && response.OIDCToken == "" {
			return "", problem.New(api.Unavailable, "Azure Pipelines returned no OIDC token")
		}
		return response.OIDCToken, err
	}
}

// findServiceConnection returns the ID of the service connection with which the job logs in to Azure, or "".
func (l *Login) findServiceConnection() string {
	if !InAzurePipelines(l.lookUp) || l.environ[azureToken] != "" {
		return ""
	}
	return cmp.Or(l.lookUp(connectionVariable), l.environ[taskConnectionVariable])
}

// useServiceConnection lets the Azure provider and backend request their own tokens, so that they outlast the first one.
func (l *Login) useServiceConnection(id string) error {
	l.Set(connectionVariable, id)
	l.Set("ARM_USE_OIDC", "true")
	for name, ofTask := range map[string]string{"ARM_CLIENT_ID": "AZURESUBSCRIPTION_CLIENT_ID", "ARM_TENANT_ID": "AZURESUBSCRIPTION_TENANT_ID"} {
		if l.lookUp(name) == "" && l.environ[ofTask] != "" {
			l.Set(name, l.environ[ofTask])
		}
	}
	return checkAccessToken(l.lookUp)
}
