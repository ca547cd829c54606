package descriptor

import (
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/radial-project/radial/api/ankka/v1alpha1"
	"github.com/radial-project/radial/api/arm"
	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/services/cloud"
	"github.com/radial-project/radial/internal/text/lazyregexp"
)

// storageVariablePrefix is the prefix of the variables with which a service configures its own object store.
const storageVariablePrefix = "ANKKA_S3_"

var (
	variablePattern   = lazyregexp.New(`^[-._a-zA-Z][-._a-zA-Z0-9]*$`)
	entryPattern      = lazyregexp.New(`^[-._a-zA-Z0-9]+$`)
	cpuPattern        = lazyregexp.New(`^[0-9]+(\.[0-9]+)?m?$`)
	memoryPattern     = lazyregexp.New(`^[0-9]+(\.[0-9]+)?([kMGT]|[KMGT]i)?$`)
	databasePattern   = lazyregexp.New(`^[a-z0-9]([-a-z0-9]*[a-z0-9])?$`)
	labelKeyPattern   = lazyregexp.New(`^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$`)
	labelValuePattern = lazyregexp.New(`^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$`)
)

// reader collects validation problems. Its messages do not quote values, which may be misplaced secrets.
type reader struct{ problems []core.Error }

func (r *reader) errorf(path, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if path != "" {
		text = path + ": " + text
	}
	r.problems = append(r.problems, core.Error{Code: core.CodeInvalidContent, Message: text, Target: path})
}

func (r *reader) check(path string, err error) {
	if err != nil {
		r.errorf(path, "%s", err)
	}
}

// err returns an error that lists all problems, or nil if there are none.
func (r *reader) err(subject string) error {
	switch len(r.problems) {
	case 0:
		return nil
	case 1:
		return core.Errorf(core.CodeInvalidContent, "invalid %s: %s", subject, r.problems[0].Message).WithTarget(r.problems[0].Target).
			WithDetails(r.problems...)
	}
	texts := make([]string, len(r.problems))
	for i, p := range r.problems {
		texts[i] = p.Message
	}
	return core.Errorf(core.CodeInvalidContent, "invalid %s (%d errors): %s", subject, len(texts), strings.Join(texts, "; ")).
		WithDetails(r.problems...)
}

func joinPath(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// object calls the function for each field, in name order. It reports unknown fields and missing required
// fields. A null field counts as missing.
func (r *reader) object(path string, v any, fields map[string]func(path string, v any), required ...string) {
	o, ok := v.(map[string]any)
	if !ok {
		r.errorf(path, "must be an object")
		return
	}
	known := slices.Sorted(maps.Keys(fields))
	for _, name := range slices.Sorted(maps.Keys(o)) {
		read, ok := fields[name]
		switch {
		case !ok:
			hint := "valid fields are " + strings.Join(known, ", ")
			if near := core.Nearest(name, known); len(near) > 0 {
				hint = "did you mean " + strings.Join(near, " or ") + "?"
			}
			r.errorf(joinPath(path, displayName(name)), "unknown field; %s", hint)
		case o[name] != nil:
			read(joinPath(path, name), o[name])
		}
	}
	for _, name := range required {
		if o[name] == nil {
			r.errorf(joinPath(path, name), "is required")
		}
	}
}

func displayName(name string) string {
	return core.TruncateRunes(v1alpha1.Clean(name), 60)
}

func (r *reader) string(path string, v any, limit int) string {
	s, ok := v.(string)
	switch {
	case !ok:
		r.errorf(path, "must be a string%s", quoteHint(v))
	case s == "":
		r.errorf(path, "is empty")
	case len(s) > limit:
		r.errorf(path, "has %d characters, and the limit is %d", len(s), limit)
		return ""
	}
	return s
}

// matching reads a string and reports the problem unless it matches the pattern.
func (r *reader) matching(path string, v any, limit int, pattern *regexp.Regexp, problem string) string {
	s := r.string(path, v, limit)
	if s != "" && !pattern.MatchString(s) {
		r.errorf(path, "%s", problem)
	}
	return s
}

// quoteHint suggests quotes for a value that YAML parsed as a number or boolean.
func quoteHint(v any) string {
	switch v.(type) {
	case json.Number, bool, float64, int64:
		return " (write it in quotes)"
	}
	return ""
}

func (r *reader) bool(path string, v any) bool {
	b, ok := v.(bool)
	if !ok {
		r.errorf(path, "must be true or false")
	}
	return b
}

func (r *reader) number(path string, v any, minimum, limit int64) int64 {
	var n int64
	var err error
	switch v := v.(type) {
	case json.Number:
		n, err = v.Int64()
	case int64:
		n = v
	case float64:
		if n = int64(v); float64(n) != v {
			err = fmt.Errorf("fraction")
		}
	default:
		r.errorf(path, "must be a whole number")
		return 0
	}
	if err != nil || n < minimum || n > limit {
		r.errorf(path, "must be a whole number from %d to %d", minimum, limit)
		return 0
	}
	return n
}

func (r *reader) list(path string, v any, limit int, each func(path string, v any)) {
	l, ok := v.([]any)
	switch {
	case !ok:
		r.errorf(path, "must be a list")
		return
	case len(l) > limit:
		r.errorf(path, "has %d items, and the limit is %d", len(l), limit)
		return
	}
	for i, e := range l {
		each(fmt.Sprintf("%s[%d]", path, i), e)
	}
}

func (r *reader) stringMap(path string, v any, each func(path, key, value string)) map[string]string {
	o, ok := v.(map[string]any)
	if !ok {
		r.errorf(path, "must be an object of strings")
		return nil
	}
	if len(o) > 64 {
		r.errorf(path, "has %d entries, and the limit is 64", len(o))
		return nil
	}
	out := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(o)) {
		s, ok := o[name].(string)
		if !ok {
			r.errorf(joinPath(path, displayName(name)), "must be a string%s", quoteHint(o[name]))
			continue
		}
		each(joinPath(path, displayName(name)), name, s)
		out[name] = s
	}
	return out
}

