# Argo CD health checks for the Sluice kinds, as a patch of the ConfigMap argocd-cm. See docs/operations/gitops.md.
# The script does not need useOpenLibs.
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.sluice.dev_AppDeployment: &health |
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end

    local function has(name, value)
      return conditions[name] ~= nil and conditions[name].status == value
    end

    local function health(value, condition)
      return { status = value, message = condition.message }
    end

    -- Whether the current step of an AppDeployment's rollout ends only when a user promotes it.
    local function isManualStep()
      local strategy = obj.spec.strategy
      local done = (status.lastRollout or {}).stepsDone or 0
      if strategy.type == "BlueGreen" then
        return done == 0 and (strategy.blueGreen or {}).autoPromote == false
      end
      -- A gate that runs before any traffic adds a step ahead of the canary's own.
      for _, gate in ipairs(obj.spec.gates or {}) do
        if gate.before == "Traffic" then
          done = done - 1
          break
        end
      end
      local steps = (strategy.canary or {}).steps or {}
      return (steps[done + 1] or {}).autoPromote == false
    end

    if obj.metadata.deletionTimestamp ~= nil then
      return { status = "Progressing", message = "The resource is being deleted." }
    end
    -- This comes first, because the operator rejects an oversized spec without updating status.observedGeneration.
    if has("Accepted", "False") and conditions.Accepted.observedGeneration == obj.metadata.generation then
      return health("Degraded", conditions.Accepted)
    end
    if status.observedGeneration == obj.metadata.generation and has("Stalled", "True") then
      return health("Degraded", conditions.Stalled)
    end
    if status.observedGeneration ~= obj.metadata.generation or conditions.Ready == nil then
      return { status = "Progressing", message = "Waiting for the operator to observe the spec." }
    end
    if has("Reconciling", "True") then
      local reason = conditions.Reconciling.reason
      local waitsForUser = reason == "Paused" or (reason == "StepInProgress" and isManualStep())
      return health(waitsForUser and "Suspended" or "Progressing", conditions.Reconciling)
    end
    -- Hibernation, standby and the expiry of a snapshot are intended, and must not hold up a sync.
    local isAtRest = ({ Hibernated = true, Standby = true, Expired = true })[conditions.Ready.reason]
    return health((has("Ready", "True") or isAtRest) and "Healthy" or "Progressing", conditions.Ready)
  resource.customizations.health.sluice.dev_SequenceCounter: *health
  resource.customizations.health.sluice.dev_OrderBook: *health
  resource.customizations.health.sluice.dev_Backup: *health
  resource.customizations.health.sluice.dev_FleetUpgrade: *health
