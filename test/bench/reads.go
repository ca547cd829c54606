package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/radial-project/radial/internal/client"
	"github.com/radial-project/radial/test/fault/plane"
)

// storedNotes is the collection of the resources of populateStore, in all groups.
const storedNotes = "/planes/radius/local/providers/" + benchType

// readsOnPostgres runs measureReads on a new PostgreSQL database.
func (b *bench) readsOnPostgres() error {
	dsn, err := b.database("scale")
	if err != nil {
		return err
	}
	if err := populateStore(b.ctx, dsn, large); err != nil {
		return err
	}
	p, err := b.startServer(dsn)
	if err != nil {
		return err
	}
	defer p.Terminate()
	return b.measureReads("PostgreSQL", p)
}

// measureReads measures a server whose store holds the large application of populateStore.
func (b *bench) measureReads(store string, p *process) error {
	for _, measure := range []func(string, *process) error{b.measureFind, b.measureList, b.measureCommands, b.measureMemoryUnderLoad} {
		if err := measure(store, p); err != nil {
			return err
		}
	}
	return nil
}

// measureFind alternates between finding a resource by name and getting it by id.
func (b *bench) measureFind(store string, p *process) error {
	var times [2][]float64
	for i := range 21 {
		n := i * (large - 1) / 20
		byName := fmt.Sprintf("%s?api-version=%s&name=STORED%d", storedNotes, benchVersion, n)
		for j, path := range []string{byName, notePath("stored", n)} {
			t := time.Now()
			r, err := p.Send(b.ctx, http.MethodGet, path, "")
			if err != nil {
				return err
			}
			times[j] = append(times[j], milliseconds(time.Since(t)))
			if strings.Count(r.Raw, `"systemData"`) != 1 || !strings.Contains(r.Raw, fmt.Sprintf(`"name":"stored%d"`, n)) {
				return fmt.Errorf("GET %s did not return exactly that resource: %.200s", path, r.Raw)
			}
		}
	}
	b.add(result{Name: fmt.Sprintf("%s: find one of %d resources by name, p50", store, large), Value: quantile(times[0], .5), Unit: "ms",
		Baseline: quantile(times[1], .5), BaselineName: "GET by id"}.ratioAtMost(2))
	return nil
}

// timeList returns the milliseconds in which Radial's client reads and decodes all stored resources.
func timeList(ctx context.Context, url string) (float64, error) {
	t := time.Now()
	all, err := client.New(url, client.Options{}).List(ctx, storedNotes, benchVersion)
	if err == nil && len(all) != large {
		err = fmt.Errorf("the list has %d resources, want %d", len(all), large)
	}
	return milliseconds(time.Since(t)), err
}

// replay returns a server that forwards each distinct GET once, and answers from memory after that.
func (p *process) replay() *httptest.Server {
	var pages sync.Map
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		page, recorded := pages.Load(r.RequestURI)
		if !recorded {
			reply, err := p.Send(r.Context(), http.MethodGet, r.RequestURI, "")
			if err != nil {
				http.Error(w, err.Error(), http.StatusBadGateway)
				return
			}
			page = []byte(reply.Raw)
			pages.Store(r.RequestURI, page)
		}
		_, _ = w.Write(page.([]byte)) // The client reports an incomplete response.
	}))
}

// measureList alternates between listing the server's resources and listing the same pages from memory.
func (b *bench) measureList(store string, p *process) error {
	recorded := p.replay()
	defer recorded.Close()
	if _, err := timeList(b.ctx, recorded.URL); err != nil {
		return err
	}
	const turns = 3
	var times [2][]float64
	before, err1 := p.cpuTime()
	for range turns {
		for j, url := range []string{p.Base, recorded.URL} {
			took, err := timeList(b.ctx, url)
			if err != nil {
				return err
			}
			times[j] = append(times[j], took)
		}
	}
	after, err2 := p.cpuTime()
	b.add(result{Name: fmt.Sprintf("%s: list and decode %d resources, p50", store, large), Value: quantile(times[0], .5), Unit: "ms",
		Baseline: quantile(times[1], .5), BaselineName: "recorded pages"}.ratioAtMost(2))
	b.add(result{Name: store + ": server CPU time of that list", Value: (after - before) / turns, Unit: "ms"})
	return errors.Join(err1, err2)
}

// measureCommands times whole processes of the command line.
func (b *bench) measureCommands(store string, p *process) error {
	for _, command := range []string{"resource show notes stored77777", "resource list notes", "resource list"} {
		t := time.Now()
		if err := b.radial(append(strings.Fields(command), "--server", p.Base)...); err != nil {
			return err
		}
		b.add(result{Name: fmt.Sprintf("%s: radial %s", store, command), Value: milliseconds(time.Since(t)), Unit: "ms"})
	}
	return nil
}

// measureMemoryUnderLoad reports the server's peak memory since its start, after eight clients have listed all resources
// while 16 others wrote. Eight is the number of lists that the server runs at a time for one caller.
func (b *bench) measureMemoryUnderLoad(store string, p *process) error {
	const listers, writers = 8, 16
	var listed atomic.Bool
	g, ctx := errgroup.WithContext(b.ctx)
	g.Go(func() error {
		defer listed.Store(true)
		return parallel(listers, listers, func(int) error {
			n, err := p.listAll(ctx)
			if err == nil && n < large {
				err = fmt.Errorf("the list has %d resources, want at least %d", n, large)
			}
			return err
		})
	})
	g.Go(func() (err error) {
		for err == nil && !listed.Load() {
			_, _, err = p.load(ctx, "busy", 10*writers, writers)
		}
		return err
	})
	if err := g.Wait(); err != nil {
		return err
	}
	peak, err := p.memory("VmHWM")
	b.add(result{Name: fmt.Sprintf("%s: peak resident memory with %d listers and %d writers", store, listers, writers),
		Value: peak, Unit: "MB"}.atMost(150))
	return err
}

// listAll reads every page of the resource list and returns the number of resources.
func (p *process) listAll(ctx context.Context) (int, error) {
	all, err := client.Collect[struct{}](ctx, client.New(p.Base, client.Options{}), plane.Group+"/providers/"+benchType, benchVersion)
	return len(all), err
}
