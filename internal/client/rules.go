package client

import (
	"context"
	"net/http"

	"github.com/radial-project/radial/api/arm"
)

// RuleReport returns the resources that break a rule or set a locked parameter. namespace is as for [Client.MembersNear].
func (c *Client) RuleReport(ctx context.Context, namespace string) (report arm.RuleReport, err error) {
	a, err := c.call(ctx, http.MethodGet, arm.RuleReportPath, namespaceQuery(namespace), nil, nil)
	if err == nil {
		err = a.decode("the report on rules", &report)
	}
	return report, err
}

// ValuesReport returns the resources whose charts get other values at their next write. namespace is as for [Client.MembersNear].
func (c *Client) ValuesReport(ctx context.Context, namespace string) (report arm.ValuesReport, err error) {
	a, err := c.call(ctx, http.MethodGet, arm.ValuesReportPath, namespaceQuery(namespace), nil, nil)
	if err == nil {
		err = a.decode("the report on values", &report)
	}
	return report, err
}
