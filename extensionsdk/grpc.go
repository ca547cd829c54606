package extensionsdk

import (
	"context"
	"encoding/json"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/radial-project/radial/extensionsdk/rpc"
)

// ConfigIDHeader is the gRPC header that carries the config ID in requests and responses, because the messages
// have no field for it. Implementations that do not know the header ignore it.
const ConfigIDHeader = "radial-config-id"

// GRPC returns a gRPC server that serves x as a Bicep local-deploy extension.
func GRPC(x Extension) *grpc.Server {
	s := grpc.NewServer(grpc.MaxRecvMsgSize(MaxRequest+64<<10), grpc.MaxSendMsgSize(MaxResponse+64<<10))
	rpc.RegisterBicepExtensionServer(s, &grpcServer{x: x})
	return s
}

type grpcServer struct {
	rpc.UnimplementedBicepExtensionServer
	x Extension
}

func (s *grpcServer) Ping(context.Context, *rpc.Empty) (*rpc.Empty, error) { return &rpc.Empty{}, nil }

func (s *grpcServer) GetTypeFiles(ctx context.Context, _ *rpc.Empty) (*rpc.TypeFilesResponse, error) {
	t, ok := s.x.(Typed)
	if !ok {
		return &rpc.TypeFilesResponse{}, nil
	}
	index, files, err := t.TypeFiles(ctx)
	return &rpc.TypeFilesResponse{IndexFile: index, TypeFiles: files}, err
}

func (s *grpcServer) Preview(ctx context.Context, r *rpc.ResourceSpecification) (*rpc.LocalExtensibilityOperationResponse, error) {
	spec, err := decodeSpecification(ctx, r)
	if err != nil {
		return errorResponse(err)
	}
	result, err := s.x.Preview(ctx, spec)
	if err != nil {
		return errorResponse(err)
	}
	return resourceResponse(ctx, &result)
}

func (s *grpcServer) CreateOrUpdate(ctx context.Context, r *rpc.ResourceSpecification) (*rpc.LocalExtensibilityOperationResponse, error) {
	spec, err := decodeSpecification(ctx, r)
	if err != nil {
		return errorResponse(err)
	}
	result, err := s.x.CreateOrUpdate(ctx, spec)
	if err != nil {
		return errorResponse(err)
	}
	if result.Operation != nil {
		if err := s.awaitOperation(ctx, *result.Operation); err != nil {
			return errorResponse(err)
		}
		identifiers := result.Operation.Identifiers
		if identifiers == nil {
			preview, err := s.x.Preview(ctx, spec)
			if err != nil {
				return errorResponse(err)
			}
			identifiers = preview.Identifiers
		}
		current, err := s.x.Get(ctx,
			Reference{Type: spec.Type, APIVersion: spec.APIVersion, Identifiers: identifiers, Config: spec.Config, ConfigID: spec.ConfigID})
		if err != nil {
			return errorResponse(err)
		}
		return resourceResponse(ctx, &current)
	}
	return resourceResponse(ctx, result.Resource)
}

func (s *grpcServer) Get(ctx context.Context, r *rpc.ResourceReference) (*rpc.LocalExtensibilityOperationResponse, error) {
	ref, err := decodeReference(ctx, r)
	if err != nil {
		return errorResponse(err)
	}
	result, err := s.x.Get(ctx, ref)
	if err != nil {
		return errorResponse(err)
	}
	return resourceResponse(ctx, &result)
}

func (s *grpcServer) Delete(ctx context.Context, r *rpc.ResourceReference) (*rpc.LocalExtensibilityOperationResponse, error) {
	ref, err := decodeReference(ctx, r)
	if err != nil {
		return errorResponse(err)
	}
	result, err := s.x.Delete(ctx, ref)
	if err == nil && result.Operation != nil {
		err = s.awaitOperation(ctx, *result.Operation)
	}
	if err != nil && !isNotFound(err) {
		return errorResponse(err)
	}
	if result.Resource == nil {
		result.Resource = &Resource{Type: ref.Type, APIVersion: ref.APIVersion, Identifiers: ref.Identifiers}
	}
	return resourceResponse(ctx, result.Resource)
}

