// Package change groups previews, approvals, deployments, stacks, staged rollouts of recipes, cascading deletions and the repair
// of drift. A package belongs here if it predicts or coordinates a change of several resources.
package change
