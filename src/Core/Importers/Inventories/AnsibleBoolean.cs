namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Recognizes Ansible's Boolean values. Labels are strings and a play treats any non-empty string as true, so Booleans are normalized to
/// <c>true</c> or <c>false</c>, which playbooks receive as Booleans again.
/// </summary>
internal static class AnsibleBoolean
{
    private static readonly HashSet<string> TrueValues = ["yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"];
    private static readonly HashSet<string> FalseValues = ["no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"];

    /// <summary>Returns whether an unquoted string is a Boolean in YAML 1.1.</summary>
    public static bool IsBoolean(string text) => TrueValues.Contains(text) || FalseValues.Contains(text);

    /// <summary>Returns the label value for a Boolean: <c>true</c> or <c>false</c>.</summary>
    public static string ToLabelValue(string text) => TrueValues.Contains(text) ? "true" : "false";
}
