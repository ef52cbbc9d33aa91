package notify

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha512"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The types of destination.
const (
	Generic = "generic"
	Slack   = "slack"
	Teams   = "microsoft-teams"
	Email   = "email"
)

const (
	mailTimeout = 30 * time.Second // relays delay their greeting, and check each recipient
	timeout     = 10 * time.Second
	responseMax = 4 << 10 // bytes stored of a response's body, and of its headers
)

// A Destination is a notification configuration. The JSON names are those of its stored settings.
type Destination struct {
	ID       string    `json:"-"`
	Token    []byte    `json:"-"`
	Name     string    `json:"name"`
	Enabled  bool      `json:"enabled"`
	Type     string    `json:"destination-type"`
	URL      string    `json:"url"`
	Triggers []Trigger `json:"triggers"`
	Emails   []string  `json:"email-addresses"`
}

// Wants reports whether events with this trigger are sent to d.
func (d Destination) Wants(t Trigger) bool {
	return d.Enabled && slices.Contains(d.Triggers, t)
}

// A Response is the result of one delivery attempt, in the form that /api/v2 returns.
type Response struct {
	Code       int                 `json:"code,string"` // 0 if there was no response; Body then has the reason
	Body       string              `json:"body"`
	Headers    map[string][]string `json:"headers"`
	SentAt     time.Time           `json:"sent-at"`
	Successful bool                `json:"successful,string"`
	URL        string              `json:"url"`             // never stored
	Email      bool                `json:"email,omitempty"` // Code is an SMTP status, and Body has the reason

	final bool // set for an email if a retry would fail too, or would repeat the message
}

// Retryable reports whether a later attempt could succeed.
func (r Response) Retryable() bool {
	if r.Email {
		return !r.final
	}
	return r.Code == 0 || r.Code == http.StatusRequestTimeout || r.Code == http.StatusTooManyRequests || r.Code >= 500
}

// Failure describes a failed attempt without the URL's path or query, which are often secret.
func (r Response) Failure() string {
	if r.Code == 0 || r.Email {
		return r.Body
	}
	return "HTTP status " + strconv.Itoa(r.Code)
}

// A Sender delivers notifications.
type Sender struct {
	Transport http.RoundTripper // must apply the egress rules: users choose the URLs
	URL       string            // of this server
	Mail      *MailServer       // nil for none
}

// Send makes one delivery attempt. It follows no redirects.
func (s Sender) Send(ctx context.Context, d Destination, e Event) Response {
	r := Response{SentAt: time.Now().UTC().Truncate(time.Second), Headers: map[string][]string{}}
	if d.Type == Email {
		return s.sendMail(ctx, d, e, r)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	res, err := s.postWebhook(ctx, d, e)
	if err != nil {
		r.Body = storableText(err.Error())
		return r
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(io.LimitReader(res.Body, responseMax)) // ignore read errors, since the status code decides success
	r.Code, r.Body, r.Successful = res.StatusCode, storableText(string(body)), res.StatusCode/100 == 2
	left := responseMax
	for name, values := range res.Header {
		if size := len(name) + len(strings.Join(values, ",")); size <= left {
			r.Headers[strings.ToLower(name)], left = values, left-size
		}
	}
	return r
}

func (s Sender) postWebhook(ctx context.Context, d Destination, e Event) (*http.Response, error) {
	body, err := json.Marshal(s.buildPayload(d, e))
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, d.URL, bytes.NewReader(body))
	if err != nil {
		return nil, errors.New("invalid URL") // the parser's error would quote the URL, which may be secret
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("User-Agent", "Assize")
	if d.Type == Generic && len(d.Token) > 0 {
		mac := hmac.New(sha512.New, d.Token)
		mac.Write(body)
		req.Header.Set("X-TFE-Notification-Signature", hex.EncodeToString(mac.Sum(nil)))
	}
	return s.Transport.RoundTrip(req)
}

// storableText truncates text and removes NUL, which Postgres refuses in JSON.
func storableText(text string) string {
	return strings.ReplaceAll(text[:min(len(text), responseMax)], "\x00", "")
}
