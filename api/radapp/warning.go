package radapp

// ConditionRecipeWarning is present while the last run of a Recipe's recipe has a warning, such as a parameter without effect. It does
// not affect Ready.
const ConditionRecipeWarning = "RecipeWarning"
