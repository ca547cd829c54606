package preview

import (
	"context"
	"testing"

	"github.com/radial-project/radial/internal/runtime/share"
	"github.com/radial-project/radial/internal/testenv/sharetest"
)

func TestGreedyTenantLeavesPreviews(t *testing.T) {
	s := &Service{Previews: share.NewPool("previews", 4)} // Without resources, a preview fails once it has got its slot.
	sharetest.Greedy(t, s.Previews, func(ctx context.Context) { _, _ = s.Answer(ctx, Question{}) })
}
