package login

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	"github.com/assize-iac/assize/internal/support/problem"
)

func TestLoginsOfAzurePipelinesAndBitbucket(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost || r.Header.Get("Authorization") != "Bearer job-token" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		fmt.Fprintf(w, `{"oidcToken": "for-%s"}`, r.URL.Query().Get("serviceConnectionId"))
	}))
	defer server.Close()
	const (
		aws       = " EU_DEV_PLAN_AWS_ROLE_ARN=role"
		azure     = " EU_DEV_PLAN_ARM_CLIENT_ID=client"
		task      = " AZURESUBSCRIPTION_SERVICE_CONNECTION_ID=sc AZURESUBSCRIPTION_CLIENT_ID=of-task"
		jobToken  = " SYSTEM_ACCESSTOKEN=job-token"
		bitbucket = "BITBUCKET_BUILD_NUMBER=1"
	)
	pipelines := "SYSTEM_OIDCREQUESTURI=" + server.URL
	for _, c := range []struct {
		environ  string
		awsToken string
		exports  string // a part of the shell commands
		renews   bool
		hint     string
	}{
		{environ: pipelines + jobToken + task, exports: "ARM_ADO_PIPELINE_SERVICE_CONNECTION_ID=sc\nexport ARM_CLIENT_ID=of-task\nexport ARM_USE_OIDC=true"},
		{environ: pipelines + jobToken + task + aws, awsToken: "for-sc", renews: true},
		{environ: pipelines + jobToken + aws, awsToken: "for-", renews: true},
		{environ: pipelines + aws + " AWS_ID_TOKEN=given", awsToken: "given"},
		{environ: pipelines + task + azure + " AZURE_ID_TOKEN=given", exports: `ARM_OIDC_TOKEN="$AZURE_ID_TOKEN"`},
		{environ: pipelines + task, hint: "$(System.AccessToken)"},
		{environ: pipelines + jobToken + azure, hint: "service connection"},
		{environ: bitbucket + aws + " BITBUCKET_STEP_OIDC_TOKEN=of-step", awsToken: "of-step"},
		{environ: bitbucket + aws, hint: "oidc: true"},
		{environ: bitbucket + azure + " BITBUCKET_STEP_OIDC_TOKEN=of-step", hint: "ARM_CLIENT_SECRET"},
	} {
		l := mustRead(t, Plan, strings.Fields(c.environ)...)
		renewed, err := l.ConnectClouds(t.Context(), AzurePipelinesTokens(l.lookUp))
		if (err != nil) != (c.hint != "") || !strings.Contains(problem.Hint(err), c.hint) {
			t.Errorf("%s: got %v with the hint %q, want %q", c.environ, err, problem.Hint(err), c.hint)
		}
		if err != nil {
			continue
		}
		token, _ := os.ReadFile(l.lookUp("AWS_WEB_IDENTITY_TOKEN_FILE")) // without a login to AWS, there is no file
		commands, err := l.ShellCommands()
		if err != nil || string(token) != c.awsToken || (renewed != nil) != c.renews || !strings.Contains(commands, c.exports) {
			t.Errorf("%s: got the token %q, renewal %v and %v:\n%s", c.environ, token, renewed, err, commands)
		}
	}
}
