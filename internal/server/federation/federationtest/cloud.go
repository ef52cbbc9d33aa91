// Package federationtest fakes the token services of AWS, Azure and Google Cloud. It
// verifies tokens with go-oidc and enforces the trust policies that the server prints.
package federationtest

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

// A Cloud is an HTTP handler that fakes AWS, Azure and Google Cloud. Each access token that it issues is the name of
// the identity.
type Cloud struct {
	Emulator http.Handler // if set, gets the AWS requests that are not denied

	mu         sync.Mutex
	verifier   *oidc.IDTokenVerifier
	policies   map[string][]string // by identity
	principals map[string]string   // by Google's federated token
	assumed    []string
}

// Register discovers the issuer and forgets all trust policies.
func (c *Cloud) Register(client *http.Client, issuer string) error {
	provider, err := oidc.NewProvider(oidc.ClientContext(context.Background(), client), issuer)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.verifier = provider.Verifier(&oidc.Config{SkipClientIDCheck: true}) // the policies check the audience
	c.policies, c.principals = map[string][]string{}, map[string]string{}
	return nil
}

// Trust replaces an identity's trust policies.
func (c *Cloud) Trust(identity string, documents ...string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.policies[identity] = documents
}

// Assumed returns the AWS roles that were assumed since its last call.
func (c *Cloud) Assumed() (roles []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	roles, c.assumed = c.assumed, nil
	return roles
}

type claims struct {
	Iss, Sub, Aud string
	Profile       string `json:"assize_profile"`
}

// verifyToken returns no claims for an invalid token.
func (c *Cloud) verifyToken(r *http.Request, field string) (t claims) {
	if token, err := c.verifier.Verify(r.Context(), r.FormValue(field)); err == nil {
		_ = token.Claims(&t)
	}
	return t
}

func (c *Cloud) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w.Header().Set("Content-Type", "application/json")
	switch p := r.URL.Path; {
	case p == "/":
		c.serveAWS(w, r)
	case strings.HasPrefix(p, "/v1/"):
		c.serveGoogle(w, r)
	case strings.HasSuffix(p, "/v2.0/.well-known/openid-configuration"):
		fmt.Fprintf(w, `{"issuer":"%[1]s/v2.0","authorization_endpoint":"%[1]s/oauth2/v2.0/authorize","token_endpoint":"%[1]s/oauth2/v2.0/token"}`,
			"https://"+r.Host+"/"+strings.Split(p, "/")[1])
	case strings.HasSuffix(p, "/oauth2/v2.0/token"):
		c.serveAzure(w, r)
	default:
		http.NotFound(w, r)
	}
}

func (c *Cloud) serveAWS(w http.ResponseWriter, r *http.Request) {
	role, t := r.FormValue("RoleArn"), c.verifyToken(r, "WebIdentityToken")
	if r.FormValue("Action") == "AssumeRoleWithWebIdentity" {
		if !slices.ContainsFunc(c.policies[role], t.satisfiesAWS) {
			http.Error(w, "<ErrorResponse><Error><Code>AccessDenied</Code><Message>Not authorized</Message></Error></ErrorResponse>", http.StatusForbidden)
			return
		}
		c.assumed = append(c.assumed, role)
	}
	w.Header().Del("Content-Type")
	if c.Emulator != nil {
		body := r.PostForm.Encode()
		r.Body, r.ContentLength = io.NopCloser(strings.NewReader(body)), int64(len(body))
		c.Emulator.ServeHTTP(w, r)
		return
	}
	fmt.Fprintf(w, `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>dummy</AccessKeyId>
		<SecretAccessKey>dummy</SecretAccessKey><SessionToken>%s</SessionToken><Expiration>%s</Expiration>
		</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`, role, expiryTime())
}

func expiryTime() string { return time.Now().Add(time.Hour).UTC().Format(time.RFC3339) }

func (t claims) satisfiesAWS(document string) bool {
	var policy struct {
		Statement [1]struct {
			Principal struct{ Federated string }
			Condition struct{ StringEquals, StringLike map[string]string }
		}
	}
	err := json.Unmarshal([]byte(document), &policy)
	_, site, _ := strings.Cut(t.Iss, "://")
	s := policy.Statement[0]
	like, _ := path.Match(s.Condition.StringLike[site+":sub"], t.Sub)
	return err == nil && like && s.Condition.StringEquals[site+":aud"] == t.Aud && strings.HasSuffix(s.Principal.Federated, ":oidc-provider/"+site)
}

func (t claims) satisfiesAzure(document string) bool {
	var f struct {
		Issuer, Subject string
		Audiences       []string
	}
	return json.Unmarshal([]byte(document), &f) == nil && f.Issuer == t.Iss && f.Subject == t.Sub && slices.Contains(f.Audiences, t.Aud)
}

func (c *Cloud) serveAzure(w http.ResponseWriter, r *http.Request) {
	client := r.FormValue("client_id")
	if r.FormValue("grant_type") != "client_credentials" || r.FormValue("client_assertion_type") != "urn:ietf:params:oauth:client-assertion-type:jwt-bearer" ||
		!slices.ContainsFunc(c.policies[client], c.verifyToken(r, "client_assertion").satisfiesAzure) {
		http.Error(w, `{"error":"invalid_client","error_description":"No matching federated credential"}`, http.StatusUnauthorized)
		return
	}
	fmt.Fprintf(w, `{"token_type":"Bearer","expires_in":3600,"access_token":%q}`, client)
}

func (c *Cloud) serveGoogle(w http.ResponseWriter, r *http.Request) {
	account, impersonate := strings.CutSuffix(path.Base(r.URL.Path), ":generateAccessToken")
	switch t := c.verifyToken(r, "subject_token"); {
	case impersonate && slices.Contains(c.policies[account], c.principals[r.Header.Get("Authorization")]):
		fmt.Fprintf(w, `{"accessToken":%q,"expireTime":%q}`, account, expiryTime())
	case impersonate:
		http.Error(w, `{"error":{"code":403,"status":"PERMISSION_DENIED","message":"Permission denied"}}`, http.StatusForbidden)
	case t.Aud == "" || t.Aud != r.FormValue("audience") || r.FormValue("grant_type") != "urn:ietf:params:oauth:grant-type:token-exchange":
		http.Error(w, `{"error":"invalid_grant","error_description":"Invalid token"}`, http.StatusBadRequest)
	default:
		pool, _, _ := strings.Cut(t.Aud, "/providers/")
		token := rand.Text()
		c.principals["Bearer "+token] = "principalSet:" + pool + "/attribute.profile/" + t.Profile
		fmt.Fprintf(w, `{"token_type":"Bearer","expires_in":3600,"access_token":%q}`, token)
	}
}
