// Package lsptest is a small client of the Language Server Protocol, for tests and benchmarks.
package lsptest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strconv"

	"github.com/radial-project/radial/internal/engine/bicep/lsp"
)

// Object is a JSON object.
type Object = map[string]any

// Client talks to one server. It is not safe for concurrent use.
type Client struct {
	*lsp.Conn
	// Unread holds, in order, the messages that have arrived and that no wait has taken.
	Unread []lsp.Message

	messages chan lsp.Message
	// readErr is set before messages is closed.
	readErr error
	lastID  int
}

// Connect returns a client that reads a server's output and writes to its input. It answers every request with null.
func Connect(output io.Reader, input io.Writer) *Client { return ConnectWith(output, input, nil) }

// ConnectWith is like [Connect], but answers the server's requests with the results for their methods.
func ConnectWith(output io.Reader, input io.Writer, results Object) *Client {
	const backlog = 1 << 12
	c := &Client{Conn: lsp.NewConn(output, input), messages: make(chan lsp.Message, backlog)}
	go func() {
		defer close(c.messages)
		for c.readErr == nil {
			var m lsp.Message
			if m, c.readErr = c.Read(); m.ID != nil && m.Method != "" {
				c.readErr = c.Reply(m.ID, results[m.Method], nil)
			} else if c.readErr == nil {
				c.messages <- m
			}
		}
	}()
	return c
}

// URI returns the URI of an absolute path.
func URI(path string) string { return (&url.URL{Scheme: "file", Path: path}).String() }

// Await takes the first message that matches.
func (c *Client) Await(ctx context.Context, match func(lsp.Message) bool) (lsp.Message, error) {
	for i := 0; ; i++ {
		if i == len(c.Unread) {
			select {
			case m, ok := <-c.messages:
				if !ok {
					return m, fmt.Errorf("the server's output ended: %w", c.readErr)
				}
				c.Unread = append(c.Unread, m)
			case <-ctx.Done():
				return lsp.Message{}, ctx.Err()
			}
		}
		if m := c.Unread[i]; match(m) {
			c.Unread = slices.Delete(c.Unread, i, i+1)
			return m, nil
		}
	}
}

// Call sends a request and decodes its result, unless result is nil. The server's error is an *lsp.Error.
func (c *Client) Call(ctx context.Context, method string, params, result any) error {
	c.lastID++
	id := strconv.Itoa(c.lastID)
	encoded, err := json.Marshal(params)
	if err == nil {
		err = c.Write(lsp.Message{ID: json.RawMessage(id), Method: method, Params: encoded})
	}
	if err != nil {
		return err
	}
	m, err := c.Await(ctx, func(m lsp.Message) bool { return string(m.ID) == id })
	switch {
	case err != nil:
		return err
	case m.Error != nil:
		return m.Error
	case result == nil:
		return nil
	}
	return json.Unmarshal(m.Result, result)
}

// Initialize starts the session in a root folder.
func (c *Client) Initialize(ctx context.Context, root string) error {
	capabilities := Object{"textDocument": Object{"hover": Object{"contentFormat": []string{"markdown"}}, "publishDiagnostics": Object{}}}
	if err := c.Call(ctx, "initialize", Object{"rootUri": URI(root), "capabilities": capabilities}, nil); err != nil {
		return err
	}
	return c.Notify("initialized", Object{})
}

// Open opens a document in version 1.
func (c *Client) Open(uri, language, text string) error {
	return c.Notify("textDocument/didOpen", Object{"textDocument": Object{"uri": uri, "languageId": language, "version": 1, "text": text}})
}

// Change replaces a range of a document, or all its text if the range is nil.
func (c *Client) Change(uri string, version int, at *lsp.Range, text string) error {
	change := Object{"text": text}
	if at != nil {
		change["range"] = at
	}
	return c.Notify("textDocument/didChange", Object{"textDocument": Object{"uri": uri, "version": version}, "contentChanges": []any{change}})
}

// At returns the parameters of a request about a position.
func At(uri string, line, character int) Object {
	return Object{"textDocument": Object{"uri": uri}, "position": lsp.Position{Line: line, Character: character}}
}

// Diagnostics waits for acceptable diagnostics of a file, and drops the file's earlier ones.
func (c *Client) Diagnostics(ctx context.Context, uri string, accept func(lsp.PublishDiagnosticsParams) bool) ([]lsp.Diagnostic, error) {
	var last []lsp.Diagnostic
	for {
		var p lsp.PublishDiagnosticsParams
		if _, err := c.Await(ctx, func(m lsp.Message) bool {
			p = lsp.PublishDiagnosticsParams{}
			return m.Method == "textDocument/publishDiagnostics" && json.Unmarshal(m.Params, &p) == nil && p.URI == uri
		}); err != nil {
			return nil, fmt.Errorf("the last diagnostics of %s were %v: %w", uri, last, err)
		}
		if last = p.Diagnostics; accept(p) {
			return last, nil
		}
	}
}
