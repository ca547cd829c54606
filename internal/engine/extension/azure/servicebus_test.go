package azure_test

import (
	"testing"

	"github.com/radial-project/radial/internal/testenv/armtest"
)

func TestSubscriptionOfTopicIsNotTakenForThatOfAzure(t *testing.T) {
	w := newWorld(t)
	topic := armtest.ResourceID("Microsoft.ServiceBus/namespaces", "bus") + "/topics/events"
	w.AddResource(topic)
	w.apply("resource s 'Microsoft.ServiceBus/namespaces/topics/subscriptions@2021-11-01' = { name: 'bus/events/mail' }")
	w.want("it exists", w.exists(topic+"/subscriptions/mail"), true)
	w.Server.Remove("/subscriptions/" + armtest.Subscription)
	w.wantError(w.tryDelete("delete"), "SubscriptionNotFound")
}
