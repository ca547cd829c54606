package main

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/test/fault/plane"
)

// manyTypes is the number of types in the large manifest.
const manyTypes = 4000

// typeTemplate is a type with ten properties, of which two are nested. Its arguments are a number, which makes each
// schema distinct, and a smaller one for limits.
const typeTemplate = `  service%[1]d:
    description: Service %[1]d of the catalog.
    capabilities: [ManualResourceProvisioning]
    apiVersions:
      2026-01-01:
        schema:
          type: object
          required: [name%[1]d]
          properties:
            name%[1]d:
              type: string
              description: Name of an instance of service %[1]d.
              pattern: '^s%[1]d-[a-z][a-z0-9-]{1,%[2]d}$'
            tier:
              type: string
              enum: [small, large, tier%[1]d]
              default: small
            replicas:
              type: integer
              minimum: 1
              maximum: %[2]d
              default: 2
            public:
              type: boolean
            password:
              type: string
              minLength: 8
              x-radius-sensitive: true
            host:
              type: string
              format: hostname
              readOnly: true
            zones:
              type: array
              maxItems: %[2]d
              items: {type: string}
            labels:
              type: object
              additionalProperties: {type: string}
            backup:
              type: object
              description: How service %[1]d is backed up.
              properties:
                schedule: {type: string}
                days: {type: integer, default: %[2]d}
            ports:
              type: array
              items:
                type: object
                required: [port]
                properties:
                  port: {type: integer, format: int32}
                  protocol: {type: string, enum: [TCP, UDP]}
`

// typesManifest returns a YAML manifest of count types, numbered from first.
func typesManifest(namespace string, first, count int) string {
	var text strings.Builder
	fmt.Fprintf(&text, "namespace: %s\ntypes:\n", namespace)
	for i := first; i < first+count; i++ {
		fmt.Fprintf(&text, typeTemplate, i, 20+i%40)
	}
	return text.String()
}

// registerTypes returns the milliseconds that the command line takes to register a manifest.
func (b *bench) registerTypes(p *process, manifest string) (float64, error) {
	file, err := b.writeFile("types.yaml", manifest)
	if err != nil {
		return 0, err
	}
	start := time.Now()
	err = b.radial("resource-type", "create", "-f", file, "--server", p.Base)
	return milliseconds(time.Since(start)), err
}

// types measures the registration of many types, of one more, and the memory of a server that has them.
func (b *bench) types() error {
	location := filepath.Join(b.dir, "types.db")
	p, err := b.startServer(location)
	if err != nil {
		return err
	}
	defer p.Terminate()
	resident, anonymous, err := p.settledMemory(b.ctx)
	if err != nil {
		return err
	}
	alone, err := b.registerSingleTypes(p, "Bench.Few")
	if err != nil {
		return err
	}
	if err := b.registerManyTypes(p); err != nil {
		return err
	}
	for _, at := range []struct{ name, namespace string }{{"another", "Bench.Few"}, {"the same", "Bench.Many"}} {
		took, err := b.registerSingleTypes(p, at.namespace)
		if err != nil {
			return err
		}
		b.add(result{Name: fmt.Sprintf("register one more type in %s namespace, p50", at.name), Value: took, Unit: "ms",
			Baseline: alone, BaselineName: "without the others"})
	}
	p.Terminate()
	return b.startWithTypes(location, resident, anonymous)
}

// registerSingleTypes registers new types one at a time and returns the median milliseconds.
func (b *bench) registerSingleTypes(p *process, namespace string) (float64, error) {
	var times []float64
	for range 7 {
		took, err := b.registerTypes(p, typesManifest(namespace, int(time.Now().UnixMicro()), 1))
		if err != nil {
			return 0, err
		}
		times = append(times, took)
	}
	return quantile(times, .5), nil
}

func (b *bench) registerManyTypes(p *process) error {
	manifest := typesManifest("Bench.Many", 0, manyTypes)
	start := time.Now()
	if err := yaml.Unmarshal([]byte(manifest), new(yaml.Node)); err != nil {
		return err
	}
	parsing := milliseconds(time.Since(start))
	took, err := b.registerTypes(p, manifest)
	if err != nil {
		return err
	}
	b.add(result{Name: fmt.Sprintf("register %d types (%d kB of YAML)", manyTypes, len(manifest)>>10), Value: took, Unit: "ms",
		Baseline: parsing, BaselineName: "parsing the YAML"})
	peak, err := p.memory("VmHWM")
	b.add(result{Name: "peak resident memory of the server that registers them", Value: peak, Unit: "MB"})
	return err
}

// startWithTypes measures the memory of a server that starts with the many types, and again after it has used each.
func (b *bench) startWithTypes(location string, residentWithout, anonymousWithout float64) error {
	p, err := b.startServer(location)
	if err != nil {
		return err
	}
	defer p.Terminate()
	resident, anonymous, err := p.settledMemory(b.ctx)
	if err != nil {
		return err
	}
	b.add(result{Name: fmt.Sprintf("resident memory of a server that starts with %d types", manyTypes), Value: resident, Unit: "MB",
		Baseline: residentWithout, BaselineName: "without them"})
	b.add(result{Name: "anonymous memory of that server", Value: anonymous, Unit: "MB",
		Baseline: anonymousWithout, BaselineName: "without them"})
	err = parallel(manyTypes, 8, func(i int) error {
		path := fmt.Sprintf("%s/providers/Bench.Many/service%d/one?api-version=%s", plane.Group, i, benchVersion)
		return p.Do(b.ctx, http.MethodPut, path, fmt.Sprintf(`{"properties":{"name%[1]d":"s%[1]d-one","password":"a secret"}}`, i))
	})
	if err != nil {
		return err
	}
	used, err := p.memory("RssAnon")
	b.add(result{Name: "anonymous memory right after a write to each of these types", Value: used, Unit: "MB"})
	return err
}

// settledMemory returns the resident and the anonymous megabytes of a server, a second after its start.
func (p *process) settledMemory(ctx context.Context) (resident, anonymous float64, err error) {
	if err := core.Sleep(ctx, time.Second); err != nil {
		return 0, 0, err
	}
	if resident, err = p.memory("VmRSS"); err != nil {
		return 0, 0, err
	}
	anonymous, err = p.memory("RssAnon")
	return resident, anonymous, err
}
