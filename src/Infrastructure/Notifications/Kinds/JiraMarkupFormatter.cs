namespace Cavra.Actors.Notifications.Kinds;

/// <summary>Formats text as Jira wiki markup.</summary>
internal static class JiraMarkupFormatter
{
    /// <summary>
    /// Wraps text in a <c>noformat</c> block. An embedded terminator is broken with a space, because removing it could form another
    /// terminator.
    /// </summary>
    public static string WrapInNoFormatBlock(string text) =>
        "{noformat}\n" + text.Replace("{noformat", "{ noformat", StringComparison.OrdinalIgnoreCase) + "\n{noformat}";
}
