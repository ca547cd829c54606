package document

import (
	"bytes"
	"encoding/json"
	"encoding/json/jsontext"
	jsonv2 "encoding/json/v2"
	"errors"
	"io"
	"reflect"
	"strconv"
)

// Unmarshal is [json.Unmarshal] with [json.Number] in place of float64. It is for
// JSON that programs wrote, such as stored rows and responses, and applies none
// of the strict rules: data that an earlier release accepted stays readable.
func Unmarshal(raw []byte, v any) error { return unmarshal(raw, v, withExactNumbers) }

// UnmarshalKubernetes is like [Unmarshal], but numbers are int64 and float64, as for Kubernetes' own decoder.
func UnmarshalKubernetes(raw []byte, v any) error { return unmarshal(raw, v, withKubernetesNumbers) }

var (
	withExactNumbers      = withNumbers(func(text string) (any, error) { return json.Number(text), nil })
	withKubernetesNumbers = withNumbers(func(text string) (any, error) {
		if whole, err := strconv.ParseInt(text, 10, 64); err == nil {
			return whole, nil
		}
		return strconv.ParseFloat(text, 64)
	})
)

// withNumbers returns the options of encoding/json, with a function that converts the numbers in free-form values.
func withNumbers(number func(string) (any, error)) jsonv2.Options {
	return jsonv2.JoinOptions(json.DefaultOptionsV1(), jsonv2.WithUnmarshalers(jsonv2.UnmarshalFromFunc(
		func(d *jsontext.Decoder, into *any) (err error) {
			if reflect.ValueOf(*into).Kind() == reflect.Pointer { // The value is decoded into what it points to.
				return errors.ErrUnsupported
			}
			*into, err = readValue(d, number)
			return err
		})))
}

func unmarshal(raw []byte, v any, options jsonv2.Options) error {
	d := jsontext.NewDecoder(bytes.NewBuffer(raw), options)
	if err := jsonv2.UnmarshalDecode(d, v); errors.Is(err, io.EOF) {
		return ErrEmpty
	} else if err != nil {
		return err
	}
	if len(bytes.TrimSpace(raw[d.InputOffset():])) > 0 {
		return errorAt(raw, int(d.InputOffset()), trailingText)
	}
	return nil
}

// readValue reads a free-form value. The library would round its numbers, or take three times as long.
func readValue(d *jsontext.Decoder, number func(string) (any, error)) (any, error) {
	token, err := d.ReadToken()
	if err != nil {
		return nil, err
	}

	switch token.Kind() {
	case '{':
		return readObject(d, number)
	case '[':
		return readArray(d, number)
	case '"':
		return token.String(), nil
	case '0':
		return number(token.String())
	case 'n':
		return nil, nil
	}
	return token.Bool(), nil
}

func readObject(d *jsontext.Decoder, number func(string) (any, error)) (map[string]any, error) {
	for object := map[string]any{}; ; {
		token, err := d.ReadToken()
		if err != nil {
			return nil, err
		}
		if token.Kind() == '}' {
			return object, nil
		}
		key := token.String()
		if object[key], err = readValue(d, number); err != nil {
			return nil, err
		}
	}
}

func readArray(d *jsontext.Decoder, number func(string) (any, error)) ([]any, error) {
	items := []any{}
	for d.PeekKind() != ']' {
		item, err := readValue(d, number)
		if err != nil {
			return nil, err
		}
		items = append(items, item)
	}
	_, err := d.ReadToken()
	return items, err
}
