package notify

import (
	"fmt"
	"strings"
)

// teamsLinesMax and teamsTextMax keep a card below the 28 KB that Teams accepts.
const (
	teamsLinesMax = 60
	teamsTextMax  = 3000 // in bytes; JSON escaping can turn each byte into six
)

// teamsPayload returns an Adaptive Card for a Workflows webhook. It uses text runs, because
// a text block would turn a user's text into Markdown.
func teamsPayload(d Destination, e Event) object {
	body := []object{teamsLine(e.headline(d), "Bolder")}
	details, left := strings.Split(e.details(), "\n"), teamsTextMax
	for i, line := range details {
		left -= len(line)
		if i == teamsLinesMax || left < 0 {
			body = append(body, teamsLine(fmt.Sprintf("%.200s...", line), "Default"))
			break
		}
		if line != "" {
			body = append(body, teamsLine(line, "Default"))
		}
	}
	card := object{"$schema": "http://adaptivecards.io/schemas/adaptive-card.json", "type": "AdaptiveCard", "version": "1.2", "body": body}
	if e.URL != "" {
		card["actions"] = []object{{"type": "Action.OpenUrl", "title": "View run", "url": e.URL}}
	}
	return object{"type": "message", "attachments": []object{{"contentType": "application/vnd.microsoft.card.adaptive", "contentUrl": nil, "content": card}}}
}

func teamsLine(text, weight string) object {
	return object{"type": "RichTextBlock", "inlines": []object{{"type": "TextRun", "text": text, "weight": weight}}}
}
