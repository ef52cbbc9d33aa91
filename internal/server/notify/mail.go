package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"net/textproto"
	"slices"
	"strings"
	"time"
	"unicode/utf8"
)

// RecipientsMax limits the addresses of one email notification.
const RecipientsMax = 50

// NoMailServer explains why a server sends no email.
const NoMailServer = "this server sends no email: start it with --smtp-url and --smtp-from"

// IsEmailAddress reports whether text is one bare ASCII address.
func IsEmailAddress(text string) bool {
	parsed, err := mail.ParseAddress(text)
	return err == nil && parsed.Address == text && len(text) <= 254 && !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}

// sendMail makes one delivery attempt. If the mail server permanently rejects some recipients, the others still get the
// message, and the attempt is not repeated.
func (s Sender) sendMail(ctx context.Context, d Destination, e Event, r Response) Response {
	r.Email = true
	to := slices.Compact(slices.Sorted(slices.Values(d.Emails)))
	switch {
	case s.Mail == nil:
		r.Body, r.final = NoMailServer, true
		return r
	case len(to) == 0:
		r.Body, r.final = "the notification has no recipients", true
		return r
	}
	ctx, cancel := context.WithTimeout(ctx, mailTimeout)
	defer cancel()
	err := s.Mail.sendMail(ctx, to, s.Mail.composeMessage(to, d, e, r.SentAt))
	if err == nil {
		r.Code, r.Successful, r.final = 250, true, true
		return r
	}
	if reply, ok := errors.AsType[*textproto.Error](err); ok {
		r.Code = reply.Code
	}
	r.Body, r.final = storableText(err.Error()), isPermanent(err)
	return r
}

func isPermanent(err error) bool {
	reply, ok := errors.AsType[*textproto.Error](err)
	return ok && reply.Code >= 500
}

// composeMessage returns a plain text message. Encoding keeps users' text out of the header's syntax.
func (m *MailServer) composeMessage(to []string, d Destination, e Event, at time.Time) []byte {
	var message bytes.Buffer
	subject := mime.QEncoding.Encode("utf-8", fmt.Sprintf("[Assize] %.200s", e.headline(d)))
	for _, header := range [][2]string{
		{"From", m.from.String()},
		{"To", strings.Join(slices.DeleteFunc(slices.Clone(to), func(a string) bool { return !IsEmailAddress(a) }), ",\r\n ")},
		{"Subject", strings.ReplaceAll(subject, "?= =?", "?=\r\n =?")},
		{"Date", at.Format(time.RFC1123Z)},
		{"Message-ID", "<" + rand.Text() + "@" + m.senderDomain() + ">"},
		{"Auto-Submitted", "auto-generated"},
		{"MIME-Version", "1.0"},
		{"Content-Type", "text/plain; charset=utf-8"},
		{"Content-Transfer-Encoding", "quoted-printable"},
	} {
		fmt.Fprintf(&message, "%s: %s\r\n", header[0], header[1])
	}
	message.WriteString("\r\n")
	body := quotedprintable.NewWriter(&message)
	_, _ = io.WriteString(body, e.headline(d)+"\n"+cmp.Or(e.details(), "This is a test message.")+"\n") // to memory
	_ = body.Close()
	return message.Bytes()
}
