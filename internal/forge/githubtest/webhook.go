package githubtest

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/assize-iac/assize/api/client"
	v1 "github.com/assize-iac/assize/api/v1"
)

type delivery struct {
	id, event string
	body      []byte
}

type hooks struct {
	client       *http.Client
	url          string
	copies       int
	all, pending []delivery
}

// Connect adds the App to an organisation on an Assize server, directs webhooks there
// and connects a repository.
func (s *Server) Connect(c *client.Client, webhooks *http.Client, server, organisation, name, executor string) (r v1.Repository) {
	s.SendWebhooks(webhooks, server)
	err := c.Ask(context.Background(), s.Forge(organisation), &v1.Forge{})
	if err == nil {
		err = c.Ask(context.Background(), v1.ConnectRepository{Organisation: organisation, Forge: s.Forge("").Name, Name: name, Executor: executor}, &r)
	}
	if err != nil {
		s.t.Fatalf("cannot connect %s: %v", name, err)
	}
	return r
}

// SendWebhooks directs later webhooks to an Assize server.
func (s *Server) SendWebhooks(webhooks *http.Client, server string) {
	defer s.lock()()
	s.hooks.client, s.hooks.url = webhooks, server+"/webhooks/github"
}

// Forge returns the request that adds the App. Its name is unique, so fakes can share a server.
func (s *Server) Forge(organisation string) v1.SaveForge {
	return v1.SaveForge{Organisation: organisation, Name: "github-" + s.Host[strings.LastIndex(s.Host, ":")+1:], Kind: "github", URL: s.URL,
		AppID: AppID, PrivateKey: PrivateKey(), WebhookSecret: s.secret}
}

// SetDeliveries sets how often each later webhook is sent: 0 loses it, 2 duplicates it.
func (s *Server) SetDeliveries(copies int) {
	defer s.lock()()
	s.hooks.copies = copies
}

// Redeliver sends every webhook so far, newest first, and returns the response bodies.
func (s *Server) Redeliver() (responses []string) {
	s.mu.Lock()
	h := s.hooks
	s.mu.Unlock()
	for _, d := range slices.Backward(h.all) {
		responses = append(responses, s.deliverWebhook(h, d))
	}
	return responses
}

func (s *Server) emitEvent(event string, payload object) {
	if s.hooks.url == "" {
		return
	}
	d := delivery{rand.Text(), event, s.encodeJSON(payload)}
	s.traffic = append(s.traffic, Exchange{Event: event, Request: d.body})
	s.hooks.all = append(s.hooks.all, d)
	s.hooks.pending = append(s.hooks.pending, slices.Repeat([]delivery{d}, s.hooks.copies)...)
}

// lock locks the fake. The returned function unlocks it and sends the pending webhooks.
func (s *Server) lock() (unlock func()) {
	s.mu.Lock()
	return func() {
		h := s.hooks
		s.hooks.pending = nil
		s.mu.Unlock()
		for _, d := range h.pending {
			s.deliverWebhook(h, d)
		}
	}
}

// deliverWebhook waits ten seconds and never retries, like GitHub.
func (s *Server) deliverWebhook(h hooks, d delivery) (response string) {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, "POST", h.url, bytes.NewReader(d.body))
	if err != nil {
		return err.Error()
	}
	mac := hmac.New(sha256.New, []byte(s.secret))
	mac.Write(d.body)
	r.Header = http.Header{"Content-Type": {"application/json"}, "X-Github-Event": {d.event}, "X-Github-Delivery": {d.id},
		"X-Github-Hook-Installation-Target-Id": {strconv.Itoa(AppID)}, "X-Hub-Signature-256": {fmt.Sprintf("sha256=%x", mac.Sum(nil))}}
	res, err := h.client.Do(r)
	if err != nil {
		return err.Error()
	}
	defer res.Body.Close()
	body, _ := io.ReadAll(res.Body) // a partial body is still the response
	return string(bytes.TrimSpace(body))
}
