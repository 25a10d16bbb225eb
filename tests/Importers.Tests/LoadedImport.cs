using System.Text.RegularExpressions;
using Cavra.Actors.Runbooks.Loading;
using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Wire;

namespace Cavra.Actors.Importers.Tests;

/// <summary>An imported runbook, loaded by the regular runbook loader after its open points have been removed.</summary>
internal sealed partial record LoadedImport(Runbook Runbook, string Text, IReadOnlyList<string> Missing)
{
    /// <summary>The missing parts that must be resolved before the runbook can be saved.</summary>
    internal required IReadOnlyList<string> OpenPoints { get; init; }

    internal static LoadedImport FromSource(string text, string file = "sample.yml")
    {
        var imported = ImportedRunbook.FromSourceFile(file, text);
        return LoadWithoutOpenPoints(imported.Text, imported.MissingParts);
    }

    /// <summary>Loads one runbook from a multi-file import. The result lists the missing parts of the whole import.</summary>
    internal static LoadedImport FromFolder(ImportedFolder folder, string id) =>
        LoadWithoutOpenPoints(folder.Files.Single(f => f.Name == id + ".yaml").Text, folder.MissingParts);

    private static LoadedImport LoadWithoutOpenPoints(string text, IReadOnlyList<MissingPart> missing)
    {
        var loaded = RunbookLoader.Load(OpenPointsRegex().Replace(text, ""));
        loaded.Problems.Select(p => $"{p.Line}:{p.Column} {p.Path}: {p.Message}").ShouldBeEmpty(text);
        return new LoadedImport(loaded.Runbook!, text, [.. missing.Select(FormatMissingPart)])
        {
            OpenPoints = [.. missing.Where(m => m.IsOpenPoint).Select(FormatMissingPart)],
        };
    }

    /// <summary>Returns a step's script, or its arguments joined with spaces.</summary>
    internal string GetCommandText(int step = 0)
    {
        var text = ScriptInputFormatter.RemoveHeader(string.Join(' ', Runbook.Steps[step].Command.Argv)).TrimEnd('\n');
        return text.StartsWith("#!/bin/sh\n", StringComparison.Ordinal) ? text["#!/bin/sh\n".Length..] : text;
    }

    /// <summary>The names of the placeholder steps that must be written manually.</summary>
    internal IEnumerable<string> ToDoSteps => Runbook.Steps.Where(s => s.Name.StartsWith("TO DO: ", StringComparison.Ordinal)).Select(s => s.Name[7..]);

    private static string FormatMissingPart(MissingPart part) => $"{part.Line}: {part.Description}";

    [GeneratedRegex(@"^ *open_points:\n( *- .*\n)+", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex OpenPointsRegex();
}
