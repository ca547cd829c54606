package document

import "encoding/json"

// ToObject converts a struct or a map to a generic JSON object, with numbers as [json.Number].
func ToObject(v any) (map[string]any, error) {
	raw, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	object := map[string]any{}
	return object, Unmarshal(raw, &object)
}
