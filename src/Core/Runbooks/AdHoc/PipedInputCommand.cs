using System.Buffers;
using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Sessions;

namespace Cavra.Actors.Runbooks.AdHoc;

/// <summary>Describes piped input as a redirection from a file of the step, so that policy, previews and undo apply as usual.</summary>
public static class PipedInputCommand
{
    private const string Redirection = " <" + PipedInput.Path;
    private const string Note = " < stdin";
    private const string GroupStart = "{\n";
    private const string GroupEnd = "\n}";

    private static readonly SearchValues<char> ShellSyntax = SearchValues.Create(";&|\n#(){}<`\\");

    public static AdHocCommand AddInput(AdHocCommand command, PipedInput input)
    {
        var text = command.Text.Trim();
        var target = IsSimpleCommand(text) ? text : GroupStart + text + GroupEnd;
        return command with { Text = target + Redirection, Input = input };
    }

    /// <summary>Returns the text that <see cref="AddInput"/> was given, for a simple command.</summary>
    internal static string RemoveInput(StepCommand command)
    {
        var text = AdHocScript.HasHeader(command) ? command.Argv[0][AdHocScript.Header.Length..] : "";
        return text.EndsWith(Redirection, StringComparison.Ordinal) ? text[..^Redirection.Length] : "";
    }

    internal static string RemoveNote(string title) => title.EndsWith(Note, StringComparison.Ordinal) ? title[..^Note.Length] : title;

    /// <summary>Returns the command as it was typed, with a short note about its input.</summary>
    internal static string FormatTitle(string text)
    {
        if (!text.EndsWith(Redirection, StringComparison.Ordinal))
            return text;
        var target = text[..^Redirection.Length];
        var isGroup = target.StartsWith(GroupStart, StringComparison.Ordinal) && target.EndsWith(GroupEnd, StringComparison.Ordinal);
        return $"{(isGroup ? target[GroupStart.Length..^GroupEnd.Length] : target)}{Note}";
    }

    /// <summary>A preview can calculate what such a command writes, which it cannot for a group.</summary>
    private static bool IsSimpleCommand(string text) => PlainCommandParser.Parse(text) is not null
        || (!text.AsSpan().ContainsAny(ShellSyntax) && new TypedLine(text).Calls.Count == 1);
}
