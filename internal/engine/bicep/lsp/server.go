// Package lsp is the language server for Bicep. It speaks the Language Server Protocol, keeps the editor's documents
// in a [workspace.Session], and translates the answers of package ide.
//
// One goroutine reads messages, and another does all the work in their order. Whenever that one has no message, it
// checks a document whose diagnostics are out of date. An edit cancels that check, so no timer delays anything.
package lsp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/engine/bicep/workspace"
	"github.com/radial-project/radial/internal/runtime/task"
)

// ErrNoShutdown is the result of a session that the editor ended without the request shutdown.
var ErrNoShutdown = errors.New("the editor ended the session without a shutdown request")

// queueLength is the number of messages that are read ahead.
const queueLength = 1024

// Server serves one editor.
type Server struct {
	conn    *Conn
	options workspace.Options
	queue   chan func()
	// ended is done when Serve is to return. Its cause is the result, and errExit stands for none.
	ended context.Context
	end   context.CancelCauseFunc

	mu sync.Mutex
	// cancels ends the requests that have not been answered, by id, and cancelCheck the current check.
	cancels     map[string]context.CancelFunc
	cancelCheck context.CancelFunc

	// The remaining fields belong to the working goroutine. session is nil before initialize.
	session                     *workspace.Session
	shutDown                    bool
	hoverFormat, documentFormat string
	// documents holds the open documents, the one that was edited last first.
	documents []*document
	// published holds the diagnostics that the editor has for files that are not open, by path.
	published map[string][]Diagnostic
	watcher   *workspace.Watcher
	// rewatch is set if the watcher may lack a directory, and watchFailed once the user knows that it does.
	rewatch, watchFailed bool
}

var errExit = errors.New("exit")

// NewServer returns a server that compiles with the given options. The editor's root folder replaces their WorkDir.
func NewServer(ctx context.Context, conn *Conn, o workspace.Options) *Server {
	s := &Server{
		conn: conn, options: o, queue: make(chan func(), queueLength),
		cancels: map[string]context.CancelFunc{}, cancelCheck: func() {}, published: map[string][]Diagnostic{},
	}
	s.ended, s.end = context.WithCancelCause(ctx)
	return s
}

// Serve runs until the editor ends the session or the server's context ends. It returns nil after an orderly shutdown.
func (s *Server) Serve() error {
	task.Go(s.read, func(err error) {
		s.post(func() {
			if errors.Is(err, io.EOF) {
				s.exit()
			}
			s.end(err)
		})
	})
	for s.ended.Err() == nil {
		if len(s.queue) == 0 && s.catch(s.doPendingWork) {
			continue
		}
		select {
		case work := <-s.queue:
			s.catch(func() bool { work(); return true })
		case <-s.ended.Done():
		}
	}
	if err := context.Cause(s.ended); !errors.Is(err, errExit) {
		return err
	}
	return nil
}

// catch returns the result of work. A panic is logged, and counts as work that was done.
func (s *Server) catch(work func() bool) bool {
	worked := true
	_ = task.Catch(func() error { worked = work(); return nil })
	return worked
}

// ReloadExtension checks all documents again, with the types that a built-in extension has now.
// It may be called from any goroutine.
func (s *Server) ReloadExtension(name string) {
	s.post(func() {
		if s.session != nil {
			s.session.ReloadExtension(name)
			s.fileChanged("")
		}
	})
}

// Warn shows a message in the editor. It may be called from any goroutine.
func (s *Server) Warn(text string) {
	const warning = 2
	s.notify("window/showMessage", map[string]any{"type": warning, "message": text})
}

func (s *Server) post(work func()) {
	select {
	case s.queue <- work:
	case <-s.ended.Done():
	}
}

func (s *Server) notify(method string, params any) { s.sent(s.conn.Notify(method, params)) }

func (s *Server) sent(err error) {
	if err != nil {
		s.end(fmt.Errorf("cannot write to the editor: %w", err))
	}
}

// read queues the editor's messages, and at once cancels the work that one makes needless.
func (s *Server) read() error {
	for s.ended.Err() == nil {
		m, err := s.conn.Read()
		_, recoverable := errors.AsType[*Error](err)
		switch {
		case recoverable:
			s.post(func() { s.sent(s.conn.Reply(m.ID, nil, err)) })
		case err != nil:
			return err
		case m.Method == "" && (m.Result != nil || m.Error != nil): // The server sends no requests.
		case m.ID != nil:
			s.queueRequest(m)
		case m.Method == "$/cancelRequest":
			s.cancelRequest(m.Params)
		default:
			s.post(func() { s.handleNotification(m) })
			if m.Method == "textDocument/didChange" {
				s.mu.Lock()
				s.cancelCheck()
				s.mu.Unlock()
			}
		}
	}
	return nil
}

