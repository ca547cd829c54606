//go:build integration && slow

package dev

import (
	"testing"

	"github.com/radial-project/radial/internal/testenv/clustertest"
)

func TestMain(m *testing.M) { clustertest.Main(m) }
