package config

import (
	"errors"

	"k8s.io/apimachinery/pkg/api/resource"
)

// Size is a flag that holds a number of bytes, written as in Kubernetes: 512Mi.
type Size int64

// Set implements [pflag.Value].
func (s *Size) Set(text string) error {
	q, err := resource.ParseQuantity(text)
	// The minimum catches a forgotten unit, and "512m", which is half a byte.
	if err != nil || !q.IsZero() && q.Value() < 1<<20 {
		return errors.New("specify a size of at least 1Mi, such as 512Mi or 2Gi, or 0 for no limit")
	}
	*s = Size(q.Value())
	return nil
}

// String implements [pflag.Value].
func (s *Size) String() string { return resource.NewQuantity(int64(*s), resource.BinarySI).String() }

// Type implements [pflag.Value].
func (s *Size) Type() string { return "size" }
