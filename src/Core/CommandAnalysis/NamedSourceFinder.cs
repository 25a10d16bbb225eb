using System.Text.RegularExpressions;

namespace Cavra.Actors.CommandAnalysis;

/// <summary>Recognizes a <c>source</c> whose code is in a file on the host, like that of any script.</summary>
internal static partial class NamedSourceFinder
{
    /// <param name="text">The text that contains the call.</param>
    public static bool IsNamedFile(TypedCall call, string text)
    {
        if (call is not { HasInput: false, Words: [_, var file, ..] } || file.End > text.Length)
            return false;
        var name = text[file.Start..file.End].Replace("\"", "", StringComparison.Ordinal).Replace("'", "", StringComparison.Ordinal);
        return PathRegex().IsMatch(name) && !DeviceRegex.IsMatch(name);
    }

    [GeneratedRegex(@"\A(\$HOME/|\$VIRTUAL_ENV/|~/)?[\w./][\w./ @+-]*\z", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex PathRegex();

    private static BoundedRegex DeviceRegex => field ??= new(
        @"\A[./]*/(dev|proc)/|\.\./+(dev|proc)/|(\A|/)(stdin|[0-9]+|environ|cmdline)\z", RegexOptions.ExplicitCapture);
}
