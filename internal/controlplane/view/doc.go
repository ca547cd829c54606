// Package view groups graphs, the live topology, the objects and logs of resources, metrics and the dashboard. A package belongs
// here if it shows the present state and changes no resource.
package view
