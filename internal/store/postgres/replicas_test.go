package postgres_test

import (
	"context"
	"fmt"

	"github.com/radial-project/radial/internal/core"
	"github.com/radial-project/radial/internal/store"
	"github.com/radial-project/radial/internal/store/postgres"
	"github.com/radial-project/radial/internal/testenv/storetest"
)

func resource(group, name string) core.ID {
	return core.GroupID(group).Resource("Applications.Core/extenders", name)
}

// childHold leases an operation and waits to be killed.
func childHold(dsn string) error {
	s, err := postgres.Open(context.Background(), dsn, postgres.Options{})
	if err != nil {
		return err
	}
	return storetest.LeaseAndBlock(context.Background(), s, crashTime)
}

// childWrite writes 20 resources and waits to be killed.
func childWrite(dsn string) error {
	s, err := postgres.Open(context.Background(), dsn, postgres.Options{})
	if err != nil {
		return err
	}
	for i := range 20 {
		_, err := s.Accept(context.Background(),
			store.Write{Resource: core.Resource{ID: resource("g", fmt.Sprint("child", i)), State: core.StateSucceeded}, Expect: "*"})
		if err != nil {
			return err
		}
	}
	fmt.Println("written")
	select {}
}
