package federation

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/assize-iac/assize/internal/worker/attempt"
	"github.com/assize-iac/assize/internal/worker/workload"
)

// Endpoints are the base URLs of the clouds' token services. Only the operator may set
// them, because they receive apply tokens.
type Endpoints struct{ AWS, Azure, GoogleSTS, GoogleIAM string }

// Credential returns a source's credential for a phase, without a token.
func (e Endpoints) Credential(s workload.Source, phase workload.Phase) attempt.Credential {
	c := attempt.Credential{Cloud: s.Cloud, Alias: s.Alias, Identity: s.Identities[phase], Tenant: s.Tenant, Vault: s.Vault}
	if s.Cloud == workload.GCP {
		c.Provider, c.TokenURL = s.ProviderAudience(), e.GoogleSTS+"/v1/token"
		if c.Identity != "" {
			c.ImpersonationURL = e.GoogleIAM + "/v1/projects/-/serviceAccounts/" + c.Identity + ":generateAccessToken"
		}
	}
	return c
}

// A denial is a cloud's decision against a token, as opposed to a failure to decide.
type denial struct{ error }

// exchangeToken trades the token for cloud credentials, and discards them.
func (e Endpoints) exchangeToken(ctx context.Context, c attempt.Credential) (err error) {
	const scope = "https://www.googleapis.com/auth/cloud-platform"
	postForm := func(address string, form url.Values) (string, error) {
		return postForToken(ctx, address, http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}, form.Encode(), c.Token)
	}
	switch c.Cloud {
	case workload.AWS:
		_, err = postForm(e.AWS+"/", url.Values{"Action": {"AssumeRoleWithWebIdentity"}, "Version": {"2011-06-15"},
			"RoleArn": {c.Identity}, "RoleSessionName": {"assize-verification"}, "DurationSeconds": {"900"}, "WebIdentityToken": {c.Token}})
		return err
	case workload.Azure:
		_, err = postForm(e.Azure+"/"+c.Tenant+"/oauth2/v2.0/token", url.Values{"grant_type": {"client_credentials"}, "client_id": {c.Identity},
			"scope": {"https://management.azure.com/.default"}, "client_assertion": {c.Token},
			"client_assertion_type": {"urn:ietf:params:oauth:client-assertion-type:jwt-bearer"}})
		return err
	}
	federated, err := postForm(c.TokenURL, url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:token-exchange"}, "audience": {c.Provider},
		"scope": {scope}, "requested_token_type": {"urn:ietf:params:oauth:token-type:access_token"},
		"subject_token": {c.Token}, "subject_token_type": {"urn:ietf:params:oauth:token-type:jwt"}})
	if err == nil {
		_, err = postForToken(ctx, c.ImpersonationURL, http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + federated}},
			`{"scope":["`+scope+`"],"lifetime":"300s"}`, federated)
	}
	return err
}

// A response holds the fields of AWS's XML, of OAuth and of Google's APIs.
type response struct {
	Token       string          `xml:"AssumeRoleWithWebIdentityResult>Credentials>SessionToken" json:"access_token"`
	GoogleToken string          `xml:"-" json:"accessToken"`
	Code        string          `xml:"Error>Code" json:"status"`
	Message     string          `xml:"Error>Message" json:"message"`
	Description string          `xml:"-" json:"error_description"`
	Error       json.RawMessage `xml:"-" json:"error"` // a code, or an object with a status and a message
}

// postForToken returns the response's access token. Its errors omit the request's secret.
func postForToken(ctx context.Context, address string, header http.Header, body, secret string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, address, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	req.Header = header
	client := http.Client{Timeout: 15 * time.Second, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	res, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer res.Body.Close()
	var r response
	text, err := io.ReadAll(io.LimitReader(res.Body, 1<<20))
	if err != nil || json.Unmarshal(text, &r) != nil && xml.Unmarshal(text, &r) != nil {
		return "", fmt.Errorf("unreadable response with status %d", res.StatusCode)
	}
	if token := cmp.Or(r.Token, r.GoogleToken); res.StatusCode == http.StatusOK && token != "" {
		return token, nil
	}
	if json.Unmarshal(r.Error, &r.Code) != nil {
		// The error is not a string, so decode it as an object. If that fails too, the response has no error code and
		// does not count as a denial.
		_ = json.Unmarshal(slices.Clone(r.Error), &r)
	}
	reason := strings.ReplaceAll(cmp.Or(r.Code, res.Status)+": "+cmp.Or(r.Message, r.Description, "no credentials in the response"), secret, "(token)")
	err = fmt.Errorf("%.400s", strings.Join(strings.FieldsFunc(reason, unicode.IsControl), " "))
	if res.StatusCode/100 == 4 && slices.Contains([]string{"AccessDenied", "PERMISSION_DENIED", "invalid_client", "invalid_grant", "invalid_request", "unauthorized_client"}, r.Code) {
		return "", denial{err}
	}
	return "", err
}
