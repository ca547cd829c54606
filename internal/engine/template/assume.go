package template

// Incomplete is an object of which only the listed fields are known. Expressions can select those fields, and every other
// use of the object is unknown. It must not be an item of an array or a field of a plain map.
type Incomplete map[string]any

// Assume lets the evaluations that have no [Runtime] read predicted values. answer returns what a query would return
// during the deployment, or false if that is not known. It is called with the expansion locked, so it must not use the expansion.
func (p *Expansion) Assume(answer func(Query) (value any, known bool)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.assumed = answer
}

// assume returns the predicted result of a query, or unknown as the error if there is none.
func (e *evaluator) assume(q Query, unknown error) (any, error) {
	if e.p.assumed == nil {
		return nil, unknown
	}
	value, known := e.p.assumed(q)
	if !known {
		return nil, unknown
	}
	v, err := e.importResponse(value, nil)
	if q.Resource == nil || !q.Resource.Deployment { // The outputs of a deployment are declared.
		allowMoreFields(v)
	}
	return v, err
}

// allowMoreFields makes a missing field unknown instead of an error, because a controller may still add it.
func allowMoreFields(v any) {
	switch v := v.(type) {
	case *orderedMap:
		v.partial = true
		for _, field := range v.values {
			allowMoreFields(field)
		}
	case []any:
		for _, item := range v {
			allowMoreFields(item)
		}
	}
}

func importIncomplete(fields Incomplete) (any, error) {
	v, err := importMap(fields)
	if o, ok := v.(*orderedMap); ok {
		o.partial, o.incomplete = true, true
	}
	return v, err
}

// assumedConfig returns the configuration of an import with the predicted values, or false if some are still unknown.
func (p *Expansion) assumedConfig(x *Extension) (map[string]any, bool) {
	if len(x.Unknown) == 0 {
		return x.Config, true
	}
	if p.assumed != nil {
		if config, err := p.Configuration(x, nil); err == nil {
			return config, true
		}
	}
	return x.Config, false
}
