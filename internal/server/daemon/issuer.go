package daemon

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/control"
	"github.com/assize-iac/assize/internal/server/federation"
	"github.com/assize-iac/assize/internal/support/problem"
)

// IssuerSettings configure workload identity (docs/reference/cloud-credentials.md#the-issuer).
type IssuerSettings control.IssuerOptions

func defaultIssuerSettings() IssuerSettings {
	return IssuerSettings{Rotation: 90 * 24 * time.Hour, Endpoints: federation.Endpoints{AWS: "https://sts.amazonaws.com",
		Azure: "https://login.microsoftonline.com", GoogleSTS: "https://sts.googleapis.com", GoogleIAM: "https://iamcredentials.googleapis.com"}}
}

func (s *IssuerSettings) flagTable() []Setting {
	return []Setting{
		{Flag: "workload-issuer", Variable: "ASSIZE_WORKLOAD_ISSUER", Value: textValue{&s.URL, "URL"}, Meaning: "issuer of the tokens that runs exchange for cloud credentials", Default: "the server's URL"},
		{Flag: "workload-key-rotation", Variable: "ASSIZE_WORKLOAD_KEY_ROTATION", Value: durationValue{&s.Rotation}, Meaning: "time between rotations of the issuer's key; 0 disables them"},
		{Flag: "aws-sts-url", Variable: "ASSIZE_AWS_STS_URL", Value: textValue{&s.AWS, "URL"}, Meaning: "AWS STS endpoint for verifying credential profiles"},
		{Flag: "azure-login-url", Variable: "ASSIZE_AZURE_LOGIN_URL", Value: textValue{&s.Azure, "URL"}, Meaning: "Microsoft Entra endpoint for verifying credential profiles"},
		{Flag: "gcp-sts-url", Variable: "ASSIZE_GCP_STS_URL", Value: textValue{&s.GoogleSTS, "URL"}, Meaning: "Google Cloud STS endpoint for verification and runs"},
		{Flag: "gcp-iam-url", Variable: "ASSIZE_GCP_IAM_URL", Value: textValue{&s.GoogleIAM, "URL"}, Meaning: "Google Cloud IAM Credentials endpoint for verification and runs"},
	}
}

func (s *IssuerSettings) validate() error {
	if s.Rotation != 0 && s.Rotation < 48*time.Hour {
		return problem.New(api.Invalid, "invalid --workload-key-rotation %s: must be 0 or at least 48h", s.Rotation).WithHint("assize server --help")
	}
	for _, setting := range s.flagTable() {
		url, ok := setting.Value.(textValue)
		if !ok || url.to == &s.URL && s.URL == "" {
			continue
		}
		if *url.to = strings.TrimRight(*url.to, "/"); !mirrorURL(*url.to) || strings.ContainsAny(*url.to, "?#' ") {
			return problem.New(api.Invalid, "invalid --%s: must be an https:// URL without credentials or a query", setting.Flag).WithHint("assize server --help")
		}
	}
	return nil
}

func (s *Server) startIssuer(ctx context.Context) {
	o := control.IssuerOptions(s.settings.Workload)
	o.URL = cmp.Or(o.URL, s.URL())
	s.control.ConfigureIssuer(o)
	s.repeatTask(ctx, "rotate the issuer's keys", 10*time.Minute, s.control.MaintainIssuerKeys)
}
