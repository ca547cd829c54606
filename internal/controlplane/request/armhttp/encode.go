package armhttp

import (
	wire "github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/text/document"
)

// appendJSON appends the [encoding/json.Marshal] encoding of v to b. Resources and graph nodes are
// encoded without reflection, because a list or a graph can have tens of thousands of them.
func appendJSON(b []byte, v any) ([]byte, error) {
	switch v := v.(type) {
	case *wire.Resource:
		return appendResource(b, v)
	case *wire.GraphResource:
		return appendNode(b, v), nil
	}
	return document.AppendJSON(b, v)
}

// appendResource copies r.SystemData unchanged, so it must be the output of [encoding/json.Marshal].
func appendResource(b []byte, r *wire.Resource) (_ []byte, err error) {
	b = append(b, '{')
	for _, field := range [][2]string{{`"id":`, r.ID}, {`"name":`, r.Name}, {`"type":`, r.Type}, {`"location":`, r.Location}} {
		if field[1] != "" {
			b = append(document.AppendString(append(b, field[0]...), field[1]), ',')
		}
	}
	if r.Tags != nil {
		b, _ = document.AppendObject(append(b, `"tags":`...), r.Tags) // Strings always encode.
		b = append(b, ',')
	}
	if len(r.SystemData) > 0 {
		b = append(append(append(b, `"systemData":`...), r.SystemData...), ',')
	}
	b, err = document.AppendObject(append(b, `"properties":`...), r.Properties)
	if err == nil && r.Owner != nil {
		b, err = document.AppendJSON(append(b, `,"owner":`...), r.Owner)
	}
	return append(b, '}'), err
}

func appendNode(b []byte, n *wire.GraphResource) []byte {
	b = document.AppendString(append(b, `{"id":`...), n.ID)
	b = document.AppendString(append(b, `,"name":`...), n.Name)
	b = document.AppendString(append(b, `,"type":`...), n.Type)
	b = document.AppendString(append(b, `,"provisioningState":`...), n.ProvisioningState)
	b = document.AppendList(append(b, `,"connections":`...), n.Connections, appendConnection)
	b = document.AppendList(append(b, `,"outputResources":`...), n.OutputResources, func(b []byte, o *wire.GraphOutput) []byte {
		b = document.AppendString(append(b, `{"id":`...), o.ID)
		b = document.AppendString(append(b, `,"type":`...), o.Type)
		b = document.AppendString(append(b, `,"name":`...), o.Name)
		if o.Role != "" {
			b = document.AppendString(append(b, `,"role":`...), o.Role)
		}
		return append(b, '}')
	})
	if n.Health != "" {
		b = document.AppendString(append(b, `,"health":`...), n.Health)
	}
	if n.HealthReason != "" {
		b = document.AppendString(append(b, `,"healthReason":`...), n.HealthReason)
	}
	if n.Incomplete != "" {
		b = document.AppendString(append(b, `,"incomplete":`...), n.Incomplete)
	}
	if n.Team != "" {
		b = document.AppendString(append(b, `,"team":`...), n.Team)
	}
	if n.Outline {
		b = append(b, `,"outline":true`...)
	}
	if n.Stopped {
		b = append(b, `,"stopped":true`...)
	}
	for _, field := range [][2]string{
		{`,"technology":`, n.Technology}, {`,"application":`, n.Application}, {`,"namespace":`, n.Namespace}, {`,"owner":`, n.Owner},
	} {
		if field[1] != "" {
			b = document.AppendString(append(b, field[0]...), field[1])
		}
	}
	return append(b, '}')
}

func appendConnection(b []byte, c *wire.GraphConnection) []byte {
	b = document.AppendString(append(b, `{"id":`...), c.ID)
	b = document.AppendString(append(b, `,"direction":`...), c.Direction)
	if c.Kind != "" {
		b = document.AppendString(append(b, `,"kind":`...), c.Kind)
	}
	if c.Name != "" {
		b = document.AppendString(append(b, `,"name":`...), c.Name)
	}
	if c.FoundIn != "" {
		b = document.AppendString(append(b, `,"foundIn":`...), c.FoundIn)
	}
	if !c.Shared.IsZero() {
		b = document.AppendString(append(b, `,"shared":{"id":`...), c.Shared.ID)
		if c.Shared.Name != "" {
			b = document.AppendString(append(b, `,"name":`...), c.Shared.Name)
		}
		b = append(b, '}')
	}
	return append(b, '}')
}
