// It declares nothing, so applying it deletes all resources of a stack.
param environment string

output environment string = environment