func (r *reader) service(path string, v any) arm.ServiceSpec {
	var s arm.ServiceSpec
	fields := map[string]func(string, any){
		"image": func(path string, v any) {
			if s.Image = r.string(path, v, 1024); strings.ContainsFunc(s.Image, func(c rune) bool { return c <= ' ' || c > '~' }) {
				r.errorf(path, "is not a valid image reference: it contains white space or other invalid characters")
			}
		},
		"env": func(path string, v any) {
			r.list(path, v, 512, func(path string, v any) { s.Env = append(s.Env, r.variable(path, v)) })
		},
		"labels": func(path string, v any) {
			s.Labels = r.stringMap(path, v, func(path, key, value string) {
				r.checkMetadataKey(path, key)
				if !labelValuePattern().MatchString(value) {
					r.errorf(path, "is not a valid label value: use at most 63 letters, digits, hyphens, underscores and dots, "+
						"with a letter or digit at each end")
				}
			})
		},
		"annotations": func(path string, v any) {
			s.Annotations = r.stringMap(path, v, func(path, key, value string) {
				r.checkMetadataKey(path, key)
				if len(value) > 65536 {
					r.errorf(path, "has %d characters, and the limit is 65536", len(value))
				}
			})
		},
		"http":                    func(path string, v any) { s.HTTP = r.bool(path, v) },
		"port":                    func(path string, v any) { n := int32(r.number(path, v, 1, 65535)); s.Port = &n },
		"provisionObjectStorage":  func(path string, v any) { s.ProvisionObjectStorage = r.bool(path, v) },
		"exposeObjectStorage":     func(path string, v any) { s.ExposeObjectStorage = r.bool(path, v) },
		"objectStorageVersioning": func(path string, v any) { s.ObjectStorageVersioning = r.bool(path, v) },
		"runtime":                 func(path string, v any) { s.Runtime = r.string(path, v, 128) },
		"database": func(path string, v any) {
			s.Database = r.matching(path, v, 63, databasePattern(), "must be lower-case letters, digits and hyphens")
		},
		"objectStorageOrigins": func(path string, v any) {
			r.list(path, v, 64, func(path string, v any) {
				o := r.string(path, v, 512)
				if o != "" {
					r.check(path, v1alpha1.ValidateOrigin(o))
				}
				if slices.Contains(s.ObjectStorageOrigins, o) {
					r.errorf(path, "is listed twice")
				}
				s.ObjectStorageOrigins = append(s.ObjectStorageOrigins, o)
			})
		},
		"objectStorageSoftDeleteDays": func(path string, v any) { s.ObjectStorageSoftDeleteDays = r.number(path, v, 0, 36500) },
		"objectStorageVersionAgeDays": func(path string, v any) { n := r.number(path, v, 1, 36500); s.ObjectStorageVersionAgeDays = &n },
		"resources":                   func(path string, v any) { s.Resources = r.resources(path, v) },
	}
	r.object(path, v, fields, "image")
	r.checkConsistency(path, &s)
	return s
}

// checkMetadataKey rejects label and annotation keys that are invalid or that the platform uses to identify its
// objects.
func (r *reader) checkMetadataKey(path, key string) {
	switch prefix, _, _ := strings.Cut(key, "/"); {
	case !labelKeyPattern().MatchString(key):
		r.errorf(path, "is not a valid label or annotation key")
	case prefix == v1alpha1.Group || key == v1alpha1.LabelManagedBy || key == v1alpha1.LabelName:
		r.errorf(path, "is set by the platform and cannot be declared")
	}
}