func (s *Server) queueRequest(m Message) {
	ctx, cancel := context.WithCancel(s.ended)
	s.mu.Lock()
	s.cancels[string(m.ID)] = cancel
	s.mu.Unlock()
	s.post(func() {
		var result any
		err := task.Catch(func() (err error) {
			if ctx.Err() == nil {
				result, err = s.handleRequest(ctx, m)
			}
			return err
		})
		if ctx.Err() != nil {
			err = &Error{codeCanceled, "the request was canceled"}
		}
		s.mu.Lock()
		delete(s.cancels, string(m.ID))
		s.mu.Unlock()
		cancel()
		s.sent(s.conn.Reply(m.ID, result, err))
	})
}

func (s *Server) cancelRequest(params json.RawMessage) {
	var p struct{ ID json.RawMessage }
	s.mu.Lock()
	defer s.mu.Unlock()
	if json.Unmarshal(params, &p) == nil && s.cancels[string(p.ID)] != nil {
		s.cancels[string(p.ID)]()
	}
}

func (s *Server) handleRequest(ctx context.Context, m Message) (any, error) {
	switch {
	case m.Method == "initialize" && s.session == nil:
		return s.initialize(m.Params)
	case s.session == nil:
		return nil, &Error{codeNotInitialized, "the first request must be initialize"}
	case s.shutDown, m.Method == "initialize", m.Method == "":
		return nil, &Error{codeInvalidRequest, fmt.Sprintf("the request %.80q is not valid now", m.Method)}
	}
	var answer func(context.Context, *document, Position) (any, error)
	switch m.Method {
	case "shutdown":
		s.shutDown = true
		return nil, nil
	case "textDocument/completion":
		answer = s.complete
	case "textDocument/hover":
		answer = s.hover
	case "textDocument/definition":
		answer = s.definition
	case "textDocument/formatting":
		answer = s.format
	default:
		return nil, &Error{codeMethodNotFound, fmt.Sprintf("the method %.80q is not supported", m.Method)}
	}
	var p documentParams
	if err := json.Unmarshal(m.Params, &p); err != nil {
		return nil, invalidParams(m.Method)
	}
	if d := s.document(p.TextDocument.URI); d != nil && d.isBicep {
		return answer(ctx, d, p.Position)
	}
	return nil, nil
}

func invalidParams(method string) error {
	return &Error{codeInvalidParams, "the parameters of " + method + " are not valid"}
}

func (s *Server) handleNotification(m Message) {
	if m.Method == "exit" {
		s.exit()
	}
	if s.session == nil || s.shutDown {
		return
	}
	var p struct {
		documentParams
		Changes []struct{ URI string }
	}
	if json.Unmarshal(m.Params, &p) != nil {
		return // A notification has no answer that could report this.
	}
	switch d := s.document(p.TextDocument.URI); {
	case m.Method == "textDocument/didOpen" && p.TextDocument.URI != "":
		s.open(p.documentParams)
	case m.Method == "workspace/didChangeWatchedFiles":
		for _, change := range p.Changes {
			s.fileChanged(s.pathOf(change.URI, ""))
		}
	case d == nil:
	case m.Method == "textDocument/didChange":
		s.change(d, p.documentParams)
	case m.Method == "textDocument/didSave":
		s.fileChanged("") // This is the user's way to a new check where directories cannot be watched.
	case m.Method == "textDocument/didClose":
		s.close(d)
	}
}

func (s *Server) exit() {
	if s.shutDown {
		s.end(errExit)
	}
	s.end(ErrNoShutdown)
}

func (s *Server) initialize(params json.RawMessage) (any, error) {
	var p initializeParams
	if err := json.Unmarshal(params, &p); err != nil {
		return nil, invalidParams("initialize")
	}
	if len(p.WorkspaceFolders) > 0 {
		p.RootURI = p.WorkspaceFolders[0].URI
	}
	if root, ok := filePath(p.RootURI); ok {
		s.options.WorkDir = root
	}
	s.session = workspace.NewSession(s.options)
	s.hoverFormat = markupKind(p.Capabilities.TextDocument.Hover.ContentFormat)
	s.documentFormat = markupKind(p.Capabilities.TextDocument.Completion.CompletionItem.DocumentationFormat)
	type object = map[string]any
	const incremental = 2
	return object{
		"serverInfo": object{"name": "radial", "version": core.Version},
		"capabilities": object{
			"positionEncoding":   "utf-16", // Every client has this one, whichever others it offers.
			"textDocumentSync":   object{"openClose": true, "change": incremental, "save": true},
			"completionProvider": object{"triggerCharacters": []string{".", ":", "@", "'", "/"}},
			"hoverProvider":      true, "definitionProvider": true, "documentFormattingProvider": true,
		},
	}, nil
}

func markupKind(supported []string) string {
	if slices.Contains(supported, "markdown") {
		return "markdown"
	}
	return "plaintext"
}
