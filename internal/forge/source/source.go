// Package source resolves the URLs of submodules and LFS servers, and matches them against
// a repository's allow list (docs/reference/checkout.md#allowing-repositories). The list is needed
// even for repositories of one owner, because the forge's credentials can often read more than a
// pull request's author can.
package source

import (
	"net/url"
	"slices"
	"strings"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/lazy"
	"github.com/assize-iac/assize/internal/support/problem"
)

const lengthMax = 1000

// These expressions match no text that a server could decode to another path, or that a shell would expand in a
// suggested command.
var (
	validElement = lazy.Regexp(`^[A-Za-z0-9_.~+@-]+$`)
	validHost    = lazy.Regexp(`^([a-z0-9][a-z0-9_.-]*|\[[0-9a-f:]+\])(:[0-9]+)?$`)
	scpForm      = lazy.Regexp(`^(?:[^/@]+@)?([^/:@]+):([^:].*)$`)
)

// Forges are the web addresses of an organisation's forges, the repository's own first.
type Forges []string

// Resolve returns the HTTP URL, without credentials, for a URL in .gitmodules or
// .lfsconfig of the repository at parent. SSH and Git URLs become HTTP URLs.
func (f Forges) Resolve(parent, reference string) (string, error) {
	if strings.HasPrefix(reference, "./") || strings.HasPrefix(reference, "../") {
		return f.resolveRelative(parent, reference)
	}
	return f.normaliseURL(reference, false)
}

func (f Forges) resolveRelative(parent, reference string) (string, error) {
	for {
		if rest, ok := strings.CutPrefix(reference, "./"); ok {
			reference = rest
			continue
		}
		rest, ok := strings.CutPrefix(reference, "../")
		if !ok {
			return f.normaliseURL(parent+"/"+reference, false)
		}
		if strings.Count(parent, "/") <= 2 {
			return "", invalidURLError("the relative URL leaves its host")
		}
		parent, reference = parent[:strings.LastIndex(parent, "/")], rest
	}
}

// Pattern returns the allow list's entry for OWNER/NAME on the repository's forge, or for
// a URL. The last element can be *.
func (f Forges) Pattern(text string) (string, error) {
	if !strings.Contains(text, ":") {
		if !isName(text) || len(f) == 0 {
			return "", problem.New(api.Invalid, "invalid source %.100q: must be OWNER/NAME, OWNER/* or a URL", text)
		}
		text = f[0] + "/" + text
	}
	pattern, err := f.normaliseURL(text, true)
	return urlKey(pattern), err
}

// isName reports whether text has the form OWNER/NAME. It accepts nested groups, but not a URL without a scheme, such
// as example.com/owner/name.
func isName(text string) bool {
	first, rest, ok := strings.Cut(text, "/")
	return ok && (!strings.Contains(rest, "/") || !strings.Contains(first, "."))
}

// Name is the inverse of [Forges.Pattern]: the shortest way to write a resolved URL.
func (f Forges) Name(url string) string {
	url = strings.TrimSuffix(url, ".git")
	if len(f) > 0 {
		if name, ok := strings.CutPrefix(url, f[0]+"/"); ok && isName(name) && !strings.HasPrefix(name, "-") {
			return name
		}
	}
	return url
}

func (f Forges) normaliseURL(text string, wildcard bool) (string, error) {
	if len(text) > lengthMax {
		return "", invalidURLError("the URL is longer than 1,000 bytes")
	}
	if m := scpForm().FindStringSubmatch(text); m != nil && !strings.Contains(text, "://") {
		text = "ssh://" + m[1] + "/" + strings.TrimPrefix(m[2], "/")
	}
	u, err := url.Parse(text)
	if err != nil || !slices.Contains([]string{"https", "http", "ssh", "git+ssh", "ssh+git", "git"}, u.Scheme) {
		return "", invalidURLError("the URL must be relative, or use HTTPS, HTTP, SSH or the Git protocol")
	}
	u.Host = strings.ToLower(u.Host)
	if !validHost().MatchString(u.Host) || u.RawQuery != "" || u.Fragment != "" {
		return "", invalidURLError("the URL must have a host, and no query or fragment")
	}
	path := strings.Trim(u.EscapedPath(), "/")
	elements := strings.Split(strings.ReplaceAll(path, "%20", "_"), "/") // Azure DevOps projects have spaces
	for i, element := range elements {
		if wildcard && element == "*" && i == len(elements)-1 {
			continue
		}
		if !validElement().MatchString(element) || strings.Trim(element, ".") == "" {
			return "", invalidURLError("the URL's path must consist of names with letters, digits and _.~+@-")
		}
	}
	return f.originURL(u) + "/" + path, nil
}

// originURL returns the HTTP base address to which the repository path of u is appended.
func (f Forges) originURL(u *url.URL) string {
	web := u.Scheme == "https" || u.Scheme == "http"
	host := strings.TrimSuffix(u.Host, ":"+u.Port())
	if web && u.Port() != "" && u.Port() != map[string]string{"https": "443", "http": "80"}[u.Scheme] {
		host = u.Host
	}
	if host == "ssh.github.com" {
		host = "github.com"
	}
	for _, address := range f {
		forge, err := url.Parse(address)
		switch {
		case err != nil:
		case web && strings.EqualFold(forge.Host, host):
			return forge.Scheme + "://" + forge.Host
		case !web && strings.EqualFold(forge.Hostname(), strings.Trim(host, "[]")):
			return address // keep the forge's URL path prefix, which an SSH URL lacks
		}
	}
	if web {
		return u.Scheme + "://" + host
	}
	return "https://" + host
}

// invalidURLError does not quote the URL, which can contain a password.
func invalidURLError(reason string) error {
	return problem.New(api.Invalid, "%s", reason).WithHint("use a URL such as ../modules.git or https://git.example.com/acme/modules.git")
}

func urlKey(url string) string { return strings.TrimSuffix(strings.ToLower(url), ".git") }

// Same reports whether two resolved URLs name the same repository.
func Same(a, b string) bool { return urlKey(a) == urlKey(b) }

// Allowed reports whether a resolved URL matches an entry of an allow list.
func Allowed(patterns []string, url string) bool {
	url = urlKey(url)
	return slices.Contains(patterns, url) || slices.Contains(patterns, url[:strings.LastIndex(url, "/")+1]+"*")
}
