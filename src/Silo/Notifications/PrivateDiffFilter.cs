using Cavra.Actors.Hosts.FileEdits;

namespace Cavra.Actors.Silo.Notifications;

/// <summary>
/// Withholds diffs without context lines, which Cavra omits unless the host reports that everyone can read the file. This covers an editor's
/// patch, which has no preview. <see cref="PrivateEditRedactor"/> covers other commands.
/// </summary>
internal static class PrivateDiffFilter
{
    public const string Notice = "This change may be private, so it is shown only in Cavra.";

    public static bool IsPrivateEdit(string command) => FileEditCommand.Parse(command) is { } edit && LacksContext("\n" + edit.Patch);

    /// <summary>A preview never has the content of a private file that is created or deleted.</summary>
    public static bool IsPrivatePreview(string output) =>
        output.Split("\n--- ").Any(file => !file.Split('\n', 3).Take(2).Any(line => line is "/dev/null" or "+++ /dev/null") && LacksContext(file));

    public static string FilterCommand(string command) => FileEditCommand.Parse(command) switch
    {
        null => command,
        var edit when IsPrivateEdit(command) => $"{edit.Label}\n{Notice}",
        var edit => edit.FormatForPeople(),
    };

    public static string FilterPreview(string output) => IsPrivatePreview(output) ? Notice : output;

    private static bool LacksContext(string diff) => diff.Split("\n@@ ").Skip(1)
        .Any(hunk => !hunk.Split('\n').Skip(1).TakeWhile(line => line is ['+' or '-' or ' ' or '\\', ..]).Any(line => line[0] == ' '));
}
