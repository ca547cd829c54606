package client

import (
	"context"
	"net/http"

	"github.com/radial-project/radial/api/arm"
)

// RuleReport returns the resources that break a rule or set a locked parameter.
func (c *Client) RuleReport(ctx context.Context) (report arm.RuleReport, err error) {
	a, err := c.call(ctx, http.MethodGet, arm.RuleReportPath, versionQuery(apiVersionUCP), nil, nil)
	if err == nil {
		err = a.decode("the report on rules", &report)
	}
	return report, err
}

// ValuesReport returns the resources whose charts get other values at their next write.
func (c *Client) ValuesReport(ctx context.Context) (report arm.ValuesReport, err error) {
	a, err := c.call(ctx, http.MethodGet, arm.ValuesReportPath, versionQuery(apiVersionUCP), nil, nil)
	if err == nil {
		err = a.decode("the report on values", &report)
	}
	return report, err
}
