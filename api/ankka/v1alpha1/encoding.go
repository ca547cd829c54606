package v1alpha1

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Every parameter and output is a string: lists are comma-separated, booleans are "true" or "false", and
// numbers are decimal. Only the functions in this file encode and decode them, and each pair round-trips.

// FormatList joins items with commas. It rejects items that are empty or contain a comma, because they could
// not be parsed back.
func FormatList(items []string) (string, error) {
	for _, item := range items {
		if item == "" || strings.Contains(item, ",") {
			return "", fmt.Errorf("%s cannot be an item of a comma-separated list", printable(item))
		}
	}
	return strings.Join(items, ","), nil
}

// ParseList parses a comma-separated list. The empty string is the empty list.
func ParseList(text string) ([]string, error) {
	if text == "" {
		return nil, nil
	}
	items := strings.Split(text, ",")
	if slices.Contains(items, "") {
		return nil, errors.New("must be a comma-separated list without empty items")
	}
	return items, nil
}

// FormatPairs encodes a map as a list of key=value, sorted by key. Keys must not contain "=" or commas, and
// values must not contain commas.
func FormatPairs(pairs map[string]string) (string, error) {
	items := make([]string, 0, len(pairs))
	for _, k := range slices.Sorted(maps.Keys(pairs)) {
		if k == "" || strings.Contains(k, "=") {
			return "", fmt.Errorf("%s cannot be the key of a pair", printable(k))
		}
		items = append(items, k+"="+pairs[k])
	}
	return FormatList(items)
}

// ParsePairs is the inverse of FormatPairs. A value may contain "=".
func ParsePairs(text string) (map[string]string, error) {
	items, err := ParseList(text)
	if err != nil {
		return nil, err
	}
	pairs := make(map[string]string, len(items))
	for _, item := range items {
		k, v, ok := strings.Cut(item, "=")
		if _, twice := pairs[k]; !ok || k == "" || twice {
			return nil, errors.New("must be a comma-separated list of key=value, each key once")
		}
		pairs[k] = v
	}
	return pairs, nil
}

// FormatBool returns "true" or "false".
func FormatBool(b bool) string { return strconv.FormatBool(b) }

// ParseBool accepts only "true" and "false".
func ParseBool(text string) (bool, error) {
	switch text {
	case "true":
		return true, nil
	case "false":
		return false, nil
	}
	return false, errors.New(`must be "true" or "false"`)
}

// FormatNumber returns n in decimal.
func FormatNumber(n int64) string { return strconv.FormatInt(n, 10) }

// ParseNumber parses a non-negative decimal number without a sign, spaces or leading zeros.
func ParseNumber(text string) (int64, error) {
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil || n < 0 || FormatNumber(n) != text {
		return 0, errors.New("must be a whole number in decimal, zero or more")
	}
	return n, nil
}
