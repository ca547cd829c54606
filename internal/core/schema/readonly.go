package schema

// DropReadOnly replaces the read-only properties in props with those in stored. Both must be plaintext.
// Properties are matched by name and array items by index. If props omits a parent object, its stored content
// is dropped, unless all of its properties are read-only. The provisioningState and status properties, which no
// schema declares, are always removed.
func (s *Schema) DropReadOnly(props, stored map[string]any) {
	delete(props, "provisioningState")
	delete(props, "status")
	if s.state.readOnlyBelow {
		s.state.restoreReadOnly(props, stored)
	}
}

func (st *state) restoreReadOnly(props, stored map[string]any) {
	for name, v := range props {
		c := st.child(name)
		if c == nil || !c.readOnlyBelow {
			continue
		}
		if c.readOnly {
			delete(props, name)
			continue
		}
		c.restoreReadOnlyValue(v, stored[name])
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

func (st *state) restoreReadOnlyValue(v, stored any) {
	switch c := v.(type) {
	case map[string]any:
		old, _ := stored.(map[string]any)
		st.restoreReadOnly(c, old)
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
			st.items.restoreReadOnlyValue(e, o)
		}
	}
}

// allReadOnly reports whether st is an object with only read-only properties.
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
