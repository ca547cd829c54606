//go:build integration && slow && linux

package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/radial-project/radial/internal/controlplane/request/armhttp"
	"github.com/radial-project/radial/internal/testenv/race"
)

const (
	// memoryLimit is the chart's limit for the server, in MiB.
	memoryLimit = 512
	// denseBytes is about the longest result of dense that the budget of a request allows in a resource.
	denseBytes  = 600_000
	extenderIDs = group + "/providers/Applications.Core/extenders/"
)

// pathValues fill the variables of the routes' patterns. Any other variable is "a".
var pathValues = strings.NewReplacer(
	"{planeType}", "radius", "{plane}", "local", "{group}", "g", "{call}", "00000000-0000-4000-8000-000000000000",
	"{namespace}/{type}/{name}", "Applications.Core/environments/e", "{namespace}", "Test.Things", "{location}", "global",
	"{version}", "2025-01-01", "providers/{rest...}", "providers/Applications.Core/extenders/dense",
)

// pathsOf returns the paths with which a route is tried.
func pathsOf(method, pattern string) (paths []string) {
	suffixes := []string{""}
	switch {
	case strings.HasSuffix(pattern, "{action}"):
		pattern, suffixes = strings.TrimSuffix(pattern, "{action}"), []string{"validate", "whatIf", "exportTemplate"}
	case strings.HasSuffix(pattern, "providers/{rest...}") && method == http.MethodPost:
		suffixes = []string{"/listSecrets", "/getGraph", "/getMetadata"}
	}
	version := ucp
	if strings.Contains(pattern, "Microsoft.Resources") {
		version = templateVersion
	}
	path := "/" + regexp.MustCompile(`\{[^}]*\}`).ReplaceAllString(pathValues.Replace(pattern), "a")
	for _, suffix := range suffixes {
		paths = append(paths, path+suffix+version+"&format=dot&id="+extenderIDs+"a")
	}
	return paths
}

// dense returns a JSON list of about the given length that takes as much memory as possible once it is decoded.
func dense(bytes int) string { return "[" + strings.Repeat(`{"":0},`, bytes/7) + "0]" }

// largestBodies returns bodies just below a limit: one with as many values as fit, one that only a parser of YAML reads, and
// for a large limit one with as many values as a template may have.
func largestBodies(path string, limit int) []string {
	wrap := func(value string) string {
		body := strings.Replace(extenderBody(0), `""`, value+`,"url":"http://`, 1)
		if strings.Contains(path, "Microsoft.Resources") {
			body = strings.Replace(emptyDeployment, `[]}}}`, `[],"variables":{"a":`+value+`},"metadata":"`+"}}}", 1)
		}
		i := len(strings.TrimRight(body, "}"))
		return body[:i] + strings.Repeat("x", max(min(limit-len(body)-1, 3<<20), 0)) + `"` + body[i:]
	}
	size := max(limit-500, 0)
	bodies := []string{wrap(dense(size)), "a: [" + strings.Repeat("0,", size/2) + "0]"}
	if limit > 1<<20 {
		bodies = append(bodies, wrap(dense(690_000)))
	}
	return bodies
}

// try returns the status and the start of the response. It leaves a stream after its first line.
func (u user) try(r *http.Request) (int, string) {
	r.Header.Del("Prefer")
	response, err := u.client.Do(r)
	if err != nil {
		return 0, err.Error() // The server may close the connection of a body that it refuses.
	}
	defer response.Body.Close()
	start := make([]byte, 500)
	n, _ := response.Body.Read(start)
	if !strings.HasPrefix(r.URL.Path, "/watch/") {
		_, _ = io.Copy(io.Discard, response.Body)
	}
	return response.StatusCode, string(start[:n])
}

// limitOf returns the size limit of a route's body, or 0 if it reads none.
func (u user) limitOf(method, path string) int {
	ctx, cancel := context.WithTimeout(u.t.Context(), armhttp.BodyTimeout)
	defer cancel()
	body, writer := io.Pipe()
	defer writer.Close()
	r := u.request(method, path, body).WithContext(ctx)
	r.ContentLength = 1 << 40
	r.Header.Set("Expect", "100-continue")
	status, text := u.try(r)
	if found := regexp.MustCompile(`larger than (\d+) bytes`).FindStringSubmatch(text); found != nil {
		limit, _ := strconv.Atoi(found[1])
		return limit
	}
	if status == 0 {
		u.t.Errorf("%s %s reads a body of any size: %s", method, path, text)
	}
	return 0
}

