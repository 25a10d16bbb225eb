namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// Recognizes Ansible's Boolean values. Labels are strings and a play treats any non-empty string as true, so Booleans are normalized to
/// <c>true</c> or <c>false</c>, which playbooks receive as Booleans again.
/// </summary>
internal static class AnsibleFlag
{
    private static readonly HashSet<string> Yes = ["yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"];
    private static readonly HashSet<string> No = ["no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"];

    /// <summary>Returns whether an unquoted string is a Boolean in YAML 1.1.</summary>
    public static bool IsOne(string text) => Yes.Contains(text) || No.Contains(text);

    /// <summary>Returns the label value for a Boolean: <c>true</c> or <c>false</c>.</summary>
    public static string Label(string text) => Yes.Contains(text) ? "true" : "false";
}