func (r *reader) variable(path string, v any) arm.EnvVar {
	var e arm.EnvVar
	hasValue := false
	r.object(path, v, map[string]func(string, any){
		"name": func(path string, v any) {
			e.Name = r.string(path, v, 256)
			switch {
			case e.Name == "":
			case !variablePattern().MatchString(e.Name):
				r.errorf(path, "is not a valid variable name: use letters, digits, hyphens, underscores and dots, and do not start with a digit")
			default:
				r.check(path, cloud.CheckVariable(e.Name))
			}
		},
		"value": func(path string, v any) {
			s, ok := v.(string)
			hasValue = true
			switch e.Value = s; {
			case !ok:
				r.errorf(path, "must be a string%s", quoteHint(v))
			case len(s) > 65536:
				r.errorf(path, "has %d characters, and the limit is 65536", len(s))
			}
		},
		"secretKeyRef": func(path string, v any) {
			ref := &arm.SecretKeyRef{}
			r.object(path, v, map[string]func(string, any){
				"name": func(path string, v any) {
					if ref.Name = r.string(path, v, 63); ref.Name == "" {
						return
					}
					if err := cloud.CheckSecretReference(ref.Name); err != nil {
						r.check(path, err)
						return
					}
					r.check(path, v1alpha1.ValidateName("secret", ref.Name))
				},
				"key": func(path string, v any) {
					ref.Key = r.matching(path, v, 253, entryPattern(), "is not a valid entry name: use letters, digits, hyphens, underscores and dots")
				},
			}, "name", "key")
			e.SecretKeyRef = ref
		},
	}, "name")
	if hasValue && e.SecretKeyRef != nil {
		r.errorf(path, "has both value and secretKeyRef; set only one of them")
	}
	return e
}

func (r *reader) resources(path string, v any) *arm.ServiceResources {
	out := &arm.ServiceResources{}
	r.object(path, v, map[string]func(string, any){
		"cpu": func(path string, v any) {
			out.CPU = r.matching(path, v, 32, cpuPattern(), "must be a CPU quantity, such as \"500m\" or \"2\"")
		},
		"memory": func(path string, v any) {
			out.Memory = r.matching(path, v, 32, memoryPattern(), "must be a memory quantity, such as \"256Mi\"")
		},
		"autoscaling": func(path string, v any) {
			a := &arm.Autoscaling{}
			r.object(path, v, map[string]func(string, any){
				"minInstances": func(path string, v any) { n := int32(r.number(path, v, 1, 10000)); a.MinInstances = &n },
				"maxInstances": func(path string, v any) { n := int32(r.number(path, v, 1, 10000)); a.MaxInstances = &n },
			})
			minimum := int32(1)
			if a.MinInstances != nil {
				minimum = *a.MinInstances
			}
			if a.MaxInstances != nil && *a.MaxInstances != 0 && *a.MaxInstances < minimum {
				r.errorf(path, "maxInstances (%d) is less than minInstances (%d)", *a.MaxInstances, minimum)
			}
			out.Autoscaling = a
		},
	})
	return out
}

// checkConsistency reports problems that involve more than one field.
func (r *reader) checkConsistency(path string, s *arm.ServiceSpec) {
	seen := map[string]bool{}
	for i, e := range s.Env {
		path := fmt.Sprintf("%s[%d]", joinPath(path, "env"), i)
		if e.Name == "" {
			continue
		}
		if seen[e.Name] {
			r.errorf(joinPath(path, "name"), "env var '%s' is declared twice", displayName(e.Name))
		}
		seen[e.Name] = true
		if s.ProvisionObjectStorage && strings.HasPrefix(e.Name, storageVariablePrefix) {
			r.errorf(joinPath(path, "name"), "env var '%s' configures the service's own object store, "+
				"which conflicts with provisionObjectStorage; remove one of them", displayName(e.Name))
		}
	}
	requireStorage := func(name string, isSet bool) {
		if isSet && !s.ProvisionObjectStorage {
			r.errorf(joinPath(path, name), "requires provisionObjectStorage")
		}
	}
	requireStorage("exposeObjectStorage", s.ExposeObjectStorage)
	requireStorage("objectStorageOrigins", len(s.ObjectStorageOrigins) > 0)
	requireStorage("objectStorageVersioning", s.ObjectStorageVersioning)
	requireStorage("objectStorageSoftDeleteDays", s.ObjectStorageSoftDeleteDays > 0)
	requireStorage("objectStorageVersionAgeDays", s.ObjectStorageVersionAgeDays != nil)
}
