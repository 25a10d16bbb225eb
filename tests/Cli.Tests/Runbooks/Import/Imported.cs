using System.Text.RegularExpressions;
using Cavra.Actors.Importers;
using Cavra.Actors.Runbooks.Model;

namespace Cavra.Actors.Cli.Tests.Runbooks.Import;

/// <summary>An imported runbook, loaded by the regular runbook loader after its open points have been removed.</summary>
internal sealed partial record Imported(Runbook Runbook, string Text, IReadOnlyList<string> Missing)
{
    /// <summary>The missing parts that must be resolved before the runbook can be saved.</summary>
    internal required IReadOnlyList<string> Open { get; init; }

    internal static Imported Of(string text, string file = "sample.yml")
    {
        var made = ImportedRunbook.FromSourceFile(file, text);
        return Read(made.Text, made.MissingParts);
    }

    /// <summary>Loads one runbook from a multi-file import. The result lists the missing parts of the whole import.</summary>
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

    /// <summary>Returns a step's script, or its arguments joined with spaces.</summary>
    internal string Command(int step = 0) => string.Join(' ', Runbook.Steps[step].Command.Argv).TrimEnd('\n');

    /// <summary>The names of the placeholder steps that must be written manually.</summary>
    internal IEnumerable<string> ToDo => Runbook.Steps.Where(s => s.Name.StartsWith("TO DO: ", StringComparison.Ordinal)).Select(s => s.Name[7..]);

    private static string Line(MissingPart part) => $"{part.Line}: {part.Description}";

    [GeneratedRegex(@"^ *open_points:\n( *- .*\n)+", RegexOptions.Multiline | RegexOptions.ExplicitCapture, 1000)]
    private static partial Regex OpenPoints();
}
