package core

import (
	"bytes"
	"encoding/json"

	"github.com/radial-project/radial/api/arm"
)

// Wire converts the error to the API's type. It returns nil for nil.
func (e *Error) Wire() *arm.Error {
	if e == nil {
		return nil
	}
	out := &arm.Error{Code: string(e.Code), Message: e.Message, Target: e.Target}
	for _, detail := range e.Details {
		out.Details = append(out.Details, *detail.Wire())
	}
	for _, info := range e.Info {
		if raw, err := json.Marshal(info.Info); err == nil {
			out.AdditionalInfo = append(out.AdditionalInfo, arm.ErrorInfo{Type: info.Type, Info: raw})
		}
	}
	return out
}

// ErrorFromWire is the inverse of [Error.Wire].
func ErrorFromWire(e *arm.Error) *Error {
	if e == nil {
		return nil
	}
	out := &Error{Code: Code(e.Code), Message: e.Message, Target: e.Target}
	for _, detail := range e.Details {
		out.Details = append(out.Details, *ErrorFromWire(&detail))
	}
	for _, info := range e.AdditionalInfo {
		var value any
		decoder := json.NewDecoder(bytes.NewReader(info.Info))
		decoder.UseNumber()
		if decoder.Decode(&value) == nil {
			out.Info = append(out.Info, ErrorInfo{Type: info.Type, Info: value})
		}
	}
	return out
}