// awaitOperation polls an operation until it finishes.
func (s *grpcServer) awaitOperation(ctx context.Context, o Operation) error {
	f, ok := s.x.(Follower)
	for {
		switch o.Status {
		case Succeeded, "":
			return nil
		case Failed, Canceled:
			if o.Error != nil {
				return o.Error
			}
			return Errorf("OperationFailed", "the operation finished with status %s", o.Status)
		}
		if !ok {
			return Errorf("InternalError", "the extension returned an operation but does not implement Follower")
		}
		wait := time.Minute
		if o.RetryAfterSeconds != nil {
			wait = time.Duration(*o.RetryAfterSeconds) * time.Second
		}
		t := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			t.Stop()
			return ctx.Err()
		case <-t.C:
		}
		next, err := f.Follow(ctx, o.Handle)
		if err != nil {
			return err
		}
		if next.Handle == nil {
			next.Handle = o.Handle
		}
		o = next
	}
}

func decodeSpecification(ctx context.Context, r *rpc.ResourceSpecification) (Specification, error) {
	s := Specification{Type: r.GetType(), APIVersion: r.GetApiVersion(), ConfigID: configID(ctx)}
	var err error
	if s.Properties, err = decodeObject("properties", r.GetProperties()); err != nil {
		return s, err
	}
	if r.Config != nil {
		s.Config, err = decodeObject("config", r.GetConfig())
	}
	return s, err
}

func decodeReference(ctx context.Context, r *rpc.ResourceReference) (Reference, error) {
	ref := Reference{Type: r.GetType(), APIVersion: r.GetApiVersion(), ConfigID: configID(ctx)}
	var err error
	if ref.Identifiers, err = decodeObject("identifiers", r.GetIdentifiers()); err != nil {
		return ref, err
	}
	if r.Config != nil {
		ref.Config, err = decodeObject("config", r.GetConfig())
	}
	return ref, err
}

func decodeObject(field, text string) (map[string]any, error) {
	m := map[string]any{}
	if err := Unmarshal([]byte(text), &m); err != nil {
		return nil, Errorf(CodeInvalid, "%s is not a JSON object: %v", field, err).At("/" + field)
	}
	return m, nil
}

func configID(ctx context.Context) string {
	in, _ := metadata.FromIncomingContext(ctx)
	if v := in.Get(ConfigIDHeader); len(v) > 0 {
		return v[0]
	}
	return ""
}

func resourceResponse(ctx context.Context, r *Resource) (*rpc.LocalExtensibilityOperationResponse, error) {
	if r == nil {
		return errorResponse(Errorf("InternalError", "the extension returned no resource"))
	}
	if r.Status == Failed || r.Status == Canceled {
		if r.Error != nil {
			return errorResponse(r.Error)
		}
		return errorResponse(Errorf("ResourceFailed", "the resource is %s", r.Status))
	}
	if r.ConfigID != "" {
		if err := grpc.SetHeader(ctx, metadata.Pairs(ConfigIDHeader, r.ConfigID)); err != nil {
			return nil, err
		}
	}
	out := &rpc.Resource{Type: r.Type, Identifiers: encodeObject(r.Identifiers), Properties: encodeObject(r.Properties)}
	if r.APIVersion != "" {
		out.ApiVersion = &r.APIVersion
	}
	if r.Status != "" {
		out.Status = &r.Status
	}
	return &rpc.LocalExtensibilityOperationResponse{Resource: out}, nil
}

func errorResponse(err error) (*rpc.LocalExtensibilityOperationResponse, error) {
	e := asError(err)
	out := &rpc.Error{Code: e.Code, Message: e.Message}
	if e.Target != "" {
		out.Target = &e.Target
	}
	for _, d := range e.Details {
		detail := &rpc.ErrorDetail{Code: d.Code, Message: d.Message}
		if d.Target != "" {
			detail.Target = &d.Target
		}
		out.Details = append(out.Details, detail)
	}
	if e.Inner != nil {
		if raw, err := json.Marshal(e.Inner); err == nil {
			inner := string(raw)
			out.InnerError = &inner
		}
	}
	return &rpc.LocalExtensibilityOperationResponse{ErrorData: &rpc.ErrorData{Error: out}}, nil
}
