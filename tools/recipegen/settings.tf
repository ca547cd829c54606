# The part of the module that checks the variable settings, and passes it to the start script as words of the form NAME=VALUE.
# A rule has the kind choice, count or size, and the bounds of a size are mebibytes.

locals {
  wanted_settings = { for name, value in try(local.server.wanted_settings, {}) : name => try(lower(trimspace(value)), "") }
  setting_rules   = try(local.server.setting_rules, {})
  byte_unit       = try(local.server.byte_unit, "") # It follows a number of bytes, if the server has another default unit.

  # A number is null if its text cannot be read. If the server has another default unit than bytes, only 0 is clear without a unit.
  size_units = { "" = local.byte_unit == "" ? 1 : null, k = 1024, m = 1048576, g = 1073741824 }
  setting_numbers = {
    for name, text in local.wanted_settings : name => text == "0" ? 0 : try(
      local.setting_rules[name].kind == "count" ? tonumber(regex("^-?\\d+$", text)) :
      regex("^(\\d+)(?:[kmg][bi]?)?$", text)[0] * local.size_units[regex("^\\d+(.?)", text)[0]] / local.size_units.m,
      null
    )
  }

  # A value is the text that the server gets, which is empty if the rule does not allow it. A choice has the rule's spelling.
  setting_values = {
    for name, rule in local.setting_rules : name => try(
      [for choice in rule.of : choice if lower(choice) == local.wanted_settings[name]][0],
      local.setting_numbers[name] < rule.min || local.setting_numbers[name] > rule.max ? "" :
      rule.kind == "count" ? tostring(local.setting_numbers[name]) : "${local.setting_numbers[name] * local.size_units.m}${local.byte_unit}",
      ""
    ) if can(local.wanted_settings[name])
  }

  setting_problems = concat(
    [
      for name in keys(local.wanted_settings) : "This recipe has no setting ${name}: use one of ${join(", ", keys(local.setting_rules))}."
      if !can(local.setting_rules[name])
    ],
    [
      for name, rule in local.setting_rules : try("The setting ${name} must be one of ${join(", ", rule.of)}.", format(
        "The setting %s must be a whole ${rule.kind == "count" ? "number from %d to %d" : "size from %dMB to %dMB"}.",
        name, rule.min, rule.max,
      ))
      if try(local.setting_values[name] == "", false)
    ],
    [
      for name, value in local.setting_values : "The setting ${name} cannot have a space, at which the start script would cut it."
      if length(split(" ", value)) > 1
    ],
  )
  setting_words = join(" ", [for name, value in local.setting_values : "${name}=${value}"])
}
