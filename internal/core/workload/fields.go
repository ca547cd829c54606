package workload

import "k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

// fields reads a JSON object without copying it. A field that is missing or has another type reads as the zero value.
type fields map[string]any

func (f fields) at(path ...string) any {
	value, _, _ := unstructured.NestedFieldNoCopy(f, path...)
	return value
}

func (f fields) text(path ...string) string {
	text, _ := f.at(path...).(string)
	return text
}

func (f fields) isTrue(path ...string) bool { return f.at(path...) == true }

func (f fields) number(path ...string) int64 { return f.numberOr(0, path...) }

func (f fields) numberOr(fallback int64, path ...string) int64 {
	switch n := f.at(path...).(type) {
	case int64:
		return n
	case float64:
		return int64(n)
	}
	return fallback
}

func (f fields) objects(path ...string) (all []fields) {
	list, _ := f.at(path...).([]any)
	for _, item := range list {
		if object, ok := item.(map[string]any); ok {
			all = append(all, object)
		}
	}
	return all
}

// condition returns the condition with a type and a status, or nil.
func (f fields) condition(conditionType, status string) fields {
	for _, c := range f.objects("status", "conditions") {
		if c["type"] == conditionType && c["status"] == status {
			return c
		}
	}
	return nil
}
