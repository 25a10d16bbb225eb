using System.Text.RegularExpressions;
using Cavra.Actors.Importers;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Tests.Runbooks.Import;

/// <summary>A file brought over, and read again by the loader that stores runbooks once a person has settled the open points.</summary>
internal sealed partial record Imported(Runbook Runbook, string Text, IReadOnlyList<string> Missing)
{
    /// <summary>The parts for which the runbook waits.</summary>
    internal required IReadOnlyList<string> Open { get; init; }

    internal static Imported Of(string text, string file = "sample.yml")
    {
        var made = ImportedRunbook.FromSourceFile(file, text);
        return Read(made.Text, made.MissingParts);
    }

    /// <summary>One of several that were made of a file, with the parts that all of them lack.</summary>
    internal static Imported Of(ImportedFolder made, string id) => Read(made.Files.Single(f => f.Name == id + ".yaml").Text, made.MissingParts);

    private static Imported Read(string text, IReadOnlyList<MissingPart> missing)
    {
        var loaded = RunbookLoader.Load(OpenPoints().Replace(text, ""));
        loaded.Problems.Select(p => $"{p.Line}:{p.Column} {p.Path}: {p.Message}").ShouldBeEmpty(text);
        return new Imported(loaded.Runbook!, text, [.. missing.Select(Line)])
        {
            Open = [.. missing.Where(m => m.IsOpenPoint).Select(Line)],
        };
    }

    /// <summary>What a step runs: words with blanks between them, or the script.</summary>
    internal string Command(int step = 0) => string.Join(' ', Runbook.Steps[step].Command.Argv).TrimEnd('\n');

    /// <summary>Steps that a person has to write.</summary>
    internal IEnumerable<string> ToDo => Runbook.Steps.Where(s => s.Name.StartsWith("TO DO: ", StringComparison.Ordinal)).Select(s => s.Name[7..]);

    private static string Line(MissingPart part) => $"{part.Line}: {part.Description}";

    [GeneratedRegex(@"^ *open_points:\n( *- .*\n)+", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex OpenPoints();
}
