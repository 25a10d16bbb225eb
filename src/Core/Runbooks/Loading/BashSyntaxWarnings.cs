using Cavra.Actors.CommandAnalysis;
using Cavra.Actors.Runbooks.Reading;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>Warns about bash syntax in a runbook's <c>sh</c> scripts. They stay valid, because <c>/bin/sh</c> is bash on some hosts.</summary>
internal static class BashSyntaxWarnings
{
    private static readonly string[] NestedFields = ["prechecks", "steps", "postchecks", "rollback", "preview"];

    public static IEnumerable<RunbookProblem> Find(RawNode? node, string path)
    {
        if (node is RawList list)
            return list.Items.SelectMany((item, index) => Find(item, $"{path}[{index}]"));
        if (node is not RawMap map)
            return [];
        var prefix = path.Length == 0 ? "" : path + ".";
        var nested = NestedFields.SelectMany(name => Find(map[name], prefix + name));
        if (map["command"] is not RawScalar script || FindMisreadFeature(script.Text) is not { } feature)
            return nested;
        return nested.Prepend(new(script.Mark.Line, script.Mark.Column, prefix + "command",
            $"`{feature}` needs bash, but this script runs in sh, which may misread it. Use POSIX syntax, or remove the shebang line."));
    }

    private static string? FindMisreadFeature(string script) =>
        ShebangInterpreter.FromScript(script) is { Program: "sh" or "dash" } ? BashFeatureFinder.Find(script) : null;
}
