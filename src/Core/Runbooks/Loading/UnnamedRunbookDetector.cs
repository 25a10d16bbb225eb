using Cavra.Actors.Runbooks.Model;
using Cavra.Actors.Runbooks.Reading;
using Cavra.Actors.Runbooks.Schema;

namespace Cavra.Actors.Runbooks.Loading;

/// <summary>
/// Tells a runbook without an ID from the other files in a repository. Many CI systems also have a list of <c>steps</c>, but they use fields
/// that a runbook does not have. A misspelled field still counts as a runbook's, so that the mistake is reported.
/// </summary>
public static class UnnamedRunbookDetector
{
    public static bool IsRunbook(string text, RunbookFormat format)
    {
        if (format == RunbookFormat.Markdown || !text.Contains("steps", StringComparison.Ordinal))
            return false;
        var problems = new RunbookProblemCollector();
        var document = format == RunbookFormat.Json ? RunbookDialect.ReadJson(text, problems) : RunbookDialect.ReadYaml(text, problems);
        return document is RawMap root && root["steps"] is RawList { Items: [_, ..] steps } && HasOnlyFieldsOf(root, RunbookSchemaDefinition.Runbook)
            && steps.All(step => step is RawMap map && HasOnlyFieldsOf(map, RunbookSchemaDefinition.Step))
            && (root["hosts"] is not null || steps.Cast<RawMap>().Any(s => (s["command"] ?? s["ask"] ?? s["use"] ?? s[StepWave.Field]) is not null));
    }

    private static bool HasOnlyFieldsOf(RawMap map, ObjectShape shape) => map.Fields.All(field =>
        Array.Exists(shape.Fields, known => known.Name == field.Name)
        || SpellingSuggester.FindClosestMatch(field.Name, shape.Fields.Select(known => known.Name)) is not null);
}
