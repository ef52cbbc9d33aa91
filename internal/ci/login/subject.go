package login

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"os"
	"strings"
)

// FindSubject returns the subject of the OIDC tokens with which the job logs in to a cloud, or "". A cloud that refuses
// a token rarely says which subject it saw. Call it after [Login.ConnectClouds].
func (l *Login) FindSubject(ctx context.Context, request TokenSource) string {
	if l.requestedPath != "" {
		token, _ := os.ReadFile(l.requestedPath) // without a token, there is no subject
		return readSubject(string(token))
	}
	if l.lookUp("AWS_ROLE_ARN") == "" && l.lookUp("ARM_USE_OIDC") != "true" && l.lookUp("GOOGLE_IDENTITY_PROVIDER") == "" {
		return ""
	}
	token := cmp.Or(l.environ[awsToken], l.environ[azureToken], l.environ[googleToken], l.environ[bitbucketToken])
	if token == "" && (l.onGitHub || InAzurePipelines(l.lookUp)) {
		token, _ = request(ctx, "assize") // the cloud's own request will report the failure
	}
	return readSubject(token)
}

// readSubject returns the claim sub of a JWT without verifying it, because it is only shown.
func readSubject(token string) string {
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	text, err := base64.RawURLEncoding.DecodeString(payload)
	var claims struct{ Sub string }
	if err != nil || json.Unmarshal(text, &claims) != nil {
		return ""
	}
	return claims.Sub
}
