local rules = {}
for _, rule in ipairs(obj.data.spec.rules) do
  if rule.backends and rule.backends[1].name == obj.stableService then
    for _, match in ipairs(obj.matches or {}) do
      table.insert(rules, {header = match.headers[1], backends = {{name = obj.canaryService, weight = 1}}})
    end
    if obj.canaryWeight >= 0 then
      rule.backends[1].weight = obj.stableWeight
      table.insert(rule.backends, {name = obj.canaryService, weight = obj.canaryWeight})
    end
  end
  table.insert(rules, rule)
end
obj.data.spec.rules = rules
return obj.data
