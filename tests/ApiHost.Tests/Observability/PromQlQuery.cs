using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.ApiHost.Tests.Observability;

/// <summary>A PromQL query from the rules or dashboards in deploy/observability.</summary>
/// <param name="Text">The PromQL expression.</param>
/// <param name="Legend">The panel's legend format, or empty for a rule.</param>
internal sealed partial record PromQlQuery(string Text, string Legend)
{
    private static readonly string ObservabilityFolder = Path.Combine(GeneratedDocument.Root, "deploy", "observability");

    public static string RulesFolder { get; } = Path.Combine(ObservabilityFolder, "prometheus");

    /// <summary>Returns all queries in the rules and dashboards.</summary>
    public static IEnumerable<PromQlQuery> LoadAll()
    {
        foreach (var file in new[] { "alerts.rules.yaml", "recording.rules.yaml" })
            foreach (var expression in ExpressionLineRegex().Matches(File.ReadAllText(Path.Combine(RulesFolder, file)))
                .Select(m => m.Groups["question"].Value))
                yield return new(expression, "");
        foreach (var file in Directory.EnumerateFiles(Path.Combine(ObservabilityFolder, "grafana"), "*.json"))
            foreach (var target in JsonNode.Parse(File.ReadAllText(file))!["panels"]!.AsArray().SelectMany(p => p!["targets"]!.AsArray()))
                yield return new(target!["expr"]!.GetValue<string>(), target["legendFormat"]!.GetValue<string>());
    }

    [GeneratedRegex(@"expr: (?<question>.+)", RegexOptions.ExplicitCapture, 10_000)]
    private static partial Regex ExpressionLineRegex();
}
