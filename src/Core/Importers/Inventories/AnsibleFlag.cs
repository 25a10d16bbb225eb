namespace Cavra.Actors.Importers.Inventories;

/// <summary>
/// What Ansible reads as true or false. Labels are texts, and every text that is not empty counts as true in a play: so each has one word here, which
/// a playbook gets back as what it was.
/// </summary>
internal static class AnsibleFlag
{
    private static readonly HashSet<string> Yes = ["yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"];
    private static readonly HashSet<string> No = ["no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"];

    /// <summary>Whether a text without quotes is one, by YAML 1.1.</summary>
    public static bool IsOne(string text) => Yes.Contains(text) || No.Contains(text);

    /// <summary>The label for one.</summary>
    public static string Label(string text) => Yes.Contains(text) ? "true" : "false";
}
