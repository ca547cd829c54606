// Package routes groups the HTTP APIs of resources, types, root causes and administration. A package belongs here if it only
// combines the lower groups. A feature with logic of its own keeps its routes beside that logic.
package routes
