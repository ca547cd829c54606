package storetest

import (
	"encoding/json"
	"math"
	"strings"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
)

var usageCases = map[string]func(*fixture){
	"every part of a resource counts for its tenant": func(f *fixture) {
		f.start([]string{"g"})
		id, text := ext("g", "a"), strings.Repeat("é", 5000)
		value := json.RawMessage(`"` + text + `"`)
		f.accept(id, func(w *store.Write) {
			r := &w.Resource
			r.Tenant, r.Location, r.Tags, r.Properties, r.Status = "user:ann", text, map[string]string{"t": text}, value, value
			r.Secrets = map[string]json.RawMessage{store.InputsSecret: value}
		})
		l := f.leaseOne()
		f.wantEqual("user:ann", l.Resource.Tenant, "the tenant of the stored resource")
		f.wantCode(f.SaveOutputs(f.ctx, l.Operation.ID, l.Operation.Fence, []core.Output{{ID: ext("g", "out"), Handle: value}}, nil),
			"", "save outputs")
		scopes := must(f.ResourceSizes(f.ctx, "", 2))
		f.wantEqual(2, len(scopes), "the first page")
		size := must(f.ResourceSizes(f.ctx, scopes[1].Key, 2))[0]
		size.Bytes /= int64(len(text))
		f.wantEqual(store.ResourceSize{Key: id.Key(), Tenant: "user:ann", Bytes: 6}, size, "the size in multiples of the string's length")
	},
	"operation sizes include messages, and only finished operations are deleted": func(f *fixture) {
		f.start([]string{"g"})
		parent := f.accept(ext("g", "a"))
		f.leaseOne()
		child := f.accept(ext("g", "b"), func(w *store.Write) { w.Operation.Parent, w.Operation.Tenant = parent, "user:ann" })
		l := f.leaseOne()
		f.wantCode(f.Append(f.ctx, child, l.Operation.Fence, []store.Message{{Time: f.now, Text: strings.Repeat("x", 10000)}}), "", "append")
		f.finish(l, core.StateSucceeded)
		size := must(f.OperationSizes(f.ctx, math.MaxInt64, 1))[0]
		size.Bytes /= 10000
		f.wantEqual(store.OperationSize{Seq: size.Seq, ID: child, Tenant: "user:ann", Bytes: 1, Ended: f.now, ParentLive: true},
			size, "the newest")
		rest := must(f.OperationSizes(f.ctx, size.Seq, 9))
		f.wantEqual(1, len(rest), "the second page")
		f.wantCode(f.DeleteOperations(f.ctx, []string{parent, child, "unknown"}), "", "delete")
		f.wantEqual(rest, must(f.OperationSizes(f.ctx, math.MaxInt64, 9)), "the remaining operations")
		_, err := f.Operation(f.ctx, child)
		f.wantCode(err, core.CodeNotFound, "the deleted operation")
	},
	"an id beyond the limit is refused": func(f *fixture) {
		f.start([]string{"g"})
		long := ext("g", strings.Repeat("n", core.MaxIDBytes))
		_, err := f.Accept(f.ctx, f.newPut(long))
		f.wantCode(err, core.CodeBadRequest, "a resource")
		_, err = f.Accept(f.ctx, f.newPut(ext("g", "a"), func(w *store.Write) { w.Edges = []core.Edge{{To: long}} }))
		f.wantCode(err, core.CodeBadRequest, "an edge")
		_, err = f.Accept(f.ctx, f.newPut(ext("g", "a"), func(w *store.Write) { w.Parents = []core.Resource{{ID: long}} }))
		f.wantCode(err, core.CodeBadRequest, "a parent")
	},
}
