local annotations = obj.annotations or {}
local header = obj.matches and obj.matches[1].headers[1] or {}
annotations["edge.example.com/canary"] = "true"
annotations["edge.example.com/canary-weight"] = obj.weight ~= "-1" and obj.weight or nil
annotations["edge.example.com/canary-by-header"] = header.name
annotations["edge.example.com/canary-by-header-value"] = header.value
return annotations
