package schema

// DropReadOnly makes a request keep what only the service may set: read-only
// properties of props are ignored, and those of stored stay. Objects
// are matched by name, items of arrays by position. Both are plaintext. A
// parent that the request leaves out goes with what stood in it, unless
// everything that it may hold is read-only. provisioningState and status, which
// no schema declares, are always the service's.
func (s *Schema) DropReadOnly(props, stored map[string]any) {
	delete(props, "provisioningState")
	delete(props, "status")
	if s.state.readOnlyBelow {
		s.state.keep(props, stored)
	}
}

func (st *state) keep(props, stored map[string]any) {
	for name, v := range props {
		c := st.child(name)
		if c == nil || !c.readOnlyBelow {
			continue
		}
		if c.readOnly {
			delete(props, name)
			continue
		}
		c.keepValue(v, stored[name])
	}
	for name, v := range stored {
		c := st.child(name)
		if c == nil || !c.readOnlyBelow || v == nil {
			continue
		}
		if _, given := props[name]; !given && (c.readOnly || c.allReadOnly()) {
			props[name] = copyValue(v)
		}
	}
}

func (st *state) keepValue(v, stored any) {
	switch c := v.(type) {
	case map[string]any:
		old, _ := stored.(map[string]any)
		st.keep(c, old)
	case []any:
		if st.items == nil || !st.items.readOnlyBelow {
			return
		}
		old, _ := stored.([]any)
		for i, e := range c {
			var o any
			if i < len(old) {
				o = old[i]
			}
			st.items.keepValue(e, o)
		}
	}
}

// allReadOnly reports whether st is an object all of whose members are
// read-only.
func (st *state) allReadOnly() bool {
	if len(st.props) == 0 || st.additional != nil || st.open {
		return false
	}
	for _, c := range st.props {
		if !c.readOnly {
			return false
		}
	}
	return true
}
