using Cavra.Actors.CommandAnalysis;

namespace Cavra.Actors.Runbooks.AdHoc;

/// <summary>A script whose only shell syntax is line breaks, <c>;</c>, <c>&amp;&amp;</c> and <c>cd</c>.</summary>
internal sealed record PlainCommandList(List<string> Commands, bool ChangesDirectory)
{
    private const int MaxLength = 2000;

    /// <summary>Returns null for any other script, and for a long one.</summary>
    public static PlainCommandList? Parse(string script)
    {
        if (script.Length > MaxLength)
            return null;
        List<string> commands = [];
        foreach (var line in script.Replace(" \\\n", " ", StringComparison.Ordinal).Split('\n', StringSplitOptions.TrimEntries))
        {
            var rest = line;
            while (rest.Length > 0)
            {
                (var first, rest) = TypedLine.SplitFirst(rest);
                commands.Add(first);
            }
        }

        var builtins = commands.FindAll(command => PlainCommandParser.Parse(command) is null);
        return builtins.TrueForAll(command => PlainCommandParser.SplitArguments(command) is ["cd", _]) ? new(commands, builtins.Count > 0) : null;
    }
}
