using Cavra.Actors.Hosts.FileEdits;

namespace Cavra.Actors.Application.Notifications;

/// <summary>
/// Withholds an editor's patch if it has no context lines, which the CLI omits unless everyone can read the file. No host reports on a patch
/// before its approval. For other commands, hosts do, and <see cref="PrivateEditReader"/> follows their reports.
/// </summary>
public static class PrivateDiffFilter
{
    public const string Notice = "This change may be private, so it is shown only in Cavra.";

    public static bool IsPrivateEdit(string command) => FileEditCommand.Parse(command) is { } edit && LacksContext("\n" + edit.Patch);

    public static string FilterCommand(string command) => FileEditCommand.Parse(command) switch
    {
        null => command,
        var edit when IsPrivateEdit(command) => $"{edit.Label}\n{Notice}",
        var edit => edit.FormatForPeople(),
    };

    private static bool LacksContext(string diff) => diff.Split("\n@@ ").Skip(1)
        .Any(hunk => !hunk.Split('\n').Skip(1).TakeWhile(line => line is ['+' or '-' or ' ' or '\\', ..]).Any(line => line[0] == ' '));
}
