// Package preview predicts what a change does to the resources of the control plane. It stores nothing.
//
// A [Draft] predicts one operation: it runs the ordinary provider over a store whose writes stay in memory, and previews the
// recipes that those writes would run. A [Prediction] follows the writes of a deployment, a stack or a plan through a draft, and
// decides how long that may take and what the caller may learn. [Service.RecipeChange] does so for all users of a recipe.
package preview
