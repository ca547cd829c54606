package emit

import (
	"github.com/radial-project/radial/internal/engine/bicep/semantic"
)

func (e *emitter) definitions() *Object                   { return nil }
func (e *emitter) parameters() *Object                    { return nil }
func (e *emitter) functions() Array                       { return nil }
func (e *emitter) outputSchema(*semantic.Symbol) *Object  { return NewObject() }
func (e *emitter) importedVariables(*Object)              {}
func (e *emitter) exportMetadata(*Object)                 {}
func (e *emitter) needsTypeFeatures() bool                { return false }
func (e *emitter) variableName(s *semantic.Symbol) string { return s.Name }
func (e *emitter) functionName(s *semantic.Symbol) string { return "__bicep." + s.Name }
