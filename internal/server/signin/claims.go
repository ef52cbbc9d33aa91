package signin

import (
	"cmp"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/server/postgres"
	"github.com/assize-iac/assize/internal/support/problem"
)

// claims are those of a verified ID token or a userinfo response.
type claims map[string]any

const groupsMax = 10_000

func (c claims) stringClaim(name string) string {
	text, _ := c[name].(string)
	return text
}

// emailVerified reports whether the email address is verified, and whether the claims say so at all.
// Entra ID sends xms_edov instead of email_verified. Some providers quote booleans.
func (c claims) emailVerified() (verified, stated bool) {
	for _, name := range []string{"email_verified", "xms_edov"} {
		if value := c[name]; value != nil && c.stringClaim("email") != "" {
			return value == true || value == "true" || value == "1", true
		}
	}
	return false, false
}

// findClaim returns a claim by its name or by a dotted path, such as Keycloak's realm_access.roles.
func (c claims) findClaim(name string) any {
	if value, ok := c[name]; ok {
		return value
	}
	first, rest, _ := strings.Cut(name, ".")
	if nested, ok := c[first].(map[string]any); ok {
		return claims(nested).findClaim(rest)
	}
	return nil
}

// isOverflowed reports whether the claim was replaced by a reference, as Entra ID does above 200 groups.
func (c claims) isOverflowed(name string) bool { return c.findClaim("_claim_names."+name) != nil }

// readGroups reads a list of strings or one string. Providers omit the claim for a user without groups.
func (c claims) readGroups(name string) ([]string, error) {
	malformed := problem.New(api.Forbidden, "invalid %s claim: must be a list of at most %d strings", name, groupsMax).
		WithHint("ask the server's operator to check --oidc-groups-claim")
	switch value := c.findClaim(name).(type) {
	case nil:
		if c.isOverflowed(name) {
			return nil, problem.New(api.Forbidden, "you are in too many groups for the identity provider to list").
				WithHint("ask its administrator to send only the groups assigned to this application")
		}
		return nil, nil
	case string:
		return []string{value}, nil
	case []any:
		var groups []string
		for _, item := range value {
			group, ok := item.(string)
			if !ok || len(value) > groupsMax {
				return nil, malformed
			}
			groups = append(groups, group)
		}
		return groups, nil
	}
	return nil, malformed
}

// identifyUser reads a user from an ID token, and calls userinfo for claims that it lacks:
// Okta omits them from an ID token that is issued with an access token.
func (s Settings) identifyUser(token claims, userinfo func() (claims, error)) (postgres.ExternalIdentity, error) {
	name := cmp.Or(s.GroupsClaim, "groups")
	v := postgres.ExternalIdentity{Issuer: token.stringClaim("iss"), Subject: token.stringClaim("sub"), Email: token.stringClaim("email"), HostedDomain: token.stringClaim("hd")}
	var hasEmail bool
	v.Verified, hasEmail = token.emailVerified()
	v.Groups, v.GroupsErr = token.readGroups(name)
	hasGroups := token.findClaim(name) != nil || token.isOverflowed(name)
	if hasEmail && hasGroups || userinfo == nil {
		return v, nil
	}
	info, err := userinfo()
	if err != nil && !hasEmail {
		return postgres.ExternalIdentity{}, err
	}
	if err == nil && info.stringClaim("sub") != v.Subject { // OpenID Connect Core 1.0, section 5.3.2
		info, err = nil, problem.New(api.Forbidden, "the identity provider's userinfo response does not match the ID token")
	}
	if verified, stated := info.emailVerified(); stated && !hasEmail {
		// the address and its verified flag must come from the same response
		v.Email, v.Verified = info.stringClaim("email"), verified
	}
	if !hasGroups {
		v.Groups, v.GroupsErr = info.readGroups(name)
		v.GroupsErr = cmp.Or(err, v.GroupsErr)
	}
	return v, nil
}

// allowsSignUp reports whether a user's domain lets them sign up without an invitation.
// Anyone who once had a company address can keep a personal Google account under it,
// so only hd shows that the company manages the account.
func (s Settings) allowsSignUp(v postgres.ExternalIdentity) bool {
	google := strings.TrimPrefix(v.Issuer, "https://") == "accounts.google.com"
	needsHosted := v.HostedDomain != "" || google && !strings.EqualFold(domainOf(v.Email), "gmail.com")
	return s.allowsDomain(domainOf(v.Email)) && (!needsHosted || s.allowsDomain(v.HostedDomain))
}

func (s Settings) allowsDomain(domain string) bool {
	return slices.ContainsFunc(s.Domains, func(d string) bool { return strings.EqualFold(d, domain) })
}

// domainOf returns the text after the last @ of an address, or "".
func domainOf(email string) string {
	if at := strings.LastIndexByte(email, '@'); at > 0 {
		return email[at+1:]
	}
	return ""
}
