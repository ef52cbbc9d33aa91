package signin

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"html/template"
	"net/http"

	"github.com/assize-iac/assize/internal/support/problem"
)

// A view is the data for one page.
type view struct {
	Login    *login // nil if the login cannot proceed
	Provider bool   // an identity provider is configured
	Name     string // of the signed-in user
	Back     string // the redirect target after approval
	Problem  string
}

// Start returns the URL that starts sign-in with the provider.
func (v view) Start() string { return "/oauth/start?" + v.Login.encodeQuery() }

// Here returns the page's own URL, to which the form posts.
func (v view) Here() string { return "/oauth/authorize?" + v.Login.encodeQuery() }

// style follows the web UI's sign-in page.
const style = `
:root { color-scheme: light dark; background: light-dark(#f7f8fa, #0e1117); color: light-dark(#181d29, #e5e8f0); font: 14px/1.5 Inter, system-ui, sans-serif }
* { box-sizing: border-box; overflow-wrap: anywhere }
main { max-width: 408px; margin: 18vh auto 0; padding: 28px; border: 1px solid light-dark(#dfe3ea, #2b3242); border-radius: 8px; background: light-dark(#fff, #161a23) }
h1 { margin: 0; font-size: 24px; font-weight: 600; letter-spacing: -.02em }
a.yes, button { display: block; width: 100%; padding: 8px; border: 0; border-radius: 6px; background: #4353d9; color: #fff; font: inherit; font-weight: 550; text-align: center; text-decoration: none; cursor: pointer }
input { width: 100%; margin: 6px 0 14px; padding: 6px 10px; border: 1px solid light-dark(#b9c0cd, #485167); border-radius: 6px; background: none; font: inherit }
.problem { padding: 10px 14px; border-left: 3px solid light-dark(#b4202c, #ff9196); border-radius: 6px; background: light-dark(#fdedee, #361a20) }
.problem::first-letter { text-transform: uppercase }
`

const page = `<!doctype html>
<html lang="en">
<head><meta charset="utf-8"><meta name="viewport" content="width=device-width"><title>Log in to Assize</title><style>` + style + `</style></head>
<body>
<main>
<h1>Log in to Assize</h1>
{{with .Problem}}<p class="problem" role="alert">{{.}}.</p>{{end}}
{{if .Login}}
{{if .Back}}
<p>You are <strong>{{.Name}}</strong>. A program on this computer, <strong>{{.Login.Client}}</strong>, requests access to your account for up to 90 days.</p>
<p>Continue only if you have just run <code>tofu login</code> or <code>terraform login</code> yourself.</p>
<p><a class="yes" href="{{.Back}}">Authorize</a></p>
{{else}}
<p>A program on this computer, <strong>{{.Login.Client}}</strong>, requests access to your account for up to 90 days.
Continue only if you have just run <code>tofu login</code> or <code>terraform login</code> yourself.</p>
{{if .Provider}}
<p><a class="yes" href="{{.Start}}">Sign in</a></p>
{{else}}
<form method="post" action="{{.Here}}">
<label for="token">Your API token, such as the one in <code>admin-token</code> in the server's data directory</label>
<input id="token" name="token" type="password" autocomplete="off" required autofocus>
<button type="submit">Log in</button>
</form>
{{end}}
{{end}}
{{else}}
<p><a href="/login">Back to sign-in</a></p>
{{end}}
</main>
</body>
</html>
`

// writePage writes a page that runs no scripts, loads nothing and cannot be framed. Its form may submit
// only to this server and the waiting CLI.
func (h *handler) writePage(w http.ResponseWriter, status int, v view) {
	var b bytes.Buffer
	if err := template.Must(template.New("page").Parse(page)).Execute(&b, v); err != nil {
		http.Error(w, "the page cannot be shown", http.StatusInternalServerError)
		return
	}
	sum := sha256.Sum256([]byte(style))
	header := w.Header()
	header.Set("Content-Security-Policy", "default-src 'none'; style-src 'sha256-"+base64.StdEncoding.EncodeToString(sum[:])+
		"'; form-action 'self' http://localhost:*; base-uri 'none'; frame-ancestors 'none'")
	header.Set("X-Frame-Options", "DENY")
	header.Set("Cache-Control", "no-store")
	header.Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write(b.Bytes()) // the client has disconnected
}

// publicMessage returns the part of an error that may be shown.
func publicMessage(err error) string { return problem.Public(err).Line() }
