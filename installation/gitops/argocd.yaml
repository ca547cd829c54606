# These health checks make Argo CD wait for DeploymentTemplates, for Recipes and for the workloads that connect to them.
# The file is a merge patch:
#
#   kubectl -n argocd patch configmap argocd-cm --type merge --patch-file argocd.yaml
#
# docs/guides/gitops.md explains it.
data:
  resource.customizations.health.radapp.io_Recipe: &conditions |
    local status, conditions = obj.status or {}, {}
    for _, c in ipairs(status.conditions or {}) do
      conditions[c.type] = c
    end
    local ready, reconciling = conditions.Ready, conditions.Reconciling or {}
    if ready == nil or status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Radial has not processed the latest change"}
    elseif ready.reason == "Suspended" then
      return {status = "Suspended", message = ready.message}
    elseif ready.status == "True" then
      return {status = "Healthy", message = ready.message}
    elseif ready.reason == "ServerUnavailable" then
      return {status = "Progressing", message = ready.message}
    elseif conditions.Stalled ~= nil or reconciling.reason == "ProgressingWithRetry" then
      return {status = "Degraded", message = ready.message}
    end
    return {status = "Progressing", message = ready.message}
  resource.customizations.health.radapp.io_DeploymentTemplate: *conditions
  # A script replaces Argo CD's own check of a kind, so this one also judges workloads without connections.
  resource.customizations.health.apps_Deployment: &workload |
    local spec, status, annotations = obj.spec, obj.status or {}, obj.metadata.annotations or {}
    local function is(health, message)
      return {status = health, message = message}
    end
    local function condition(name, value)
      for _, c in ipairs(status.conditions or {}) do
        if c.type == name and c.status == value then
          return c
        end
      end
    end

    if obj.kind == "Job" and condition("Failed", "True") then
      return is("Degraded", condition("Failed", "True").message)
    elseif obj.kind == "Job" and condition("Complete", "True") then
      return is("Healthy", "The Job has completed")
    end

    -- The report may describe an earlier version of the workload, so only a stall of this generation fails the sync.
    local report = annotations["radapp.io/status"]
    if annotations["radapp.io/held"] or report and not string.find(report, '"phrase":"Ready"', 1, true) then
      local why = "; run: radial why -n " .. obj.metadata.namespace .. " " .. string.lower(obj.kind) .. "/" .. obj.metadata.name
      local stalledAt = string.match(report or "", '"type":"Stalled","status":"True","observedGeneration":(%d+)')
      if stalledAt and tonumber(stalledAt) == obj.metadata.generation then
        return is("Degraded", "Radial cannot connect it without a correction" .. why)
      end
      return is("Progressing", "Radial has not connected it" .. why)
    end

    if obj.kind == "CronJob" then
      local ended = not spec.suspend and #(status.active or {}) == 0
      if ended and status.lastSuccessfulTime and status.lastSuccessfulTime < (status.lastScheduleTime or "") then
        return is("Degraded", "The latest Job did not succeed")
      end
      return is("Healthy", "")
    elseif spec.suspend or spec.paused then
      return is("Suspended", "The " .. obj.kind .. " is paused")
    elseif obj.kind == "Job" then
      return is("Progressing", "The Job has not completed")
    elseif (status.observedGeneration or 0) < obj.metadata.generation then
      return is("Progressing", "Kubernetes has not processed the latest change")
    end

    local stalled = condition("Progressing", "False")
    if stalled and stalled.reason == "ProgressDeadlineExceeded" then
      return is("Degraded", stalled.message)
    end
    local wanted, updated, available = spec.replicas or 0, status.updatedReplicas or 0, status.availableReplicas or 0
    local strategy = spec.updateStrategy or {}
    local exempt = (strategy.rollingUpdate or {}).partition or 0
    if obj.kind == "DaemonSet" then
      wanted, updated, available = status.desiredNumberScheduled or 0, status.updatedNumberScheduled or 0, status.numberAvailable or 0
    elseif obj.kind == "Deployment" then
      wanted = math.max(wanted, status.replicas or 0)
    end
    if strategy.type ~= "OnDelete" and updated < wanted - exempt then
      return is("Progressing", updated .. " of " .. (wanted - exempt) .. " pods are updated")
    end
    return is(available < wanted and "Progressing" or "Healthy", available .. " of " .. wanted .. " pods are available")
  resource.customizations.health.apps_StatefulSet: *workload
  resource.customizations.health.apps_DaemonSet: *workload
  resource.customizations.health.batch_Job: *workload
  resource.customizations.health.batch_CronJob: *workload
  # The script needs Lua's libraries for strings and numbers.
  resource.customizations.useOpenLibs.apps_Deployment: "true"
  resource.customizations.useOpenLibs.apps_StatefulSet: "true"
  resource.customizations.useOpenLibs.apps_DaemonSet: "true"
  resource.customizations.useOpenLibs.batch_Job: "true"
  resource.customizations.useOpenLibs.batch_CronJob: "true"
  # The entry that connects a Job is no drift. Self-heal would otherwise run a Job with Replace=true again and again.
  resource.customizations.ignoreDifferences.batch_Job: |
    jqPathExpressions:
      - >-
        .spec.template.spec | (.containers, .initContainers) | .[]? | .envFrom[]?
        | select((.secretRef.name // "") | endswith("-job.connections.radapp.io"))