func (p *process) checkMemory(after string) {
	p.t.Helper()
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
	found := regexp.MustCompile(`VmHWM:\s*(\d+)`).FindSubmatch(status)
	if found == nil {
		p.t.Fatalf("the server has ended after %s", after)
	}
	if kib, _ := strconv.Atoi(string(found[1])); kib>>10 >= memoryLimit {
		p.t.Fatalf("the server has taken %d MiB after %s, want less than %d", kib>>10, after, memoryLimit)
	}
}

// launchWithLargeData starts a server with resources that are as large and as connected as a request allows.
func launchWithLargeData(t *testing.T) user {
	race.SkipMemoryTest(t)
	ann, _ := launchForUsers(t)
	ann.client.Transport.(*http.Transport).ExpectContinueTimeout = time.Hour
	ann.expect(200, "", "PUT", group+ucp, `{}`)
	ann.expect(200, "", "PUT", environmentPath, environmentBody)
	ann.expect(413, "memory", "PUT", extender("dense"), largestBodies("", 1<<20)[0])
	ann.expect(201, "", "PUT", extender("dense"), largestBodies("", denseBytes)[0])
	for _, link := range [][2]string{{"b", "dense"}, {"a", "b"}} {
		var connections []string
		for i := range 5000 {
			connections = append(connections, fmt.Sprintf(`"c%d":{"source":"%s%s"}`, i, extenderIDs, link[1]))
		}
		body := strings.Replace(extenderBody(0), `"data":""`, `"connections":{`+strings.Join(connections, ",")+"}", 1)
		ann.expect(201, "", "PUT", extender(link[0]), body)
	}
	return ann
}

// The routes of projects and of a member's controller refuse this caller before they read a body, so only that is tried.
func TestEveryRouteTakesItsLargestInputWithinTheMemoryLimit(t *testing.T) {
	t.Parallel()
	ann, limits := launchWithLargeData(t), 0
	for _, deletes := range []bool{false, true} { // The data must last for the other routes.
		for _, route := range allRoutes(t) {
			method, pattern, _ := strings.Cut(route, " ")
			if deletes != (method == http.MethodDelete) {
				continue
			}
			for _, path := range pathsOf(method, pattern) {
				bodies := []string{""}
				if method != http.MethodGet && method != http.MethodHead {
					if limit := ann.limitOf(method, path); limit > 0 {
						bodies, limits = largestBodies(path, limit), limits+1
					}
				}
				for _, body := range bodies {
					status, text := ann.try(ann.request(method, path, strings.NewReader(body)))
					if t.Logf("%s %s with %d bytes: %d %.100s", method, path, len(body), status, text); status == http.StatusInternalServerError {
						t.Errorf("%s %s failed: %s", method, path, text)
					}
					ann.checkMemory(method + " " + path)
				}
			}
		}
	}
	if limits < 25 {
		t.Errorf("only %d routes have read a body, so the paths no longer reach their handlers", limits)
	}
}

func TestManyLargeRequestsOfOneCallerStayWithinTheMemoryLimit(t *testing.T) {
	t.Parallel()
	ann := launchWithLargeData(t)
	validate := templates + "deployments/d/validate" + templateVersion
	for _, c := range []struct {
		method, path, body string
		copies             int
	}{
		{"GET", extender("dense"), "", 24},
		{"POST", extenderIDs + "b/listSecrets" + ucp, largestBodies("", 1<<20)[0], 10},
		{"POST", validate, largestBodies(validate, 4<<20)[2], 4},
	} {
		var all sync.WaitGroup
		for range c.copies {
			all.Go(func() { ann.try(ann.request(c.method, c.path, strings.NewReader(c.body))) })
		}
		all.Wait()
		ann.checkMemory(fmt.Sprint(c.copies, " times ", c.method, " ", c.path))
	}
}
