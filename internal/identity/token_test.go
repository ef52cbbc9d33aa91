package identity

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/assize-iac/assize/api"
	"github.com/assize-iac/assize/internal/support/problem"
)

var tokenKinds = []TokenKind{UserToken, TeamToken, OrganisationToken, AgentToken}

// found is the pattern that docs/operations/identity.md gives for secret scanners.
var found = regexp.MustCompile(`^assize_[utoar]_[0-9A-Za-z]{49}$`)

// reasons matches every error about an invalid token. None quotes a part of it.
var reasons = regexp.MustCompile(`^invalid token: (not an Assize token|unsupported token type|` +
	`wrong length|contains characters other than letters and digits|checksum mismatch)$`)

func genTokens() *rapid.Generator[Token] {
	return rapid.Custom(func(t *rapid.T) Token {
		return NewToken(rapid.SampledFrom(tokenKinds).Draw(t, "kind"), [32]byte(genBytes(32).Draw(t, "random")))
	})
}

func TestTokensRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		token := genTokens().Draw(t, "token")
		back, err := ParseToken(token.Reveal())
		if err != nil || back.Kind() != token.Kind() || back.Reveal() != token.Reveal() || !back.Is(token.Digest()) {
			t.Fatalf("%v came back as %v, %v", token, back, err)
		}
		if !found.MatchString(token.Reveal()) {
			t.Fatal("the token does not match the secret scanning pattern")
		}
		if other := genTokens().Draw(t, "other"); (other.Reveal() == token.Reveal()) != other.Is(token.Digest()) {
			t.Fatal("two tokens have the same digest")
		}
	})
}

// TestTyposAreDetected changes, swaps or drops characters, which the CRC-32 must detect.
func TestTyposAreDetected(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := genTokens().Draw(t, "token").Reveal()
		typo := []byte(text)
		i := rapid.IntRange(0, len(typo)-2).Draw(t, "at")
		switch rapid.IntRange(0, 2).Draw(t, "how") {
		case 0:
			typo[i] = rapid.Byte().Draw(t, "character")
		case 1:
			typo[i], typo[i+1] = typo[i+1], typo[i]
		case 2:
			typo = append(typo[:i], typo[i+1:]...)
		}
		if _, err := ParseToken(string(typo)); err == nil && string(typo) != text {
			t.Fatalf("%s passes for %s", typo, text)
		}
	})
}

func TestInvalidTokens(t *testing.T) {
	good := NewToken(UserToken, [32]byte{1, 2, 3}).Reveal()
	for name, text := range map[string]string{
		"not an Assize token":        "ghp_" + good,
		"not an Assize token (2)":    "",
		"unsupported token type":     "assize_x_" + good[len("assize_u_"):],
		"unsupported token type (2)": "assize_",
		"wrong length":               good[:20],
		"wrong length (2)":           good + "\n",
		"letters and digits":         good[:20] + "-" + good[21:],
		"checksum mismatch":          "assize_t_" + good[len("assize_u_"):],
	} {
		_, err := ParseToken(text)
		want, _, _ := strings.Cut(name, " (")
		if err == nil || problem.Code(err) != api.Unauthenticated || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestATokenIsNotPrinted(t *testing.T) {
	token := NewToken(TeamToken, [32]byte{9, 9, 9})
	secret := token.Reveal()[len("assize_t_"):]
	held := struct{ token Token }{token}
	body, err := json.Marshal(struct{ Token Token }{token})
	if err != nil {
		t.Fatal(err)
	}
	output := []string{string(body), fmt.Sprintln(token, held, []Token{token})}
	for _, verb := range []string{"%v", "%+v", "%#v", "%s", "%q", "%x", "%d"} {
		output = append(output, fmt.Sprintf(verb, token), fmt.Sprintf(verb, held), fmt.Sprintf(verb, &held), fmt.Sprintf(verb, map[string]any{"t": token}))
	}
	for _, text := range output {
		if strings.Contains(text, secret[:8]) || strings.Contains(text, fmt.Sprintf("%x", secret[:8])) {
			t.Errorf("the secret is in %q", text)
		}
	}
	if token.String() != "(team token)" || (Token{}).String() != "(no token)" {
		t.Errorf("%v, %v", token, Token{})
	}
}

func TestZeroTokenIsInvalid(t *testing.T) {
	none := NewToken("root", [32]byte{1})
	if none != (Token{}) || none.Reveal() != "" || none.Digest() != "" || none.Is("") || none.Is(none.Digest()) {
		t.Error("a token of an unknown kind is usable")
	}
}

func TestCredentials(t *testing.T) {
	token := NewToken(TeamToken, [32]byte{1})
	end := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	forever := Credential{Kind: TeamToken, Digest: token.Digest()}
	ending := forever
	ending.Expires = end
	for name, c := range map[string]struct {
		kept Credential
		show Token
		at   time.Time
		want string
	}{
		"good":             {forever, token, end, ""},
		"just in time":     {ending, token, end.Add(-1), ""},
		"expired":          {ending, token, end, "invalid token: it expired at 2026-12-01T12:00:00Z"},
		"another":          {forever, NewToken(TeamToken, [32]byte{2}), end, "invalid token: it is unknown or has been revoked"},
		"another, expired": {ending, NewToken(TeamToken, [32]byte{2}), end, "invalid token: it is unknown or has been revoked"},
		"wrong kind":       {Credential{Kind: UserToken, Digest: token.Digest()}, token, end, "invalid token: it is unknown or has been revoked"},
		"nothing is kept":  {Credential{}, Token{}, end, "invalid token: it is unknown or has been revoked"},
	} {
		err := c.kept.Check(c.show, c.at)
		if got := fmt.Sprint(err); err != nil && got != c.want || err == nil && c.want != "" {
			t.Errorf("%s: %v", name, err)
		}
	}
	body, err := json.Marshal(ending)
	if err != nil || strings.Contains(string(body), "sha256") {
		t.Errorf("a credential is shown as %s, %v", body, err)
	}
}

func TestTokenPrincipals(t *testing.T) {
	user := Credential{ID: "tok_1", Kind: UserToken, Owner: "usr_1", Description: "laptop"}
	if got := user.Principal("Ada"); got != (Principal{Kind: Person, ID: "usr_1", Name: "Ada"}) {
		t.Errorf("%+v", got)
	}
	team := Credential{ID: "tok_2", Kind: TeamToken, Owner: "team_1", Organisation: "org_1", Description: "nightly"}
	if got := team.Principal(""); got != (Principal{Kind: Bearer, ID: "tok_2", Name: "nightly", Organisation: "org_1"}) {
		t.Errorf("%+v", got)
	}
}

// FuzzParseToken checks that an invalid token is rejected without being quoted, and that a valid one
// round-trips.
func FuzzParseToken(f *testing.F) {
	for _, kind := range tokenKinds {
		f.Add(NewToken(kind, [32]byte{7}).Reveal())
	}
	f.Add("")
	f.Add("assize_u_")
	f.Add("xxxxxxxxxxxxxx.atlasv1.zzzzzzzzzzzzz")
	f.Fuzz(func(t *testing.T, text string) {
		token, err := ParseToken(text)
		if err == nil {
			if token.Reveal() != text || !found.MatchString(text) || token.Kind() == "" {
				t.Errorf("%q was read as %v", text, token)
			}
			return
		}
		if token != (Token{}) || problem.Code(err) != api.Unauthenticated {
			t.Errorf("%q: %v, %v", text, token, err)
		}
		if !reasons.MatchString(err.Error()) {
			t.Errorf("%q: %v", text, err)
		}
	})
}
