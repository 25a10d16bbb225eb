namespace Cavra.Actors.Notifications.Kinds;

/// <summary>Text in Jira's markup.</summary>
internal static class JiraMarkup
{
    /// <summary>
    /// A block that is shown as it is. What would end the block gets a space: removed, it could leave another end behind.
    /// </summary>
    public static string Literal(string text) =>
        "{noformat}\n" + text.Replace("{noformat", "{ noformat", StringComparison.OrdinalIgnoreCase) + "\n{noformat}";
}
